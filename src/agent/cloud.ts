import { type EngineIdentity, identityServer } from '../engine/cloud-identity.js';
import { CREDENTIALS_PORT, type IdentityDocument } from '../protocol/index.js';
import { onAws, rolesIn } from './aws/identity.js';
import { onAzure } from './azure/identities.js';
import { onGoogle } from './google/identities.js';
import type { KeyCheck } from './prepare/key-access.js';

/**
 * The two identities of a machine in a cloud. The agent's own writes snapshots; the engine's uses the seal key. The
 * engine cannot reach the metadata service, which would give it both, and asks the agent.
 */
export interface CloudIdentities extends EngineIdentity {
  /** Commands of `nft`. */
  readonly rules: readonly string[];
  /** The agent's own access token for object storage. On AWS the SDK finds the credentials. */
  storageToken?(): Promise<string>;
  /** Asks the key service with the engine's identity. Not on AWS, where roles take seconds. */
  readonly mayUseKey?: KeyCheck;
}

const known = new WeakMap<IdentityDocument, CloudIdentities>();

/** Undefined on other platforms. */
export function cloudOf(identity: IdentityDocument): CloudIdentities | undefined {
  const { account, azure, google, machine_id } = identity;
  const cloud =
    known.get(identity) ??
    (account && onAws(account.engine_role, machine_id, rolesIn(account.region))) ??
    (azure && onAzure(azure)) ??
    (google && onGoogle(google));
  if (cloud) known.set(identity, cloud);
  return cloud;
}

/** Serves the engine its tokens on loopback, where the packet filter lets no user but these two connect. */
export async function giveEngineItsTokens(
  cloud: CloudIdentities,
  warn: (reason: string) => void,
  port = CREDENTIALS_PORT,
) {
  const server = identityServer(cloud, warn);
  await new Promise<void>((listening, failed) => server.once('error', failed).listen(port, '127.0.0.1', listening));
  return server;
}
