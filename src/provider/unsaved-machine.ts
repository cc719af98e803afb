// Terraform saves a remote state at most every 20 s, and only when a resource is done. So a deploy that is killed during
// the convergence loses the machines that it has just created. A server has no room for a third node.
import { setTimeout as delay } from 'node:timers/promises';
import * as z from 'zod';
import { OpStateStore, readSpec } from '../cluster/index.js';
import type { Environment } from '../environment/index.js';
import { digestOfIdentity } from '../operations/adopt/lost-store/nodes.js';
import { digestOf, duration, identityDocument, QuorateError } from '../schema/index.js';
import type { ConfigOf, quorateHostedMachine } from '../schema/resources/index.js';

const SAVE_INTERVAL_MS = 20_000;
/** A plan may not read the operators' key. */
const ANY_KEY = `ssh-ed25519 ${'A'.repeat(68)}`;

type Config = ConfigOf<(typeof quorateHostedMachine)['attributes']>;

/** Digest of the attributes that a machine is created with, and that cannot be changed in place. */
export function declarationOf({ slot, zone, image, architecture, host, gateway, listener, seed }: Config): string {
  return digestOf({ slot, zone, image, architecture, host, gateway, listener, seed });
}

export const seed = z.looseObject({
  access: z.looseObject({}),
  services: z.looseObject({ port: z.number() }).optional(),
  virtual_ip: z.looseObject({ address: z.string() }).optional(),
});

/** The part of a machine's identity that its stack declares. */
export function seedOf({ seed: json, listener }: Config, operatorKey: string) {
  const declared = seed.parse(JSON.parse(json));
  return {
    ...declared,
    ...(listener && { services: { ...declared.services, listener } }),
    access: { ...declared.access, operator_key: operatorKey },
  };
}

/**
 * The running machine that an interrupted convergence has left for exactly this declaration, or that the rebuild of a
 * store has found. A create reuses it.
 */
export async function unsavedMachine(
  environment: Environment,
  config: Config,
): Promise<{ readonly id: string; readonly address: string } | undefined> {
  const id = (await readSpec(environment.store))?.members[config.slot]?.machine_id;
  if (id === undefined) return undefined;
  const { established, declaredLost, dissolved } = await new OpStateStore(environment.store).read();
  if (dissolved || declaredLost.includes(id)) return undefined;
  const client = await environment.platformClient();
  const machine = (await client.hosting?.holders())?.find((holder) => holder.id === id);
  if (machine?.unsaved === undefined || !config.node_addresses.includes(machine.address)) return undefined;
  const { address, unsaved } = machine;
  const isLeft = !established?.includes(id) && unsaved === declarationOf(config);
  if (!isLeft && unsaved !== identityDigest(config, id, address)) return undefined;
  return (await client.state(id)) === 'running' ? { id, address } : undefined;
}

/** Of the identity that this declaration would give the machine. */
function identityDigest(config: Config, id: string, address: string): string | undefined {
  const { environment, slot, zone, image } = config;
  const position = { environment, role: 'member', slot, zone, image, address, machine_id: id };
  const identity = identityDocument.safeParse({ ...seedOf(config, ANY_KEY), ...position }).data;
  return identity && digestOfIdentity(identity);
}

/**
 * Waits so long that Terraform saves its state when the calling resource is done. The rest of an interrupted convergence
 * can be shorter than that, and a machine is not reused once it has ended.
 */
export async function waitUntilSaveIsDue(
  id: string,
  signal: AbortSignal,
  progress: (line: string) => void,
): Promise<void> {
  progress(`waiting ${duration(SAVE_INTERVAL_MS)}, so that Terraform saves ${id} in its state`);
  await delay(SAVE_INTERVAL_MS, undefined, { signal });
}

/** The error for a plan that replaces such a machine, which the state does have: it would become its own replacement. */
export function replacedTooEarly(id: string): QuorateError {
  return new QuorateError(
    'QRT-NO-ADDRESS',
    `${id} cannot be replaced yet, because the deploy that created it was interrupted`,
    'Nothing was changed. Deploy once without -replace or a taint; whatever its result, you can then replace the machine.',
  );
}
