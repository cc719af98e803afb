// One pass of `quorate heal`. `decideHealing` in losses.ts decides; this file observes, and acts on the decision.

import { type ClusterSpec, list, type Observation, statusOf, takesPart } from '../../cluster/index.js';
import { type Environment, notDeployed, observeCluster } from '../../environment/index.js';
import { type CommandIO, interruptible } from '../../lib/index.js';
import { deployCommand, hasCode, QuorateError, reasonOf } from '../../schema/index.js';
import { foresee, runOperation } from '../job/run.js';
import { repairJob } from '../members/repair.js';
import { busyWith, withServiceLock } from './busy.js';
import { wasDeployedAfter } from './last-deploy.js';
import {
  decideHealing,
  endedSince,
  type HealingRules,
  keepLosses,
  notStarted,
  readLosses,
  withoutReplacement,
  writeLosses,
} from './losses.js';
import { hasLostKey, rememberSealed, unsealFromStore, unsealObstacle } from './power-loss.js';
import { addressesOf, lastStack, type Replaced, replaceMachines } from './replace.js';
import { verifyRepair } from './verify.js';

type IO = Pick<CommandIO, 'cwd' | 'note'>;
type Observed = { readonly spec: ClusterSpec; readonly observation: Observation };

/**
 * How a pass ended. `done`: nothing is left to repair. `waiting`: a lost machine is replaced later. `suspended`: the
 * environment is paused, or somebody else works on it. `refused`: a person has to decide.
 */
export type Healing = Replaced | 'waiting' | 'suspended';

/** Replaces lost machines, or repairs members whose machines run. Its last note is the reason for the result. */
export async function heal(io: IO, environment: Environment, rules: HealingRules): Promise<Healing> {
  const suspend = (reason: string): Healing => {
    io.note(`${environment.name}: ${reason}`);
    return 'suspended';
  };
  const busy = await busyWith(environment);
  if (busy !== null) return suspend(busy);
  return await observeAndRepair(io, environment, rules).catch((error: unknown) => {
    if (!hasCode(error, 'QRT-LOCKED')) throw error;
    return suspend(reasonOf(error));
  });
}

async function observeAndRepair(io: IO, environment: Environment, rules: HealingRules): Promise<Healing> {
  const { name, store } = environment;
  const observed = await observeCluster(environment);
  if (!observed) throw notDeployed(environment);
  const sealed = sealedByHand(observed);
  const unsealed = rules.unseal ? await unsealAfterPowerLoss(io, environment, observed, sealed) : null;
  if (unsealed !== null) return unsealed;
  if (sealed.length > 0) {
    io.note(
      `${name}: ${list(sealed)}: sealed manually, or without access to the seal. Healing unseals nothing and waits; \`${deployCommand(name)}\` restarts and unseals them.`,
    );
    return 'refused';
  }
  const stored = await readLosses(store);
  const isObsolete = stored.begun !== undefined && (await wasDeployedAfter(environment, stored.repeats));
  const before = isObsolete ? withoutReplacement(stored) : stored;
  const { decision, losses } = decideHealing(observed, before, rules, Date.now());
  if (JSON.stringify(losses) !== JSON.stringify(stored)) {
    await keepLosses(store, endedSince(before, losses), new Date().toISOString());
    await writeLosses(store, losses);
  }
  if (decision.kind === 'nothing') return await repair(io, environment, observed);
  if (decision.kind !== 'replace') {
    io.note(`${name}: ${decision.reason}`);
    return decision.kind === 'refuse' ? 'refused' : 'waiting';
  }
  // A machine that has only stopped is started. One that did not start is replaced.
  const unstarted = notStarted(observed, before);
  return await withServiceLock(environment, () => replace(io, environment, { ...decision, unstarted, losses }));
}

