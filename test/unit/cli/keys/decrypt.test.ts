import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateKey } from 'openpgp';
import { expect, test } from 'vitest';
import { decryptCommand } from '../../../../src/cli/keys/decrypt.js';
import { encryptMessage } from '../../../../src/custody/index.js';
import { call } from '../../../support/cli/called.js';
import { person } from '../../../support/labs/people.js';
import { temporaryFolder } from '../../../support/state/temporary-folder.js';

const SHARE = 'ab'.repeat(33);

async function exported(): Promise<string> {
  const folder = await temporaryFolder();
  const [alice, bob] = await Promise.all([person('alice'), person('bob')]);
  const locked = await generateKey({ userIDs: [{ name: 'carol' }], passphrase: 'secret' });
  const files = { alice: alice.pair.private, bob: bob.pair.private, public: alice.armored, locked: locked.privateKey };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  writeFileSync(join(folder, 'share'), await encryptMessage(SHARE, alice.pair), 'base64');
  return folder;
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
  const [folder, args] = [await exported(), ['--key', 'alice', '--file', 'share']];
  expect(await call(decryptCommand, folder, args)).toEqual({ exitCode: 0, stdout: `${SHARE}\n`, stderr: '' });
  const shown = await call((shell) => decryptCommand({ ...shell, interactive: true }), folder, args);
  expect(shown).toMatchObject({ exitCode: 1, stdout: '', stderr: expect.stringContaining('QRT-SHARE-SHOWN') });
});
