import { describe, expect, it } from 'vitest';
import { Engine, Platform, Seal } from '../../../src/constructs/index.js';
import { releaseOf } from '../../../src/constructs/plugins.js';
import { assertSealPossible } from '../../../src/constructs/seal-rules.js';

const AWS = Platform.aws({ region: 'eu-west-1', operators: ['10.1.0.0/24'], breakGlassRole: 'admin', builder: {} });
const MACHINES = Platform.local({ machines: 'nspawn' });
const LOCAL = Platform.local();
const KMS = Seal.awsKms({ keyId: 'k', region: 'eu-west-1' });
const AZURE = { tenantId: 't', vaultName: 'acme', keyName: 'unseal' };
const GOOGLE = { project: 'p', region: 'r', keyRing: 'ring', cryptoKey: 'key' };
const HSM = Seal.pkcs11({ lib: '/usr/lib/hsm.so', tokenLabel: 'vault', keyLabel: 'unseal' });

type Stack = Parameters<typeof assertSealPossible>[0];
const plugins = (...names: readonly ('awskms' | 'azurekeyvault' | 'gcpckms' | 'pkcs11')[]) => ({
  plugins: names.map((name) => ({ name, path: `plugins/${name}`, sha256: 'a'.repeat(64) })),
});
const asked = (engine: string, seal: Seal | undefined, more: Partial<Stack> = {}) => {
  return () => assertSealPossible({ engine: Engine.parse(engine), platform: LOCAL, seal, ...more });
};

describe('a peer seal', () => {
  it.each(['vault@1.21.4', 'openbao@2.7.2'])(
    'is taken with %s, but not on AWS, whose network it cannot pass',
    (engine) => {
      expect(asked(engine, Seal.peers(), { platform: MACHINES })).not.toThrow();
      expect(asked(engine, Seal.peers(), { platform: AWS })).toThrow('on AWS leave the seal out');
    },
  );
});

describe('a seal of a key service', () => {
  it.each([
    ['awskms', KMS, 'aws'],
    ['azurekeyvault', Seal.azureKeyVault(AZURE), 'azure'],
    ['gcpckms', Seal.gcpCkms(GOOGLE), 'gcp'],
    ['pkcs11', HSM, 'pkcs11'],
  ] as const)('needs its plugin on OpenBao 2.7, and the refusal says what to write: %s', (type, seal, released) => {
    expect(asked('openbao@2.7.2', seal)).toThrow(`image: { plugins: [{ name: '${type}', version: 'v…' }] }`);
    expect(releaseOf({ name: type, version: 'v0.1.0' }).name).toBe(`kms-${released}`);
    expect(asked('openbao@2.7.2', seal, { image: plugins(type) })).not.toThrow();
  });

  it('is in the binary of earlier releases, but for PKCS#11', () => {
    for (const engine of ['openbao@2.6.2', 'openbao@2.5.5', 'vault@1.21.1']) expect(asked(engine, KMS)).not.toThrow();
    expect(asked('openbao@2.6.2', HSM)).toThrow('only as a plugin');
    expect(asked('openbao@2.5.5', HSM)).toThrow('Use OpenBao 2.6 or later');
  });

  it('needs its plugin also when the stack leaves the choice to AWS, or moves away from it', () => {
    expect(asked('openbao@2.7.2', undefined, { platform: AWS })).toThrow('awskms only as a plugin');
    expect(asked('openbao@2.7.2', undefined, { platform: AWS, image: plugins('awskms') })).not.toThrow();
    expect(asked('openbao@2.7.2', undefined)).not.toThrow();
    expect(asked('openbao@2.7.2', Seal.shamir().after(KMS))).toThrow('awskms only as a plugin');
  });

  it('is refused for PKCS#11 on Vault, with the reason', () => {
    expect(asked('vault@1.21.1', HSM)).toThrow('Enterprise edition, which Quorate does not run');
  });

  it('needs credentials on machines, which have no identity in Azure or at Google', () => {
    const [azure, google] = [Seal.azureKeyVault(AZURE), Seal.gcpCkms(GOOGLE)];
    for (const seal of [azure, google]) {
      expect(asked('vault@1.21.1', seal, { platform: MACHINES })).toThrow('quorate keys credentials');
      expect(asked('vault@1.21.1', seal)).not.toThrow();
    }
    const named = Seal.azureKeyVault({ ...AZURE, clientId: 'app', credentialsId: '1' });
    expect(asked('vault@1.21.1', named, { platform: MACHINES })).not.toThrow();
  });
});

it('plugins are refused for engines that have none', () => {
  for (const engine of ['vault@1.21.1', 'openbao@2.5.5']) {
    expect(asked(engine, KMS, { image: plugins('awskms') })).toThrow('Only OpenBao 2.6 and later');
  }
});

it('credentials have a name that a file can have, and a client secret the application that it belongs to', () => {
  expect(() => Seal.gcpCkms({ ...GOOGLE, credentialsId: '../1' })).toThrow("received '../1'");
  expect(() => Seal.azureKeyVault({ ...AZURE, credentialsId: '1' })).toThrow('clientId');
  expect(Seal.azureKeyVault({ ...AZURE, clientId: 'app', credentialsId: '1' }).options).toEqual({
    tenant_id: 't',
    vault_name: 'acme',
    key_name: 'unseal',
    client_id: 'app',
    credentials_id: '1',
  });
  expect(HSM.options).toMatchObject({ credentials_id: '1' });
});
