import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateKey } from 'openpgp';
import { expect, test } from 'vitest';
import { decryptCommand } from '../../../../src/cli/keys/decrypt.js';
import { encryptMessage } from '../../../../src/custody/index.js';
import { call } from '../../../support/cli/called.js';
import { person } from '../../../support/labs/people.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const SHARE = 'ab'.repeat(33);

async function exported(): Promise<string> {
  const dir = await temporaryDir();
  const [alice, bob] = await Promise.all([person('alice'), person('bob')]);
  const locked = await generateKey({ userIDs: [{ name: 'carol' }], passphrase: 'secret' });
  const files = { alice: alice.pair.private, bob: bob.pair.private, public: alice.armored, locked: locked.privateKey };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
  writeFileSync(join(dir, 'share'), await encryptMessage(SHARE, alice.pair), 'base64');
  return dir;
}

test.each([
  ['bob', 'share', 'no private key in bob decrypts share'],
  ['public', 'share', 'is not an armored private PGP key'],
  ['locked', 'share', 'has a passphrase'],
  ['missing', 'share', 'missing cannot be read'],
  ['alice', 'missing', 'missing cannot be read'],
])('the key %s and the file %s give no share', async (key, file, message) => {
  const called = await call(decryptCommand, await exported(), ['--key', key, '--file', file]);
  expect(called).toMatchObject({ exitCode: 1, stdout: '', stderr: expect.stringContaining(message) });
});

test('a share is printed to a pipe, and not to a terminal', async () => {
  const [dir, args] = [await exported(), ['--key', 'alice', '--file', 'share']];
  expect(await call(decryptCommand, dir, args)).toEqual({ exitCode: 0, stdout: `${SHARE}\n`, stderr: '' });
  const shown = await call((io) => decryptCommand({ ...io, interactive: true }), dir, args);
  expect(shown).toMatchObject({ exitCode: 1, stdout: '', stderr: expect.stringContaining('QRT-SHARE-SHOWN') });
});
