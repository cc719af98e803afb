import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { giveShare, sharesOnce } from '../../../src/cli/adopt/secrets.js';
import { HostShell } from '../../../src/drivers/index.js';
import { processIO } from '../../../src/lib/index.js';
import type { Host } from '../../../src/schema/index.js';

const [FIRST, SECOND] = ['a1'.repeat(33), 'b2'.repeat(33)];
const piped = (lines: string) => ({ stdin: Readable.from([lines]), ask: () => undefined });

test('shares from several terminals arrive once, and the server never sees one', async () => {
  const [dir, host] = [mkdtempSync(join(tmpdir(), 'shares-')), { address: 'one' } as Host];
  let [sent, notes] = ['', ''];
  const run = async (_: string, script: string, stream = Readable.from([])) => {
    const input = await text(stream);
    sent += `${script}${input}`;
    return execFileSync('sh', ['-euc', script.replaceAll('/run/', `${dir}/`)], { input, encoding: 'utf8' });
  };
  vi.spyOn(HostShell, 'on').mockImplementation((_, __, work) => work({ host, run } as unknown as HostShell));
  vi.spyOn(HostShell, 'logInFirst').mockResolvedValue();
  onTestFinished(() => {
    vi.restoreAllMocks();
    rmSync(dir, { recursive: true });
  });
  const note = (line: string) => {
    notes += `${line}\n`;
  };
  const io = { ...processIO, note };
  const ask = sharesOnce(io, piped(''), 'prod', async () => host);

  const collected = ask(2);
  await expect.poll(() => notes).toContain('--share');
  const code = /--share (\w+)/.exec(notes)?.[1] ?? '';
  await expect(giveShare(io, piped(FIRST), host, 'other')).rejects.toThrow('no command with this code');
  for (const share of [FIRST, FIRST, SECOND]) await giveShare(io, piped(share), host, code);

  expect([await collected, await ask(2)].flat()).toEqual([FIRST, SECOND, FIRST, SECOND]);
  expect(sent).toContain('PUBLIC KEY');
  expect(`${sent}${notes}`).not.toContain(FIRST);
  expect(readdirSync(dir)).toEqual([]);
});

test('a share that is piped twice is refused', async () => {
  await expect(sharesOnce(processIO, piped(`${FIRST}\n${FIRST}\n`), 'prod')(2)).rejects.toThrow('given twice');
});
