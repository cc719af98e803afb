import { expect, test } from 'vitest';
import { assertUsable, sealEndpoints, settingsOf } from '../../../src/sandbox/cluster-seal.js';
import type { SealConfiguration } from '../../../src/schema/index.js';

const HERE = import.meta.filename;
const ACCESS = { secrets: { token: 'a token', keys: [] } };
const TRANSIT: SealConfiguration = {
  type: 'transit',
  address: 'https://127.64.205.9:8200',
  key_name: 'quorate-lab',
  mount_path: 'transit',
};
const KMS: SealConfiguration = { type: 'awskms', region: 'eu-west-1', kms_key_id: 'k', credentials_file: HERE };

const sealIn = (seal: SealConfiguration) => /^seal "(\w+)" {/m.exec(settingsOf(seal, ACCESS, []).hcl)?.[1];

test('a copy has the seal of the original', () => {
  expect([TRANSIT, KMS, { type: 'shamir' } as const].map(sealIn)).toEqual(['transit', 'awskms', undefined]);
});

test('a copy has the plugins that its engine needs', () => {
  const plugins = [{ name: 'awskms', file: '/image/plugins/awskms', sha256: 'a'.repeat(64) } as const];
  expect(settingsOf(KMS, ACCESS, plugins)).toMatchObject({
    hcl: expect.stringContaining('plugin_directory = "/plugins"\nplugin "kms" "awskms" {'),
    plugins: '/image/plugins',
  });
  expect(settingsOf(KMS, ACCESS, []).hcl).not.toContain('plugin_directory');
});

test.each<[SealConfiguration, { address: string; port: number } | null]>([
  [{ type: 'shamir' }, null],
  [TRANSIT, { address: '127.64.205.9', port: 8200 }],
  [KMS, { address: 'kms.eu-west-1.amazonaws.com', port: 443 }],
  [
    { ...KMS, endpoint: 'http://127.0.0.1:5000' },
    { address: '127.0.0.1', port: 5000 },
  ],
])('%j is the only thing outside of the fence that a copy reaches: %j', (seal, endpoint) => {
  expect(sealEndpoints(seal)).toEqual(endpoint ? [endpoint] : []);
});

test('a seal that only the machines may use is refused before anything is made', () => {
  for (const seal of [TRANSIT, KMS]) expect(() => assertUsable(seal)).not.toThrow();
  const refused: readonly SealConfiguration[] = [
    { type: 'awskms', region: 'eu-west-1', kms_key_id: 'k' },
    { ...KMS, credentials_file: `${HERE}.not-here` },
    { type: 'pkcs11', lib: '/lib.so', token_label: 't', key_label: 'k' },
  ];
  for (const seal of refused) expect(() => assertUsable(seal)).toThrow(expect.objectContaining({ code: 'QRT-FENCE' }));
});
