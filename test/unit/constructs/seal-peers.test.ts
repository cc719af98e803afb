import { TerraformStack, Testing } from 'cdktf';
import { expect, test } from 'vitest';
import {
  Custody,
  Engine,
  Entry,
  HaCluster,
  type PeerSealProps,
  Platform,
  Seal,
} from '../../../src/constructs/index.js';
import { wrappingIn } from '../../../src/operations/health/checks/project/hosts.js';
import { credentialsIdOf, readAtStart, sealConfiguration } from '../../../src/schema/index.js';
import { CONFIGURATION } from '../../support/agent/machine.js';

const HSM = { lib: '/usr/lib/hsm.so', tokenLabel: 'vault', keyId: '01' };

const configured = (props?: PeerSealProps) => ({
  ...CONFIGURATION,
  seal: sealConfiguration.parse({ type: 'peers', ...Seal.peers(props).options }),
});

function synth(seal: Seal, containers: boolean) {
  const stack = new TerraformStack(Testing.app(), 'prod');
  const hosts = [1, 2, 3].map((n) => ({
    address: `10.0.0.1${n}`,
    ...(containers && { nodeAddresses: [`10.0.0.2${n}`, `10.0.0.3${n}`] }),
  }));
  const platform = Platform.hosts(hosts, containers ? { entry: Entry.at('vault.example.com') } : {});
  new HaCluster(stack, 'vault', { engine: Engine.vault('1.21.4'), platform, seal, custody: Custody.lab() });
  return JSON.parse(Testing.synth(stack));
}

test('hardware is off by default', () => {
  for (const props of [undefined, {}, { tpm: false }]) expect(configured(props).seal).toEqual({ type: 'peers' });
  expect(wrappingIn(synth(Seal.peers(), false))).toBeUndefined();
});

test.each([{ tpm: true }, { hsm: HSM }])('%j restarts no engine', (props) => {
  expect(configured(props)).not.toEqual(configured());
  expect(readAtStart(configured(props))).toEqual(readAtStart(configured()));
});

test('the PIN is delivered by its id', () => {
  expect(credentialsIdOf(configured({ hsm: HSM }))).toBe('1');
  expect(credentialsIdOf(configured({ hsm: { ...HSM, credentialsId: 'pin-2' } }))).toBe('pin-2');
});

test("a container's image gets the tools, and nodes on a server's own address keep their image", () => {
  const [plain, tpm] = [Seal.peers(), Seal.peers({ tpm: true })];
  expect(synth(tpm, true).resource.quorate_image.image.packages).toContain('tpm2-tools');
  expect(synth(tpm, false).resource.quorate_image).toEqual(synth(plain, false).resource.quorate_image);
  expect(wrappingIn(synth(tpm, false))).toEqual({ wrap: 'tpm' });
});

test.each([
  [{ tpm: true, hsm: HSM }, 'either'],
  [{ tmp: true }, 'either'],
  [{ tpm: 'false' }, 'either'],
  [{ hsm: true }, 'lib is an absolute path'],
  [{ hsm: { ...HSM, lib: 'hsm.so' } }, 'lib is an absolute path'],
  [{ hsm: { ...HSM, tokenLabel: '' } }, 'tokenLabel has 1 to 32'],
  [{ hsm: { ...HSM, keyId: 'canary' } }, 'hexadecimal'],
  [{ hsm: { ...HSM, credentialsId: 'a canary' } }, 'credentialsId has letters'],
  [{ hsm: { ...HSM, pin: 'canary' } }, 'quorate keys credentials'],
])('%j is rejected, and no value is quoted', (props, message) => {
  const make = () => Seal.peers(props as PeerSealProps);
  expect(make).toThrow(message);
  expect(make).not.toThrow('canary');
});

test('options written in HCL are checked too', () => {
  expect(sealConfiguration.safeParse({ type: 'peers', wrap: 'hsm', lib: '/usr/lib/hsm.so' }).success).toBe(false);
  expect(sealConfiguration.safeParse({ type: 'peers', wrap: 'TPM' }).success).toBe(false);
});
