// How the engine in the sandbox uses the seal of a cluster that Quorate deployed.

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { readPeerSeal } from '../cluster/index.js';
import { bundle, masterKey, sealCredentials, staticSealKeys } from '../custody/index.js';
import { identityServer, pluginStanzas, type SealSecrets, sealStanza, transitServer } from '../engine/index.js';
import { type Environment, sealTokenFor } from '../environment/index.js';
import { keyServiceOf } from '../platforms/index.js';
import type { Endpoint } from '../protocol/sandbox/network.js';
import { endpointIn, KEYS } from '../protocol/sandbox/network.js';
import {
  CREDENTIALS_PORT,
  credentialsIdOf,
  type ImagePlugin,
  isOwnTransit,
  masterFingerprints,
  QuorateError,
  SEALS,
  type SealConfiguration,
  type SealKey,
  type SnapshotManifest,
} from '../schema/index.js';
import { peerKeysIn } from '../snapshots/index.js';
import { PLUGINS } from './isolation.js';
import type { Opening } from './network/network.js';
import type { NotServing, SandboxSettings } from './sandbox.js';

/** What a seal needs in addition to its configuration. */
export interface SealAccess extends Pick<SandboxSettings, 'keys' | 'variables'> {
  readonly secrets: Pick<SealSecrets, 'token' | 'keys' | 'peers'> & { readonly credentials?: string | undefined };
  /** The CAs of the environment's own transit server. */
  readonly serverCa?: string;
  /** Servers of this process that the engine asks for keys or tokens. */
  readonly servers?: readonly Opening[];
}

const NONE = { token: undefined, keys: [] };
const OWN_SERVER = { address: '127.0.0.1', port: CREDENTIALS_PORT };

/** @throws QuorateError `QRT-FENCE` for a seal that only the machines can use */
export function assertUsable(seal: SealConfiguration): void {
  const file = credentialsFileOf(seal);
  const hasCredentials = file ? existsSync(file) : identityService(seal)?.operatorIdentity !== null;
  if (SEALS[seal.type].endpoints && hasCredentials) return;
  throw new QuorateError(
    'QRT-FENCE',
    `the sandbox cannot use the ${seal.type} key: only the machines have access to it`,
    'The sandbox supports every seal except pkcs11. A credentialsFile also has to exist on this host. To check a backup without the key, run `quorate restore ENV --kit FILES --plan`.',
  );
}

/** The error for an engine that could not use the key as the operator; null if the seal has other credentials. */
export function deniedToOperator(seal: SealConfiguration, cause: NotServing): QuorateError | null {
  if (!identityService(seal)?.operatorIdentity) return null;
  return new QuorateError(
    'QRT-FENCE',
    `the sandbox cannot use the ${seal.type} key with your cloud login: ${cause.reason}`,
    `The cluster was not changed. You need ${SEALS[seal.type].operatorNeeds}.`,
    { cause },
  );
}

/** The platform's key service, if the machines use it with their identity because the seal has no credentials. */
function identityService(seal: SealConfiguration) {
  return credentialsIdOf({ seal }) || credentialsFileOf(seal) ? undefined : keyServiceOf(seal);
}

/** Stored credentials take precedence. */
function credentialsFileOf(seal: SealConfiguration): string | undefined {
  return 'credentials_file' in seal && !seal.credentials_id ? seal.credentials_file : undefined;
}

/** The addresses outside the sandbox that the seal needs. */
export function sealEndpoints(seal: SealConfiguration): readonly Endpoint[] {
  const missing = (name: string): never => {
    throw new QuorateError('QRT-FENCE', `the seal ${seal.type} is missing ${name}`, 'Correct it in the stack.');
  };
  const stanza: Readonly<Record<string, string | undefined>> = seal;
  const urls = SEALS[seal.type].endpoints?.(stanza, (name) => stanza[name] || missing(name)) ?? [];
  return urls.flatMap((url) => endpointIn(url) ?? []);
}

/** @param inMemory a directory for the keys of a peer seal, which is created here and deleted by the caller */
export async function sealAccess(
  environment: Environment,
  seal: SealConfiguration,
  manifest: SnapshotManifest,
  inMemory: string,
): Promise<SealAccess> {
  const identity = await identityService(seal)?.operatorIdentity?.(seal);
  if (identity) {
    const servers = [{ ...OWN_SERVER, server: identityServer(identity, () => undefined) }];
    return { secrets: NONE, variables: identity.variables, servers };
  }
  if (seal.type !== 'peers') return await storedAccess(environment, seal);
  const { secrets, keys, token } = await peerKeys(environment, manifest, OWN_SERVER);
  if (token !== undefined) return { secrets, servers: [{ ...OWN_SERVER, server: transitServer(token, () => keys) }] };
  // Fails if somebody else has put a directory there.
  await mkdir(inMemory, { mode: 0o700 });
  for (const key of keys) await writeFile(join(inMemory, key.id), key.key, { mode: 0o600 });
  return { secrets, keys: inMemory };
}

