import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { openNetwork } from '../../../../src/sandbox/network/network.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

// As on a busy computer, `unshare` has exited before its pid file is written.
vi.mock('../../../../src/lib/index.js', async () => {
  const { isAlive, identityOf } = await import('../../../../src/lib/process-identity.js');
  const { setTimeout: delay } = await import('node:timers/promises');
  return {
    async writePidFile(_: string, pid: number) {
      const identity = await identityOf(pid);
      do await delay(100);
      while (identity && (await isAlive(identity)));
      await delay(100);
    },
  };
});

test('a denied namespace is reported, however soon `unshare` exits', async () => {
  const dir = await temporaryDir();
  writeFileSync(join(dir, 'unshare'), '#!/bin/sh\necho not permitted >&2\nexit 1\n', { mode: 0o755 });
  vi.stubEnv('PATH', dir);
  const paths = { program: 'fence.mjs', sockets: dir, home: dir, log: join(dir, 'log'), leftovers: [] };
  const request = { command: ['true'], seal: [], engine: { address: '127.0.0.1', port: 8200 }, forbidden: [] };
  await expect(openNetwork({ ...paths, ...request })).rejects.toMatchObject({
    code: 'QRT-FENCE',
    message: 'the copy cannot get an isolated network: not permitted',
  });
}, 20_000);
