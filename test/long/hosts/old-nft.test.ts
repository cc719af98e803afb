import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { filterCheck, filterProblems } from '../../../src/drivers/hosted/requirements.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';
import { HAS_RIG } from '../../support/stock/rig.js';

test.runIf(HAS_RIG)("Debian 11's nft is refused even on a new kernel, and the check loads no table", async () => {
  const root = join(await temporaryDir(), 'root');
  await execa('mmdebstrap', [
    '--variant=extract',
    '--include=nftables',
    'bullseye',
    root,
    'http://deb.debian.org/debian',
  ]);
  const check = async (nft: string) =>
    (await execa('unshare', ['--net', 'sh', '-euc', `${filterCheck(nft)}\nnft list ruleset`])).stdout;
  expect(filterProblems(await check(`chroot ${root} /usr/sbin/nft`))).toEqual([
    { problem: expect.stringContaining('unknown table option owner'), fix: expect.stringContaining('nftables 0.9.9') },
  ]);
  expect(await check('nft')).toBe('');
});
