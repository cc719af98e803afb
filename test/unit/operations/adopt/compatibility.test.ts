import { expect, test } from 'vitest';
import { type Candidate, obstacleTo } from '../../../../src/operations/adopt/compatibility.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';

const plain = spec(THREE);
const SHAMIR = { ...plain, seal: { ...plain.seal, type: 'shamir' as const } };
const FITS: Candidate = {
  enterprise: false,
  seal: { type: 'shamir', storage_type: 'raft', version: '1.21.1' },
  policies: ['root'],
  members: [{ id: 'vault-1', address: '10.0.0.1:8201', voter: true, healthy: true }],
  mounts: ['secret/', 'token/'],
  missingPlugins: [],
  externalPlugins: [],
  audited: true,
  networks: null,
};

test('a healthy Vault of the same version, sealed by Shamir like the machines, can be joined', () => {
  expect(obstacleTo(SHAMIR, FITS)).toBeNull();
  expect(obstacleTo(SHAMIR, { ...FITS, networks: ['10.0.0.0/16'] })).toBeNull();
});

test.each<[string, Partial<Candidate>, RegExp]>([
  ['a token that may not change members', { policies: ['default'] }, /not a root token/],
  ['another storage', { seal: { ...FITS.seal, storage_type: 'consul' } }, /storage is consul/],
  ['Vault Enterprise', { enterprise: true }, /Vault Enterprise/],
  ['another version, older or newer', { seal: { ...FITS.seal, version: '1.19.0' } }, /runs vault 1\.19\.0/],
  [
    'a Vault that does not say yet which edition it is',
    { enterprise: undefined, seal: { ...FITS.seal, version: '1.15.6' } },
    /runs vault 1\.15\.6/,
  ],
  [
    'OpenBao, by machines with Vault',
    { enterprise: undefined, seal: { ...FITS.seal, version: '2.7.2' } },
    /runs openbao 2\.7\.2, and the machines have vault/,
  ],
  ['an auto-seal', { seal: { ...FITS.seal, type: 'awskms' } }, /sealed by awskms/],
  [
    'a member that is not healthy',
    { members: [...FITS.members, { id: 'vault-2', address: '10.0.0.2:8201', voter: true, healthy: false }] },
    /members vault-2 are not all healthy/,
  ],
  ['mounts of another Quorate', { mounts: ['secret/', 'quorate/'] }, /has quorate\//],
  ['a plugin that the machines lack', { missingPlugins: ['ldap (auth/ldap/)'] }, /ldap \(auth\/ldap\/\)/],
  ['members from outside of the networks', { networks: ['10.9.0.0/16'] }, /excludes vault-1 \(10\.0\.0\.1:8201\)/],
])('%s is refused', (_, change, message) => {
  const [what, fix] = obstacleTo(SHAMIR, { ...FITS, ...change }) ?? [];
  expect(what).toMatch(message);
  expect(fix).toMatch(/\.$/);
});

test('OpenBao can be joined by the same version, once any machine can open one of its audit devices', () => {
  const engine = { ...SHAMIR.engine, name: 'openbao' as const, version: '2.7.2' };
  const running = { ...FITS, enterprise: undefined, seal: { ...FITS.seal, version: '2.7.2' } };
  expect(obstacleTo({ ...SHAMIR, engine }, running)).toBeNull();
  const [what, fix] = obstacleTo({ ...SHAMIR, engine }, { ...running, audited: false }) ?? [];
  expect(what).toMatch(/none of its audit devices/);
  expect(fix).toContain('file_path = "stdout"');
});

test('Vault gets such an audit device by its API', () => {
  expect(obstacleTo(SHAMIR, { ...FITS, audited: false })).toBeNull();
});

test('an auto-seal whose key belongs to nobody alone can be joined by machines that name the same', () => {
  const running = { ...FITS, seal: { ...FITS.seal, type: 'awskms' } };
  expect(obstacleTo({ ...plain, seal: { ...plain.seal, type: 'awskms' } }, running)).toBeNull();
  expect(obstacleTo(plain, running)?.[1]).toMatch(
    /^Specify the same key as the seal of the stack, or move it to Shamir/,
  );
  const transit = { ...FITS, seal: { ...FITS.seal, type: 'transit' } };
  expect(obstacleTo(plain, transit)?.[1]).toMatch(/^Move it to Shamir first/);
});

test('machines with another seal are refused: members of one cluster have the same', () => {
  expect(obstacleTo(plain, FITS)?.[0]).toMatch(/by Shamir, and the machines by transit/);
});

test.each([
  ['vault', '1.21.4', true, /`vault operator generate-root` generates one\. /],
  ['vault', '2.0.1', true, /enable_unauthenticated_access/],
  ['openbao', '2.7.2', false, /disable_unauthed_generate_root_endpoints = false/],
] as const)('the way to a root token is one that %s %s does not refuse', (name, version, isVault, fix) => {
  const candidate = { ...FITS, policies: [], enterprise: isVault ? false : undefined, seal: { ...FITS.seal, version } };
  expect(obstacleTo({ ...SHAMIR, engine: { name, version } }, candidate)?.[1]).toMatch(fix);
});
