import { expect, test } from 'vitest';
import { engineOptionsOf } from '../../../src/constructs/engine-options.js';
import { type EngineOptionsProps, Seal, type TransitSealProps } from '../../../src/constructs/index.js';
import { sealStanza } from '../../../src/engine/index.js';
import { sealConfiguration } from '../../../src/schema/index.js';

test('an engine without options adds no attribute', () => {
  expect(engineOptionsOf({})).toBeUndefined();
});

test('periods become seconds, data becomes JSON, and names of headers stay as they are', () => {
  const responseHeaders = { '4xx': { 'X-Help_Desk': 'ask us' } };
  const userLockout = { all: { counterReset: '2m' } };
  expect(engineOptionsOf({ maxLeaseTtl: '7d', userLockout, responseHeaders, configuration: { a: 1 } })).toEqual({
    maxLeaseTtl: 604_800,
    userLockout: { all: { counterReset: 120 } },
    responseHeaders,
    configuration: '{"a":1}',
  });
});

test.each<[object, string]>([
  [{ logLevl: 'debug' }, 'there is no option logLevl'],
  [{ log_level: 'debug' }, 'write logLevel'],
  [{ logLevel: 'loud' }, 'logLevel: Invalid option'],
  [{ standbyReads: true }, 'is a property of HaCluster'],
  [{ maxLeaseTtl: '10m' }, 'maxLeaseTtl: expected one hour'],
  [{ defaultLeaseTtl: 600 }, "for example '8h'"],
  [{ forwardedFor: { from: ['0.0.0.0/0'] } }, 'not all of them'],
  [{ proxyProtocol: { from: ['10.0.0.0/33'] } }, 'proxyProtocol.from.0: expected an address'],
  [{ telemetry: { statsdAddress: 'statsd' } }, 'expected host:port'],
  [{ userLockout: { oidc: {} } }, 'expected all, approle, ldap or userpass'],
  [{ responseHeaders: { default: { 'X-Vault-Index': '1' } } }, 'does not begin with X-Vault-'],
  [{ auditDevices: { siem: { address: 'tcp://siem.example.net:9090' } } }, 'use Audit.toServer'],
  [{ configuration: { cluster_name: 'x' } }, 'cluster_name: use the option clusterName'],
])('%j is refused', (props, message) => {
  expect(() => engineOptionsOf(props as EngineOptionsProps)).toThrow(message);
});

const TRANSIT = { address: 'https://vault.example.com:8200', keyName: 'prod' };
const AZURE = { tenantId: 't', vaultName: 'v', keyName: 'k' };
const configured = ({ type, options }: Seal) => sealConfiguration.parse({ type, ...options });
const stanza = (seal: Seal) =>
  sealStanza(configured(seal), {
    token: 'ours',
    serverCa: '/ours',
    keys: [],
    credentials: { text: 'theirs', file: '' },
  });

test("an existing transit server gets the stored token, and nothing of the environment's own", () => {
  const text = stanza(Seal.transit({ ...TRANSIT, namespace: 'ops' }));
  expect(text).toContain('namespace = "ops"\n  token = "theirs"');
  expect(text).not.toMatch(/ours|credentials_id/);
});

test.each([
  [{ token: 'sesame' }, 'quorate keys credentials'],
  [{ address: 'http://vault.example.com' }, 'https://'],
  [{ address: 'https://me:sesame@vault.example.com' }, 'without a login'],
  [{ caCert: '/etc/ca.pem' }, 'PEM text'],
])('a transit server with %j is refused', (change, message) => {
  expect(() => Seal.transit({ ...TRANSIT, ...change } as TransitSealProps)).toThrow(message);
});

test("Azure's cloud and resource reach the engine", () => {
  const seal = Seal.azureKeyVault({ ...AZURE, environment: 'AZURECHINACLOUD', resource: 'managedhsm.azure.cn' });
  expect(stanza(seal)).toContain('environment = "AZURECHINACLOUD"\n  resource = "managedhsm.azure.cn"');
  expect(() => Seal.azureKeyVault({ ...AZURE, resource: 'https://vault.azure.net' })).toThrow('a DNS suffix');
});

test('the hash of an RSA key in an HSM reaches the stanza', () => {
  const key = { lib: '/hsm.so', tokenLabel: 't', keyLabel: 'k' };
  const [plain, seal] = [configured(Seal.pkcs11(key)), configured(Seal.pkcs11({ ...key, rsaOaepHash: 'sha1' }))];
  const secrets = { token: undefined, serverCa: '', keys: [], credentials: { text: '1234', file: '' } };
  expect(sealStanza(seal, secrets)).toContain('rsa_oaep_hash = "sha1"');
  expect(sealStanza(plain, secrets)).not.toContain('rsa_oaep_hash');
  expect(() => configured(Seal.pkcs11({ ...key, rsaOaepHash: 'md5' as never }))).toThrow('rsa_oaep_hash');
});
