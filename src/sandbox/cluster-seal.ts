// How the engine in the sandbox uses the seal of a cluster that Quorate deployed.

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { azureToken } from '../cloud-clients/azure/index.js';
import { googleToken } from '../cloud-clients/google/index.js';
import { readPeerSeal } from '../cluster/index.js';
import { bundle, masterKey, sealCredentials, staticSealKeys } from '../custody/index.js';
import {
  azureIdentity,
  type EngineIdentity,
  googleIdentity,
  identityServer,
  pluginStanzas,
  type SealSecrets,
  sealStanza,
  transitServer,
} from '../engine/index.js';
import { type Environment, sealTokenFor } from '../environment/index.js';
import {
  CREDENTIALS_PORT,
  credentialsIdOf,
  type ImagePlugin,
  isOwnTransit,
  QuorateError,
  type SealConfiguration,
  type SnapshotManifest,
} from '../schema/index.js';
import { generationsIn } from '../snapshots/index.js';
import { KEYS, PLUGINS } from './isolation.js';
import { endpointIn, keyServicesOf } from './key-services.js';
import type { Opening } from './network/network.js';
import type { Endpoint } from './network/protocol.js';
import type { NotServing, SandboxSettings } from './sandbox.js';

/** Whether the copy has the cluster's seal, is migrating from it to Shamir, or has done so. */
export type CopySeal = 'original' | 'leaving' | 'left';

/** What a seal needs in addition to its configuration. */
export interface SealAccess extends Pick<SandboxSettings, 'keys' | 'variables'> {
  readonly secrets: Pick<SealSecrets, 'token' | 'keys' | 'peers'> & { readonly credentials?: string | undefined };
  /** The CAs of the environment's own transit server. */
  readonly serverCa?: string;
  /** Servers of this process that the engine asks for keys or tokens. */
  readonly servers?: readonly Opening[];
}

/** A token of the operator is valid for at least ten minutes when it is handed out. */
const TOKEN_MS = 9 * 60_000;
const OWN_SERVER = { address: '127.0.0.1', port: CREDENTIALS_PORT };

/** What the operator needs to use the key of a seal that has no stored credentials. */
const OPERATOR_ROLES: Readonly<Record<string, string>> = {
  azurekeyvault: 'the role "Key Vault Crypto Service Encryption User" on the key, and a route to the vault',
  gcpckms: 'roles/cloudkms.cryptoKeyEncrypterDecrypter and roles/cloudkms.viewer on the key',
};

/** @throws QuorateError `QRT-FENCE` for a seal that only the machines can use */
export function assertUsable(seal: SealConfiguration): void {
  if (seal.type !== 'pkcs11' && (seal.type !== 'awskms' || existsSync(seal.credentials_file ?? ''))) return;
  throw new QuorateError(
    'QRT-FENCE',
    `the sandbox cannot use the ${seal.type} key: only the machines have access to it`,
    'The sandbox supports every seal except pkcs11, and awskms only with a credentialsFile that also exists on this host. Restore the snapshot in a separate account whose network reaches only the key service.',
  );
}

/** The error for an engine that could not use the key as the operator; null if the seal has other credentials. */
export function deniedToOperator(seal: SealConfiguration, cause: NotServing): QuorateError | null {
  if (!usesOperator(seal)) return null;
  return new QuorateError(
    'QRT-FENCE',
    `the sandbox cannot use the ${seal.type} key with your cloud login: ${cause.reason}`,
    `The cluster was not changed. You need ${OPERATOR_ROLES[seal.type]}.`,
    { cause },
  );
}

function usesOperator(seal: SealConfiguration) {
  return (seal.type === 'azurekeyvault' || seal.type === 'gcpckms') && !seal.credentials_id;
}

/** The addresses outside the sandbox that the seal needs. */
export function sealEndpoints(seal: SealConfiguration): readonly Endpoint[] {
  const missing = (name: string): never => {
    throw new QuorateError('QRT-FENCE', `the seal ${seal.type} is missing ${name}`, 'Correct it in the stack.');
  };
  return keyServicesOf(seal.type, seal, missing).flatMap((url) => endpointIn(url) ?? []);
}

