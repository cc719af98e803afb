import { randomBytes } from 'node:crypto';
import { expect } from 'vitest';
import type { EngineClient } from '../../../src/engine/index.js';

const VALUES = 1_600;
const VALUE_BYTES = 48 * 1024;
const PLAINTEXT = Buffer.from('kept').toString('base64');

/** Something that was encrypted by the engine's transit mount. */
type Cipher = string;

/** Puts data into the kinds of mounts that users have, and 100 MB of secrets. */
export async function fillMounts(admin: EngineClient): Promise<Cipher> {
  await admin.mounts.enable('database', { type: 'database' });
  await admin.mounts.enable('old', { type: 'kv' });
  await admin.write('old/one', { value: 'first' });
  const value = randomBytes(VALUE_BYTES).toString('base64');
  for (let from = 0; from < VALUES; from += 16) {
    await Promise.all(Array.from({ length: 16 }, (_, index) => admin.write(`old/large/${from + index}`, { value })));
  }
  await admin.mounts.enable('transit', { type: 'transit' });
  await admin.write('transit/keys/app', {});
  await admin.mounts.enable('pki', { type: 'pki' });
  await admin.write('pki/root/generate/internal', { common_name: 'example.test' });
  await admin.write('pki/roles/web', { allowed_domains: 'example.test', allow_subdomains: true });
  await admin.auth.enable('approle', { type: 'approle' });
  await admin.write('auth/approle/role/app', { token_policies: 'default' });
  await admin.auth.enable('userpass', { type: 'userpass' });
  await admin.write('auth/userpass/users/ada', { password: 'correct horse', token_policies: 'default' });
  return String((await admin.write('transit/encrypt/app', { plaintext: PLAINTEXT })).data?.['ciphertext']);
}

/** Expects the data of every mount, and logins by every method. */
export async function expectMountsKept(admin: EngineClient, cipher: Cipher): Promise<void> {
  expect(await admin.read('old/one')).toEqual({ value: 'first' });
  const { data } = await admin.write('transit/decrypt/app', { ciphertext: cipher });
  expect(data?.['plaintext']).toBe(PLAINTEXT);
  const issued = await admin.write('pki/issue/web', { common_name: 'www.example.test', ttl: '1h' });
  expect(issued.data?.['certificate']).toContain('BEGIN CERTIFICATE');
  const role = await admin.read('auth/approle/role/app/role-id');
  const secret = await admin.write('auth/approle/role/app/secret-id', {});
  const login = { role_id: role?.['role_id'], secret_id: secret.data?.['secret_id'] };
  expect((await admin.write('auth/approle/login', login)).auth).toBeTruthy();
  expect((await admin.write('auth/userpass/login/ada', { password: 'correct horse' })).auth).toBeTruthy();
}