/** What a machine needs for the seal. */
interface MachineSealAccess extends Pick<SealAccess, 'secrets' | 'serverCa'> {
  /** Whether the copy uses the cloud identity of the machine's engine. */
  readonly identity: boolean;
  /** The keys of a peer seal, by their paths in the sandbox. @default none */
  readonly files?: ReadonlyMap<string, string>;
  /** Or the same keys for a transit server in the sandbox. @default none */
  readonly transit?: { readonly token: string; readonly keys: SealKey[] };
}

/**
 * The same for a sandbox on a machine of the cluster, which gets only what a node gets.
 *
 * @param transitAt where that sandbox serves the keys of a peer seal
 * @throws QuorateError `QRT-FENCE`
 */
export async function machineSealAccess(
  environment: Environment,
  seal: SealConfiguration,
  manifest: SnapshotManifest,
  transitAt: Endpoint,
): Promise<MachineSealAccess> {
  if (identityService(seal)) return { secrets: NONE, identity: true };
  assertUsable(seal);
  if (seal.type !== 'peers') return { ...(await storedAccess(environment, seal)), identity: false };
  const { secrets, keys, token } = await peerKeys(environment, manifest, transitAt);
  if (token !== undefined) return { secrets, identity: false, transit: { token, keys } };
  return { secrets, identity: false, files: new Map(keys.map(({ id, key }) => [join(KEYS, id), key])) };
}

async function storedAccess(environment: Environment, seal: SealConfiguration): Promise<SealAccess> {
  const { working, signer } = environment;
  if (seal.type === 'static') return { secrets: { ...NONE, keys: await staticSealKeys(working, seal.key_id) } };
  if (isOwnTransit(seal)) {
    const serverCa = bundle((await signer.authorities()).server);
    return { secrets: { ...NONE, token: await sealTokenFor(environment, 'drill') }, serverCa };
  }
  const file = credentialsFileOf(seal);
  if (file) return { secrets: { ...NONE, credentials: await readFile(file, 'utf8') } };
  const id = credentialsIdOf({ seal });
  return { secrets: { ...NONE, credentials: id && (await sealCredentials(working, id)) } };
}

/**
 * Derives the keys of this snapshot and no others; the master key stays in this process. The engine gets them as from an
 * agent: in files, or with `token` through a transit server.
 */
async function peerKeys({ store, working, snapshots }: Environment, { id }: SnapshotManifest, transitAt: Endpoint) {
  const record = await readPeerSeal(store);
  const [type, known] = [record.stanza, masterFingerprints(record)];
  const { storage, sums } = await peerKeysIn(snapshots.archiveOf(id), known);
  const isMixed = sums.generation !== storage.generation && known.includes(sums.fingerprint);
  const derive = async (key: typeof storage) => (await masterKey(working, key.fingerprint)).keyOf(key.generation);
  const keys = await Promise.all((isMixed ? [storage, sums] : [storage]).map(derive));
  if (type === 'static') {
    const files = keys.map((key) => ({ id: key.id, file: join(KEYS, key.id) }));
    return { secrets: { ...NONE, peers: { type, keys: files } }, keys, token: undefined };
  }
  const token = randomBytes(32).toString('hex');
  const address = `http://${transitAt.address}:${transitAt.port}`;
  return { secrets: { ...NONE, peers: { type, address, token } }, keys, token };
}

/**
 * @param plugins with absolute paths, all in one directory
 * @param pluginsAt where the engine sees that directory
 */
export function settingsOf(
  seal: SealConfiguration,
  { secrets, serverCa = '', keys, variables }: SealAccess,
  plugins: readonly ImagePlugin[],
  pluginsAt: string = PLUGINS,
): SandboxSettings {
  const paths = { serverCa: '/copy/server-ca.pem', sealCa: '/copy/seal-ca.pem' };
  const credentials = { text: secrets.credentials, file: '/copy/credentials' };
  const inside =
    'credentials_file' in seal && seal.credentials_file ? { ...seal, credentials_file: credentials.file } : seal;
  const stanza = sealStanza(inside, { ...secrets, ...paths, credentials });
  const mounted = plugins.map((plugin) => ({ ...plugin, file: join(pluginsAt, basename(plugin.file)) }));
  return {
    seal: seal.type,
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