/** @param inMemory a directory for the keys of a peer seal, which is created here and deleted by the caller */
export async function sealAccess(
  environment: Environment,
  seal: SealConfiguration,
  manifest: SnapshotManifest,
  inMemory: string,
): Promise<SealAccess> {
  const { working, signer } = environment;
  const none = { token: undefined, keys: [] };
  if (seal.type === 'peers') return await peerKeys(environment, manifest, inMemory);
  if (seal.type === 'static') return { secrets: { ...none, keys: await staticSealKeys(working, seal.key_id) } };
  if (isOwnTransit(seal)) {
    const serverCa = bundle((await signer.authorities()).server);
    return { secrets: { ...none, token: await sealTokenFor(environment, 'drill') }, serverCa };
  }
  if (seal.type === 'awskms') {
    return { secrets: { ...none, credentials: await readFile(seal.credentials_file ?? '', 'utf8') } };
  }
  if (usesOperator(seal)) {
    const identity = operatorIdentity(seal);
    const servers = [{ ...OWN_SERVER, server: identityServer(identity, () => undefined) }];
    return { secrets: none, variables: identity.variables, servers };
  }
  const id = credentialsIdOf({ seal });
  return { secrets: { ...none, credentials: id && (await sealCredentials(working, id)) } };
}

/** The operator's own login takes the place of the machines' identity. On Azure it is only used for Key Vault. */
function operatorIdentity(seal: SealConfiguration): EngineIdentity {
  const lasting = async (token: Promise<string>) => ({ token: await token, expires: Date.now() + TOKEN_MS });
  if (seal.type === 'gcpckms') return googleIdentity(seal.project, 'operator', () => lasting(googleToken()));
  return azureIdentity((seal.type === 'azurekeyvault' && seal.client_id) || '', async (resource) => {
    if (!/^https:\/\/(vault|managedhsm)\./.test(resource))
      throw new Error('the sandbox only gets tokens for Key Vault');
    return await lasting(azureToken(resource, process.env['ARM_SUBSCRIPTION_ID']));
  });
}

/** Provides the keys of this snapshot and no others, as an agent would: in files, or through a transit server. */
async function peerKeys(
  { store, working, snapshots }: Environment,
  { id }: SnapshotManifest,
  folder: string,
): Promise<SealAccess> {
  const { fingerprint, stanza: type } = await readPeerSeal(store);
  const master = await masterKey(working, fingerprint);
  const { storage, sums } = await generationsIn(snapshots.archiveOf(id), fingerprint);
  const keys = [...new Set([storage, sums])].map((generation) => master.keyOf(generation));
  const none = { token: undefined, keys: [] };
  if (type === 'static') {
    // Fails if somebody else has put a directory there.
    await mkdir(folder, { mode: 0o700 });
    for (const key of keys) await writeFile(join(folder, key.id), key.key, { mode: 0o600 });
    const files = keys.map((key) => ({ id: key.id, file: join(KEYS, key.id) }));
    return { secrets: { ...none, peers: { type, keys: files } }, keys: folder };
  }
  const token = randomBytes(32).toString('hex');
  const address = `http://${OWN_SERVER.address}:${OWN_SERVER.port}`;
  const servers = [{ ...OWN_SERVER, server: transitServer(token, () => keys) }];
  return { secrets: { ...none, peers: { type, address, token } }, servers };
}

/** @param plugins with absolute paths on the local host, all in one directory */
export function settingsOf(
  seal: SealConfiguration,
  { secrets, serverCa = '', keys, variables }: SealAccess,
  plugins: readonly ImagePlugin[],
  state: CopySeal = 'original',
): SandboxSettings {
  const paths = { serverCa: '/copy/server-ca.pem', sealCa: '/copy/seal-ca.pem' };
  const credentials = { text: secrets.credentials, file: '/copy/credentials' };
  const inside = seal.type === 'awskms' ? { ...seal, credentials_file: credentials.file } : seal;
  const stanza = state === 'left' ? '' : sealStanza(inside, { ...secrets, ...paths, credentials }, state === 'leaving');
  const mounted = plugins.map((plugin) => ({ ...plugin, file: join(PLUGINS, basename(plugin.file)) }));
  return {
    seal: state === 'original' ? seal.type : 'shamir',
    hcl: `${pluginStanzas(mounted)}\n${stanza}`,
    files: new Map([
      [paths.serverCa, serverCa],
      [paths.sealCa, (seal.type === 'transit' && seal.ca_cert) || ''],
      [credentials.file, credentials.text ?? ''],
    ]),
    plugins: plugins[0] ? dirname(plugins[0].file) : null,
    keys,
    variables,
  };
}
