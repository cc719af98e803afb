import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { encryptFile, expiryOfKey, HolderKeys, parseRecipients } from '../../../src/custody/index.js';
import { holderKeys } from '../../../src/operations/health/checks/holders.js';
import { foundBy } from '../../support/health.js';
import { person } from '../../support/labs/people.js';

const home = mkdtempSync(join(tmpdir(), 'gpg-'));
const env = { PATH: process.env['PATH'], HOME: home, GNUPGHOME: home };
const sh = (script: string) => execFileSync('sh', ['-ec', script], { env, encoding: 'utf8', stdio: 'pipe' });
const exported = () => sh('gpg --armor --export ann@example.com');

/** Makes a program the one that asks for passphrases, which answers this. */
function answerWith(reply: string): void {
  const file = join(home, 'pinentry');
  const script = `echo OK; while read -r line; do case $line in GETPIN) printf '${reply}\\n';; *) echo OK;; esac; done`;
  writeFileSync(file, `#!/bin/sh\n${script}\n`);
  chmodSync(file, 0o700);
  writeFileSync(join(home, 'gpg-agent.conf'), `pinentry-program ${file}\ns2k-count 65536\n`);
  sh('gpgconf --kill gpg-agent');
}

async function messageTo(key: string): Promise<Uint8Array> {
  const [recipient] = await parseRecipients({ modernPgpKeys: true }, [{ name: 'one', key }], new Date(), () => true);
  return await encryptFile(Buffer.from('share'), recipient?.key ?? '');
}

beforeAll(() => {
  answerWith('D secret\\nOK');
  sh('gpg --batch --faked-system-time 20200101T000000 --quick-gen-key ann@example.com future-default default 1y');
});
afterAll(() => {
  sh('gpgconf --kill all');
  rmSync(home, { recursive: true, force: true });
});

test('gpg decrypts for an expired key after asking for its passphrase, and reports a prompt that fails', async () => {
  const [keys, message] = [await HolderKeys.open(env), await messageTo(exported())];
  answerWith('ERR 83886179 Operation cancelled');
  await expect(keys.decrypt(message)).rejects.toThrow(/gpg has the private key, but cannot use it: .*cancel/i);
  expect(await keys.decrypt(await messageTo((await person('ben')).armored))).toBeUndefined();
  answerWith('D secret\\nOK');
  expect(`${await keys.decrypt(message)}`).toBe('share');
});

test('the printed fix renews the key', async () => {
  const problems = () => foundBy(holderKeys, { spec: { environment: 'prod', custody: { recipients: [exported()] } } });
  const [{ fix = '' } = {}] = await problems();
  answerWith('D secret\\nOK');
  sh(`gpg() { command gpg --batch "$@"; }; ${fix.split('`')[1]}`);
  expect(await problems()).toEqual([]);
  expect((await expiryOfKey(exported()))?.getTime()).toBeGreaterThan(Date.now());
});
