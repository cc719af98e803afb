import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import {
  type ClusterSpec,
  type KeysState,
  keysState,
  Logins,
  leaderOf,
  type Observation,
  readSpec,
} from '../cluster/index.js';
import { bundle, type OperatorIdentity, operatorIdentity, reviewerIdentityFor, SealedStore } from '../custody/index.js';
import { sealType, slownessOf } from '../schema/index.js';
import { type EnvironmentStore, encodeJson, isDenied, readDocument } from '../state/index.js';
import { dialOf } from './endpoint.js';
import type { Environment } from './environment.js';
import { knownOperatorKey } from './operator-key.js';

/** In a directory of its own, so that permissions can let users who only plan read this document, but no key beside it. */
const KEY = 'review/access';

const custodyState = z.discriminatedUnion('state', [
  z.object({ state: z.literal('none') }),
  z.object({ state: z.enum(['intent', 'reply']), node: z.string() }),
  z.object({
    state: z.enum(['confirmed', 'archived']),
    clusterId: z.string(),
    seal: sealType.optional(),
    hasPlainShares: z.literal(true).optional(),
  }),
]);

const planningAccess = z.object({
  schema: z.literal(1),
  /** Name of the cluster. */
  cluster: z.string(),
  /** The only secret in this document. Its holder can observe the cluster, but change nothing. */
  observer: operatorIdentity,
  authorities: z.object({ server: z.array(z.string()), client: z.array(z.string()), anchors: z.array(z.string()) }),
  /** Whether the CA for servers may have intermediate CAs. */
  issuers: z.boolean(),
  /** Public SSH key of deploys, in OpenSSH format; null when no machine needs one. */
  operator_key: z.string().nullable(),
  /** State of the cluster's keys, without any key. */
  keys: z.object({ custody: custodyState, secured: z.boolean() }),
});

/** What a plan needs of an environment, beside the public documents in its store. */
export type PlanningAccess = Omit<z.infer<typeof planningAccess>, 'keys'> & {
  readonly observer: OperatorIdentity;
  readonly keys: KeysState;
};

/** What the last operation wrote for plans; undefined if none did, as in environments of earlier releases. */
export async function readPlanningAccess(store: EnvironmentStore): Promise<PlanningAccess | undefined> {
  return (await readDocument(store, KEY, planningAccess)) as PlanningAccess | undefined;
}

/** Whether this identity may plan, and not deploy: it may not open what holds the keys of deploys. */
export async function mayOnlyPlan({ store }: Pick<Environment, 'store'>): Promise<boolean> {
  try {
    await store.get('working/authorities');
    return false;
  } catch (error) {
    if (isDenied(error)) return true;
    throw error;
  }
}

/**
 * Writes what plans and reviews need: an observer's login, which is renewed in time, and the public half of everything
 * else. Called by the holder of the lock at the end of each operation.
 */
export async function leavePlanningAccess(environment: Environment): Promise<void> {
  const { store, working, signer } = environment;
  const [spec, present] = await Promise.all([readSpec(store), readPlanningAccess(store).catch(() => undefined)]);
  if (!spec) return present && (await store.erase(KEY));
  const keys = await keysState(new SealedStore(store, spec.name), working);
  // After `adopt --leave` the nodes are empty again, and only their agents answer.
  if (keys.custody.state === 'none') return present && (await store.erase(KEY));
  // The cluster lets nobody in before its keys are secured.
  if (!keys.secured && !present) return;
  const wanted: PlanningAccess = {
    schema: 1,
    cluster: spec.name,
    observer: await reviewerIdentityFor(present?.observer, signer),
    authorities: toLists(await signer.authorities()),
    issuers: await signer.mayHaveIssuers(),
    operator_key: await knownOperatorKey(working),
    keys,
  };
  if (!isDeepStrictEqual(present, wanted)) await store.put(KEY, encodeJson(wanted));
}

/**
 * Logs in once with the login that the last operation wrote for plans: the engine stores something at the first login
 * of an identity, and a plan must not change anything. Errors are ignored: a plan reports it when its login fails.
 */
export async function tryPlanningAccess(
  environment: Environment,
  spec: ClusterSpec,
  observation: Observation,
): Promise<void> {
  const leader = leaderOf(observation);
  const access = await readPlanningAccess(environment.store).catch(() => undefined);
  if (!leader || !access) return;
  const logins = observerLogins(environment, spec, access);
  await logins.as('observer', leader.machine.address).catch(() => undefined);
  await logins.close();
}

/** The observer's logins. Close them after use. */
export function observerLogins(
  environment: Environment,
  { settings }: Pick<ClusterSpec, 'settings'>,
  { observer: { certificate, key }, authorities }: Pick<PlanningAccess, 'observer' | 'authorities'>,
): Logins {
  const identity = { certificate, key, serverCa: bundle(authorities.server) };
  return new Logins(
    async () => identity,
    (address) => dialOf(environment, address),
    slownessOf(settings),
  );
}

function toLists({ server, client, anchors }: Readonly<Record<'server' | 'client' | 'anchors', readonly string[]>>) {
  return { server: [...server], client: [...client], anchors: [...anchors] };
}
