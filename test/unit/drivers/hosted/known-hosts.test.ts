import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { newSshKeyPair } from '../../../../src/channel/index.js';
import { hostKeysOf } from '../../../../src/drivers/hosted/shell.js';

const newKey = async () => (await newSshKeyPair('')).publicKey.trim();
const [one, other] = [await newKey(), await newKey()];
const host = { address: 'one.example', user: 'root', port: 22, host_key: null, identity_file: null };

function knownHosts(...lines: string[]): [string] {
  const folder = mkdtempSync(join(tmpdir(), 'known-hosts-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'known_hosts'), `${lines.join('\n')}\n`);
  return [join(folder, 'known_hosts')];
}

test('the key of the stack is the only one, whatever known_hosts says', async () => {
  expect(await hostKeysOf({ ...host, host_key: one }, knownHosts(`one.example ${other}`))).toEqual([one]);
});

test('finds a hashed name, and tells ports apart', async () => {
  const files = knownHosts(`one.example ${one}`, `[one.example]:2222 ${other}`);
  execFileSync('ssh-keygen', ['-q', '-H', '-f', files[0]], { stdio: 'ignore' });
  expect(await hostKeysOf(host, files)).toEqual([one]);
  expect(await hostKeysOf({ ...host, port: 2222 }, files)).toEqual([other]);
});

test.each([
  ['that of another host', [`two.example ${one}`]],
  ['one that is revoked', [`one.example ${one}`, `@revoked * ${one}`]],
  ['that of an authority', [`@cert-authority *.example ${one}`]],
])('refuses a host whose only key is %s', async (_, lines) => {
  await expect(hostKeysOf(host, knownHosts(...lines))).rejects.toMatchObject({ code: 'QRT-HOST-UNKNOWN' });
});
