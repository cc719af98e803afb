import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { ServicesNode } from '../../../../src/drivers/hosted/services.js';
import type { HostShell } from '../../../../src/drivers/index.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const HOME = 'var/lib/quorate-services/prod-a-00000001/';
const UNIT = 'etc/systemd/system/quorate-prod-a-00000001.service';

test.each([
  ['stopped', [UNIT, `${HOME}identity.json`]],
  ['QRT-HOST-DISK', [UNIT]],
  ['QRT-HOST-DISK', [UNIT, HOME]],
  ['gone', []],
  ['gone', [UNIT, 'var/lib/quorate-services/prod-a-00000000/environment-id']],
])('a node is %s on a host with %j', async (expected, paths) => {
  const root = await temporaryDir();
  for (const path of paths) {
    mkdirSync(join(root, path.replace(/[^/]*$/, '')), { recursive: true });
    if (!path.endsWith('/')) writeFileSync(join(root, path), '');
  }
  const run = async (_: string, script: string) => {
    const belowRoot = `systemctl() { echo inactive; }\n${script.replaceAll(/ \/(?=var|etc)/g, ' ')}`;
    return (await execa('sh', ['-euc', belowRoot], { cwd: root })).stdout;
  };
  const shell = { host: { address: 'one' }, run } as HostShell;
  const node = new ServicesNode(shell, { environment: 'prod', id: 'a-00000001' });
  expect(await node.state().catch(({ code }) => code)).toBe(expected);
});
