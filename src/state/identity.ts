// Whose store this is, and the errors for a store that does not describe its environment.
import { randomUUID } from 'node:crypto';
import * as z from 'zod';
import { environmentName, onCode, QuorateError } from '../schema/index.js';
import { type EnvironmentStore, encodeJson, readDocument } from './environment-store.js';

interface Owner {
  readonly name: string;
  readonly store: EnvironmentStore;
}

const KEY = 'identity';

const document = z.object({ schema: z.literal(1), id: z.uuid(), environment: environmentName });

/**
 * Ties a store, a Terraform state and machines together. It is random, because an environment's directory may be copied
 * or moved, and because restores, failovers and adoptions change the engine's cluster ID. It is not secret.
 */
export type Identity = z.infer<typeof document>;

/** The identity in a store. Undefined before the first deploy, and in a store from before 0.2.0. */
export async function readIdentity(store: EnvironmentStore): Promise<Identity | undefined> {
  return await readDocument(store, KEY, document);
}

/**
 * Gives the environment an identity unless it has one, and returns it.
 *
 * @param id the ID that Terraform's state already has, when the store was copied before it got one
 */
export async function ensureIdentity({ name, store }: Owner, id: string = randomUUID()): Promise<Identity | undefined> {
  const present = await readIdentity(store);
  if (present) return present;
  const identity: Identity = { schema: 1, id, environment: name };
  await store.put(KEY, encodeJson(identity), { absent: true }).catch(onCode(undefined, 'QRT-STORE-CONFLICT'));
  return await readIdentity(store);
}

/**
 * The error for an environment that exists although its store is empty.
 *
 * @param evidence a clause
 * @param ifLost what to do when no copy of the store exists
 */
export function missingStore(
  { name, store }: Owner,
  evidence: string,
  ifLost = 'stop and restart no node, and see "Recover a lost store or state" in the manual',
): QuorateError {
  return new QuorateError(
    'QRT-STORE-MISSING',
    `${name} is already deployed: ${evidence}. Its store is not in ${store.location}`,
    `Nothing was changed. Copy .quorate/${name} from whoever deployed it, or have them share it with \`quorate store move ${name}\`. If it is lost, ${ifLost}.`,
  );
}

/** The error for a store that has no record of these machines. @param evidence a clause that ends with their names */
export function outdatedStore({ name, store }: Owner, evidence: string): QuorateError {
  return new QuorateError(
    'QRT-STORE-OUTDATED',
    `the store of ${name} is out of date: ${evidence}, which ${store.location} has no record of`,
    `Nothing was changed, and the cluster needs no restore or recovery. Replace the store with the copy that the last deploy used. If there is none, stop and restart no node, and see "Recover a lost store or state" in the manual.`,
  );
}
