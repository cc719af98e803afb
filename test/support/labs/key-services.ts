// The seals of a lab, each with the key service that it needs.
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sha256Of } from '../../../src/lib/index.js';
import type { EngineRelease } from '../../../src/schema/index.js';
import { sealPlugin } from '../agent/seal-plugins.js';
import { startFront } from '../clouds/front.js';
import { playGoogle } from '../clouds/google/google.js';
import { PROJECT, REGION } from '../clouds/google/world.js';
import { testEngine } from '../engine/test-engine.js';
import { PIN, SOFT_HSM } from '../stock/hardware.js';
import { EmulatedAws } from './emulated-aws.js';
import { EmulatedAzure } from './emulated-azure.js';

export type SealName = 'shamir' | 'peers' | 'static' | 'transit' | 'awskms' | 'azurekeyvault' | 'gcpckms' | 'pkcs11';

/** Sources for a stack. */
export interface Sealed {
  readonly engine: string;
  readonly seal: string;
  /** Further properties of its `HaCluster`. */
  readonly further: string;
  /** To be stored with the ID 1. */
  readonly credentials?: string;
  /** Deletes the key. Can be repeated. */
  readonly lose: () => unknown;
}

const fileOf = async (release: EngineRelease, path: string) =>
  `Engine.file(${JSON.stringify({ ...release, path, sha256: await sha256Of(path) })})`;

/** @param dir for files that outlive the lab's store */
export async function sealedBy(seal: SealName, release: EngineRelease, dir: string): Promise<Sealed> {
  const binary = await testEngine(release.version, release.name);
  const engine = await fileOf(release, binary);
  if (seal === 'gcpckms') return await inCloudKms(release, binary, join(dir, 'google'));
  if (seal !== 'awskms' && seal !== 'azurekeyvault' && seal !== 'pkcs11')
    return { engine, seal: `Seal.${seal}()`, further: '', lose: () => undefined };
  const plugins = release.name === 'openbao' ? [await sealPlugin(seal)] : [];
  const further = `image: ${JSON.stringify({ plugins: plugins.map(({ file, ...plugin }) => ({ ...plugin, path: file })) })},`;
  if (seal === 'pkcs11') return { ...(await inSoftHsm(release, binary, join(dir, 'hsm'))), further };
  if (seal === 'awskms') {
    const aws = await EmulatedAws.start();
    let stopped: Promise<unknown> | undefined;
    const lose = () => {
      stopped ??= aws.stop();
      return stopped;
    };
    return { engine, seal: `Seal.awsKms(${JSON.stringify(await aws.sealKey())})`, further, lose };
  }
  const azure = await EmulatedAzure.start();
  const credentials = 'a~Secret.of-the-application';
  azure.secrets.add(credentials);
  return {
    engine: `Engine.file(${JSON.stringify(azure.engine(release.name, release.version, binary))})`,
    seal: `Seal.azureKeyVault(${JSON.stringify({ ...azure.sealKey, credentialsId: '1' })})`,
    further: `${further} proxy: { url: '${azure.proxy}' },`,
    credentials,
    lose: () => azure.stop(),
  };
}

/** For an engine that has this seal built in. The engine is a script that has it trust the emulator. */
async function inCloudKms(release: EngineRelease, binary: string, dir: string): Promise<Sealed> {
  const google = playGoogle();
  const { variables, stop } = await startFront(google);
  const name = `projects/${PROJECT}/locations/${REGION}/keyRings/acme/cryptoKeys/seal`;
  google.world.objects.set(name, { primary: { name: `${name}/cryptoKeyVersions/1`, state: 'ENABLED' } });
  const script = join(dir, release.name);
  mkdirSync(dir, { recursive: true });
  writeFileSync(script, `#!/bin/sh\nexport SSL_CERT_FILE=${variables.SSL_CERT_FILE}\nexec ${binary} "$@"\n`, {
    mode: 0o755,
  });
  const key = { project: PROJECT, region: REGION, keyRing: 'acme', cryptoKey: 'seal', credentialsId: '1' };
  return {
    engine: await fileOf(release, script),
    seal: `Seal.gcpCkms(${JSON.stringify(key)})`,
    further: `proxy: { url: '${variables.HTTPS_PROXY}' },`,
    credentials: google.variables['GOOGLE_CREDENTIALS'] ?? '',
    lose: stop,
  };
}

/** The engine is a script that points SoftHSM to a token of its own. */
async function inSoftHsm(release: EngineRelease, binary: string, dir: string) {
  const [configuration, script] = [join(dir, 'softhsm2.conf'), join(dir, release.name)];
  mkdirSync(join(dir, 'tokens'), { recursive: true });
  writeFileSync(configuration, `directories.tokendir = ${dir}/tokens\n`);
  writeFileSync(script, `#!/bin/sh\nexport SOFTHSM2_CONF=${configuration}\nexec ${binary} "$@"\n`, { mode: 0o755 });
  const key = { lib: SOFT_HSM.lib, tokenLabel: 'vault', keyLabel: 'unseal' };
  const create = `softhsm2-util --init-token --free --label vault --pin ${PIN} --so-pin 87654321
pkcs11-tool --module ${key.lib} --token-label vault --pin ${PIN} --keygen --key-type aes:32 --label unseal`;
  execFileSync('sh', ['-ec', create], { env: { ...process.env, SOFTHSM2_CONF: configuration }, stdio: 'pipe' });
  return {
    engine: await fileOf(release, script),
    seal: `Seal.pkcs11(${JSON.stringify(key)})`,
    credentials: PIN,
    lose: () => rmSync(dir, { recursive: true, force: true }),
  };
}
