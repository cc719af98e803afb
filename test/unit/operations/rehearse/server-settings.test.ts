import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { sharesIn } from '../../../../src/cli/unseal/read-share.js';
import { hclString, parseHcl } from '../../../../src/engine/index.js';
import { readLogins } from '../../../../src/operations/rehearse/logins.js';
import { serverSettings } from '../../../../src/operations/rehearse/server-settings.js';

const dir = mkdtempSync(join(tmpdir(), 'quorate-settings-'));
afterAll(() => rmSync(dir, { recursive: true }));

function file(name: string, content: string | Buffer): string {
  writeFileSync(join(dir, name), content);
  return join(dir, name);
}

const SERVER = `# production
ui = true
plugin_directory = "plugins"
storage "raft" {
  path = "/var/lib/vault"
  retry_join { leader_api_addr = "https://a:8200" }
}
telemetry { statsd_address = "metrics:8125", prefix_filter = ["+vault.token"] }
seal "awskms" { disabled = "true" }
seal "transit" {
  address = "https://seal.example.com:8200" // the other cluster
  token = "env://SEAL_TOKEN"
  tls_ca_cert = "ca.pem"
}
plugin "auth" "ldap" { command = "ldap" args = ["-a"] }
`;

test.each([
  ['as it is', Buffer.from(SERVER)],
  ['from Windows', Buffer.from(`\ufeff${SERVER.replaceAll('\n', '\r\n')}`, 'utf16le')],
])('a configuration, %s, gives the copy its seal and plugins and nothing else', async (_, bytes) => {
  file('ca.pem', 'the authority');
  expect(await serverSettings(file('vault.hcl', bytes), undefined, { SEAL_TOKEN: 'word' })).toEqual({
    listener: '',
    sources: [{ name: 'vault.hcl', text: SERVER }],
    locations: { storage: ['/var/lib/vault'], listeners: [] },
    seal: 'transit',
    endpoints: [{ address: 'seal.example.com', port: 8200 }],
    files: new Map([['/copy/tls_ca_cert', Buffer.from('the authority')]]),
    plugins: join(dir, 'plugins'),
    traits: { lacksMlock: true, setTwice: null },
    hcl: `seal "transit" {
address = "https://seal.example.com:8200"
token = "word"
tls_ca_cert = "/copy/tls_ca_cert"
disable_renewal = "true"
}
plugin_directory = "/plugins"
plugin "auth" "ldap" {
command = "ldap"
args = ["-a"]
}
raw_storage_endpoint = true`,
  });
});

test.each([
  [{ awskms: { region: 'eu-west-1' } }, ['kms.eu-west-1.amazonaws.com']],
  [{ azurekeyvault: { vault_name: 'acme' } }, ['login.microsoftonline.com', 'acme.vault.azure.net']],
  [{ gcpckms: {} }, ['oauth2.googleapis.com', 'cloudkms.googleapis.com']],
])('the seal %j is reached at %j, and needs credentials', async (seal, hosts) => {
  const config = file('vault.json', JSON.stringify({ seal }));
  expect((await serverSettings(config, file('credentials', 'word'), {})).endpoints).toEqual(
    hosts.map((address) => ({ address, port: 443 })),
  );
  await expect(serverSettings(config, undefined, {})).rejects.toMatchObject({
    fix: expect.stringContaining('--credentials'),
  });
});

test.each([
  ['seal "transit" {\n token = "hunter2"\n', 'expected a name or } in line 3'],
  ['{"seal": hunter2', 'not valid JSON'],
  ['seal "pkcs11" { pin = "hunter2" }', 'cannot use a seal of the type pkcs11'],
  ['seal "transit" { token = "hunter2" }', 'lacks address'],
  ['hunter2'.repeat(200_000), 'more than 1 MiB'],
])('a configuration that cannot be used is refused without being quoted: %#', async (text, words) => {
  const said = String(await serverSettings(file('bad', text), undefined, {}).catch((error: unknown) => error));
  expect(said).toContain(words);
  expect(said).not.toContain('hunter2');
});

test('logins that cannot be read are refused without being quoted', async () => {
  for (const text of ['{"password": hunter2}', '{"sys/hunter2": {}}']) {
    expect(String(await readLogins(file('logins', text)).catch((error: unknown) => error))).toMatch(
      /^QRT-REHEARSE(?!.*hunter2)/s,
    );
  }
});

test('every string that is written as HCL is read back', () => {
  const property = fc.property(fc.string({ unit: 'grapheme' }), (value) => {
    expect(parseHcl(`a = ${hclString(value)}`)).toEqual([{ keys: ['a'], value }]);
  });
  fc.assert(property, { seed: 42 });
});

test('shares are found once each in what `operator init` prints', () => {
  const shares = [Buffer.alloc(33, 0xfb), Buffer.alloc(33, 2)];
  const [base64, hex] = (['base64', 'hex'] as const).map((form) => shares.map((share) => share.toString(form)));
  expect(
    sharesIn(JSON.stringify({ unseal_keys_b64: base64, unseal_keys_hex: hex, root_token: `hvs.${'a'.repeat(24)}` })),
  ).toEqual(hex);
  expect(sharesIn(`Recovery Key 1: ${base64?.[0]}\n\nInitial Root Token: s.${'a'.repeat(24)}`)).toEqual([hex?.[0]]);
});