/** Null unless all members that answer have lost the key of their peer seal. */
async function unsealAfterPowerLoss(
  { note }: IO,
  environment: Environment,
  { spec, observation: { observed } }: Observed,
  sealedNow: readonly string[],
): Promise<Healing | null> {
  const { name, store } = environment;
  // A node that waits for the key runs sealed too.
  const hasKey = (id: string) => observed.nodes.some((node) => node.id === id && node.report?.keyRevision != null);
  const sealed = await rememberSealed(store, observed, sealedNow.filter(hasKey));
  if (!hasLostKey(spec, observed)) return null;
  const obstacle = await unsealObstacle(environment, observed, sealed);
  if (obstacle !== null) {
    note(`${name}: the cluster stays sealed: ${obstacle}. Once that is settled, run \`npx quorate unseal ${name}\`.`);
    return 'refused';
  }
  const nodes = await withServiceLock(environment, () => unsealFromStore(environment, spec, note));
  note(`${name}: unsealed ${nodes.length > 0 ? list(nodes) : 'no node'} after a power loss`);
  return nodes.length > 0 ? 'waiting' : 'failed';
}

interface Replacement {
  readonly slots: readonly string[];
  readonly unstarted: readonly string[];
  readonly losses: Awaited<ReturnType<typeof readLosses>>;
}

async function replace(io: IO, environment: Environment, { slots, unstarted, losses }: Replacement): Promise<Healing> {
  const { name, store } = environment;
  io.note(`${name}: replacing ${slots.join(', ')}`);
  const last = await lastStack(io, environment);
  await writeLosses(store, { ...losses, begun: [...slots], repeats: last.when });
  const ended = await replaceMachines(io, last, slots, await addressesOf(last, unstarted));
  if (ended === 'refused') await writeLosses(store, losses);
  if (ended !== 'done') return ended;
  const now = new Date().toISOString();
  const replaced = [...losses.replaced, ...slots.map(() => now)];
  await writeLosses(store, { schema: 1, lost: losses.lost, replaced });
  if (!(await verifyRepair(io, environment, { done: `replaced ${slots.join(', ')}`, slots }))) return 'failed';
  await keepLosses(store, losses.lost, now);
  await writeLosses(store, { schema: 1, lost: {}, replaced });
  return 'done';
}

/** An engine with an auto-seal unseals itself when it starts. One that runs sealed may have been sealed in an emergency. */
function sealedByHand({ spec, observation }: Observed): readonly string[] {
  if (spec.seal.type === 'shamir') return [];
  return observation.observed.nodes
    .filter(
      ({ report }) => report?.sealed === true && report.admitted && report.removed !== true && (report.shares ?? 0) > 0,
    )
    .map(({ id }) => id);
}

/** No machine is lost: repairs the engines that take no part. Takes the locks only if there is something to do. */
async function repair(io: IO, environment: Environment, observed: Observed): Promise<Healing> {
  const { name } = environment;
  const { spec } = observed;
  const silent = onlySilent(observed);
  if (silent.length > 0) {
    io.note(
      `${name}: no answer from ${list(silent)}, so nothing is repaired. \`quorate status ${name}\` shows what to do.`,
    );
    return 'refused';
  }
  try {
    const repaired = await interruptible(async (signal) => {
      if ((await foresee(environment, spec, 'heal', repairJob, signal)).length === 0) return null;
      const run = () => runOperation(environment, spec, 'heal', repairJob, { signal, progress: io.note });
      return (await withServiceLock(environment, run)).repaired;
    });
    if (repaired !== null) return (await verifyRepair(io, environment, { done: repaired })) ? 'done' : 'failed';
    io.note(`${name}: no machine is lost`);
    return 'done';
  } catch (error) {
    if (!(error instanceof QuorateError) || hasCode(error, 'QRT-LOCKED')) throw error;
    io.note(`${name}: ${error}`);
    return 'refused';
  }
}

/**
 * The members whose agents do not answer, if every other member serves. A repair would only wait for them, with the lock
 * that an operator needs to remove them.
 */
function onlySilent({ spec, observation }: Observed): readonly string[] {
  const members = Object.values(spec.members).map(({ machine_id }) => machine_id);
  const silent = members.filter((id) => observation.observed.nodes.some((node) => node.id === id && !node.report));
  const others = statusOf(spec, observation, null).nodes.filter(
    ({ id }) => members.includes(id) && !silent.includes(id),
  );
  return others.every(takesPart) ? silent : [];
}
