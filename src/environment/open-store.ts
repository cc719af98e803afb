import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { openSigningKeys } from '../cloud-clients/aws/index.js';
import { storageToken } from '../cloud-clients/azure/index.js';
import { googleToken } from '../cloud-clients/google/index.js';
import { FileSigner, KmsSigner, movedError, type Signer, type WorkingStore } from '../custody/index.js';
import {
  BucketStore,
  bucketOf,
  DiskStore,
  type EnvironmentStore,
  isOnServer,
  SecretsStore,
  SplitStore,
  type SshLocation,
  type StoreLocation,
} from '../state/index.js';
import { vouchBy } from './external-ca.js';
import type { EnvironmentPaths } from './paths.js';
import { assertOwnLocation, locationsOf } from './store-locations.js';

/** Access tokens of whoever runs the command, by the service of the storage. */
export const STORAGE_TOKENS = { azure: storageToken, google: googleToken };

/** The mark that `quorate store move` leaves in the old store. */
export const MOVED = 'working/moved';

/**
 * Opens the store that the environment's operators share: at the location that `context.quorate.stores` of the project's
 * `cdktf.json` names, else in the environment's directory.
 *
 * @throws QuorateError `QRT-STORE-PLACE` when that part of the file is invalid or gives another environment the same
 *   location, `QRT-STORE-MOVED` when the store was
 *   moved out of the directory and the file does not name its new location.
 */
export function storeOf(projectDir: string, name: string, paths: EnvironmentPaths): EnvironmentStore {
  const { stores, states } = locationsOf(projectDir);
  assertOwnLocation(stores, name);
  assertOwnLocation(states, name, 'state');
  const location = stores[name];
  if (location === undefined && existsSync(join(paths.home, MOVED))) throw movedError(paths.home);
  return openStore(location, paths);
}

/** Opens the store at a location; without a location, in the environment's directory. */
export function openStore(location: StoreLocation | undefined, paths: EnvironmentPaths): EnvironmentStore {
  if (location === undefined) return new DiskStore(paths.home);
  if (isOnServer(location)) return onServer(location);
  const { region, kms_key_id: kmsKeyId, secrets_prefix: prefix } = location;
  const bucket = new BucketStore(location, location.service && STORAGE_TOKENS[location.service]);
  return prefix === null ? bucket : new SplitStore(new SecretsStore({ region, kmsKeyId }, prefix), bucket);
}

const onServers = new Map<string, EnvironmentStore>();

/** Each keeps an SSH session open, and a long-running command opens its environment again and again. */
function onServer(location: SshLocation): EnvironmentStore {
  const key = JSON.stringify(location);
  const store = onServers.get(key) ?? new BucketStore(location);
  onServers.set(key, store);
  return store;
}

/**
 * Who signs for an environment: the KMS keys that `cdktf.json` names, else keys of the credential store. If
 * `context.quorate.authorities` names a CA of the customer's own, that one certifies them.
 */
export function signerOf(projectDir: string, name: string, working: WorkingStore): Signer {
  const { stores, authorities } = locationsOf(projectDir);
  const [location, above] = [bucketOf(stores[name]), authorities[name]];
  const vouch = above && vouchBy(projectDir, name, above);
  if (!location?.signing_keys) return new FileSigner(working, name, Date.now, vouch);
  const { region, signing_keys: names } = location;
  return new KmsSigner(working, name, () => openSigningKeys({ region }), names, Date.now, vouch);
}
