// One pass of `quorate heal`. `decideHealing` in losses.ts decides; this file observes, and acts on the decision.

import { type ClusterSpec, list, type Observation } from '../../cluster/index.js';
import { type Environment, notDeployed, observeCluster } from '../../environment/index.js';
import { type CommandIO, interruptible } from '../../lib/index.js';
import { deployCommand, QuorateError } from '../../schema/index.js';
import { foresee, runOperation } from '../job/run.js';
import { repairJob } from '../members/repair.js';
import {
  decideHealing,
  endedSince,
  type HealingRules,
  keepLosses,
  notStarted,
  readLosses,
  writeLosses,
} from './losses.js';
import { addressesOf, busyWith, lastStack, type Replaced, replaceMachines } from './replace.js';

/** Replaces lost machines, or repairs members whose machines run. `refused` means that a person has to decide. */
export async function heal(
  io: Pick<CommandIO, 'cwd' | 'note'>,
  environment: Environment,
  rules: HealingRules,
): Promise<Replaced> {
  const { name, store } = environment;
  const busy = await busyWith(environment);
  if (busy !== null) {
    io.note(`${name}: ${busy}`);
    return 'done';
  }
  const observed = await observeCluster(environment);
  if (!observed) throw notDeployed(environment);
  const sealed = sealedByHand(observed);
  if (sealed.length > 0) {
    io.note(
      `${name}: ${list(sealed)}: sealed manually, or without access to the seal. Healing unseals nothing and waits; \`${deployCommand(name)}\` restarts and unseals them.`,
    );
    return 'refused';
  }
  const before = await readLosses(store);
  const { decision, losses } = decideHealing(observed, before, rules, Date.now());
  if (JSON.stringify(losses) !== JSON.stringify(before)) {
    await keepLosses(store, endedSince(before, losses), new Date().toISOString());
    await writeLosses(store, losses);
  }
  if (decision.kind === 'nothing') return await repair(io, environment, observed.spec);
  if (decision.kind !== 'replace') {
    io.note(`${name}: ${decision.reason}`);
    return decision.kind === 'refuse' ? 'refused' : 'done';
  }
  const { slots } = decision;
  io.note(`${name}: replacing ${slots.join(', ')}`);
  await writeLosses(store, { ...losses, begun: [...slots] });
  const last = await lastStack(io, environment);
  // A machine that has only stopped is started. One that did not start is replaced.
  const asked = await addressesOf(last, notStarted(observed, before));
  const ended = await replaceMachines(io, last, slots, asked);
  if (ended === 'failed') return 'failed';
  if (ended === 'refused') {
    await writeLosses(store, losses);
    return 'refused';
  }
  const now = new Date().toISOString();
  await keepLosses(store, losses.lost, now);
  const replaced = [...losses.replaced, ...slots.map(() => now)];
  await writeLosses(store, { schema: 1, lost: {}, replaced });
  return 'done';
}

/** An engine with an auto-seal unseals itself when it starts. One that runs sealed may have been sealed in an emergency. */
function sealedByHand({
  spec,
  observation,
}: {
  readonly spec: ClusterSpec;
  readonly observation: Observation;
}): readonly string[] {
  if (spec.seal.type === 'shamir') return [];
  return observation.observed.nodes
    .filter(
      ({ report }) => report?.sealed === true && report.admitted && report.removed !== true && (report.shares ?? 0) > 0,
    )
    .map(({ id }) => id);
}

/** Every machine runs: repairs the engines that take no part. */
async function repair(
  { note }: Pick<CommandIO, 'note'>,
  environment: Environment,
  spec: ClusterSpec,
): Promise<Replaced> {
  const { name } = environment;
  try {
    const repaired = await interruptible((signal) => repairMembers(environment, spec, { signal, progress: note }));
    note(`${name}: ${repaired === null ? 'no machine is lost' : `healthy again: ${repaired}`}`);
    return 'done';
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    note(`${name}: ${error}`);
    return 'refused';
  }
}

/**
 * Repairs members whose machines run and that take no part in the cluster. Takes the environment's lock only if there is
 * something to do.
 *
 * @returns what was repaired; null when nothing had to be
 * @throws QuorateError `QRT-HEAL-MORE` when a deploy would also do something else, and why a repair is held
 */
async function repairMembers(
  environment: Environment,
  spec: ClusterSpec,
  run: { readonly signal: AbortSignal; readonly progress: (line: string) => void },
): Promise<string | null> {
  const steps = await foresee(environment, spec, 'heal', repairJob, run.signal);
  if (steps.length === 0) return null;
  return (await runOperation(environment, spec, 'heal', repairJob, run)).repaired;
}
