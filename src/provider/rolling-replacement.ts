import { type ClusterSpec, membersOf, type Observation, readSpec } from '../cluster/index.js';
import { drain, type Environment, enrol, observeCluster } from '../environment/index.js';
import { convergeCluster } from '../operations/deploy/converge.js';
import { runOperation } from '../operations/job/run.js';
import { vacateJob } from '../operations/members/vacate.js';
import type { Step } from '../schema/index.js';
import { assertMayStop } from './stop-guard.js';

type Member = ClusterSpec['members'][string];

interface Context {
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

/**
 * Replaces the members one at a time if a new machine waits for the address of an old one; else does nothing.
 * Each turn is a convergence that ends early, and a whole one has to follow. Can be repeated after a crash.
 */
export async function replaceRolling(environment: Environment, wanted: ClusterSpec, ctx: Context): Promise<void> {
  if (wanted.hosts === null) return;
  const client = await environment.platformClient();
  const waiting = async () => {
    const ids = (await client.machines()).filter(({ waits }) => waits).map(({ id }) => id);
    return membersOf(wanted).filter(({ machine_id }) => ids.includes(machine_id));
  };
  for (let left = await waiting(); left.length > 0; left = await waiting()) {
    const members = await presentMembers(environment, wanted);
    const observation = (await observeCluster(environment))?.observation;
    const changed = membersOf(wanted).filter(
      (one) =>
        left.includes(one) || members[one.slot]?.machine_id !== one.machine_id || !serves(observation, one.machine_id),
    );
    const [next] = changed.toSorted((one, other) => rankOf(observation, one) - rankOf(observation, other));
    if (next === undefined) return;
    let spec: ClusterSpec = { ...wanted, members: { ...members, [next.slot]: next } };
    if (left.includes(next)) {
      await takeAddress(environment, spec, next, ctx);
      // The pair of versions was judged, and tried if need be, while the old node still served.
      spec = { ...spec, allow_unknown_version_pair: true };
    }
    const isDone = (observed: Observation) =>
      serves(observed, next.machine_id) && serversOf(observed, next.slot).length === 1;
    await convergeCluster(environment, spec, ctx.signal, ctx.progress, { until: isDone });
  }
}

/** The members of the last convergence, without new machines that a broken-off turn has named and not started. */
async function presentMembers(environment: Environment, wanted: ClusterSpec): Promise<ClusterSpec['members']> {
  const before = (await readSpec(environment.store))?.members ?? {};
  const client = await environment.platformClient();
  const holders = ((await client.hosting?.holders()) ?? []).map(({ id }) => id);
  const started = (await client.machines()).filter(({ id, waits }) => !waits && holders.includes(id));
  const present = (member: Member): Member => {
    const machine = started.find(({ address }) => address === member.address);
    return machine ? { ...member, machine_id: machine.id, image: machine.image } : member;
  };
  return Object.fromEntries(membersOf(wanted).map((one) => [one.slot, present(before[one.slot] ?? one)]));
}

/** Has the old node leave, wipes it, and starts the new one on its address. */
async function takeAddress(environment: Environment, spec: ClusterSpec, next: Member, ctx: Context): Promise<void> {
  const { machine_id: id, address } = next;
  const client = await environment.platformClient();
  const holder = (await client.hosting?.holders())?.find((one) => one.address === address && one.id !== id);
  if (holder) {
    // Up to there a rollout checks the versions, takes its snapshot, and tries a version that is unknown.
    const needsIt = (_: Observation, step: Step) => step.type === 'wait' && step.nodes.includes(id);
    await convergeCluster(environment, spec, ctx.signal, ctx.progress, { until: needsIt });
    await runOperation(environment, spec, 'deploy', vacateJob(holder.id, address), ctx);
    await assertMayStop(environment, holder.id);
    await drain(environment, holder.id, ctx);
    await client.sweep(holder.id);
  }
  await client.hosting?.start(id, ctx.signal);
  await enrol(environment, { ...spec, machine_id: id, address, cluster_name: spec.name });
  await client.claim(id);
  ctx.progress(`machine ${id} answers on ${address}`);
}

/** The servers of the Raft configuration that are in this slot. */
function serversOf(observation: Observation | undefined, slot: string) {
  return (observation?.observed.cluster?.membership?.servers ?? []).filter(({ id }) => id.startsWith(`${slot}-`));
}

function serves(observation: Observation | undefined, id: string): boolean {
  const server = observation?.observed.cluster?.membership?.servers.find((one) => one.id === id);
  const report = observation?.observed.nodes.find((one) => one.id === id)?.report;
  return server?.voter === true && report?.admitted === true && report.sealed === false;
}

/** Slots without a voter that serves come first, that of the leader last (law 3). */
function rankOf(observation: Observation | undefined, { slot }: Member): number {
  const ids = serversOf(observation, slot).map(({ id }) => id);
  if (!ids.some((id) => serves(observation, id))) return 0;
  return ids.includes(observation?.observed.cluster?.active ?? '') ? 2 : 1;
}
