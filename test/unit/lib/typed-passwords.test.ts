import { readdirSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { keepPassword, passwordAccess, runtimeDirectory, typedPasswords } from '../../../src/lib/index.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

test('only a process with the ticket gets the passwords, also if it started before they were typed', async () => {
  vi.stubEnv('XDG_RUNTIME_DIR', await temporaryDir()).stubEnv(
    'QUORATE_PROMPT_TICKET',
    passwordAccess().QUORATE_PROMPT_TICKET,
  );
  onTestFinished(() => void vi.unstubAllEnvs());
  expect([...(await typedPasswords())]).toEqual([]);
  await keepPassword('admin', 'secret');
  expect([...(await typedPasswords())]).toEqual([['admin', 'secret']]);
  const dir = await runtimeDirectory();
  expect(await text(connect(join(dir, ...readdirSync(dir))).end('another ticket'))).toBe('[]');
});
