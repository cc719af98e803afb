// Brings a cluster back whose servers have other addresses (decision 084).
import {
  type ClusterSpec,
  type Convergence,
  changePeerSeal,
  configureAll,
  findPeerSeal,
  list,
  membersOf,
  readPlanContext,
  SilentNodes,
  type StepContext,
  writeMembers,
} from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import type { Hosting } from '../../platforms/index.js';
import { deployCommand, type Host, ipOf, QuorateError } from '../../schema/index.js';
import { certify } from '../certificates/renew.js';
import { type Preparation, runJob } from '../job/job.js';
import { joinRemaining } from '../job/join-remaining.js';
import { announce, recoverQuorumJob } from './quorum.js';
import { awaitUnsealed } from './single-node.js';
import type { LostQuorum } from './survivors.js';

/** A server as the stack lists it now. */
export interface ListedServer {
  readonly host: Host;
  readonly ip: string;
}

/** A node, and the server that has it. */
interface Found extends ListedServer {
  readonly id: string;
}

/** The nodes that have a new address. */
export interface Readdressed {
  readonly nodes: readonly string[];
}

/**
 * Gives the nodes the addresses that the stack lists for their servers. Raft knows its members by address and cannot change
 * one without a leader, so the node with the newest data continues alone, and the others join it again. The last leader has
 * applied every write that it acknowledged, so nothing is lost unless a node is.
 *
 * @param lost nodes that will not come back, as the operator says (law 9)
 * @throws QuorateError `QRT-QUORUM-THERE`, `QRT-NODE-UNREACHABLE` or `QRT-NOT-MOVED`; also those of a login
 */
export function movedServersJob(
  environment: Environment,
  servers: readonly ListedServer[],
  lost: readonly string[],
): Preparation<Readdressed> {
  return async (context, interrupted) => {
    const { spec, signal } = context;
    const { hosting } = await environment.platformClient();
    if (!hosting || servers.length === 0) throw notMoved(spec.environment);
    const { leader } = await readPlanContext(context);
    if (leader !== null && interrupted.length === 0) throw stillLed(spec.environment, leader);
    const found = await findNodes(hosting, spec, servers, { lost, signal });
    const moved = withAddresses(spec, found);
    const nodes = found.map(({ id }) => id).filter((id) => addressIn(spec, id) !== addressIn(moved, id));
    if (nodes.length === 0) throw notMoved(spec.environment);
    const run = async (before: Convergence) => {
      const ctx = { ...before, spec: moved };
      for (const { id, host, ip } of found) await hosting.readdress(id, host, ip, ctx.signal);
      await startNodes(ctx, hosting, found);
      await announce(await chooseSurvivor(ctx, found, lost)).run(ctx);
      // From here on, `recover quorum` continues an interrupted run.
      await writeMembers(ctx.access.store, moved);
      await runJob(ctx, recoverQuorumJob(lost));
    };
    const reason =
      'they get new certificates; the node with the newest data then continues alone, and the others are wiped';
    const join = { ...joinRemaining, run: (ctx: Convergence) => joinRemaining.run({ ...ctx, spec: moved }) };
    return {
      // A lost node needs a deploy for its replacement.
      steps: [{ step: { type: 'readdress', nodes }, reason, run }, ...(lost.length === 0 ? [join] : [])],
      conclude: async () => ({ nodes }),
    };
  };
}

async function findNodes(
  hosting: Hosting,
  spec: ClusterSpec,
  servers: readonly ListedServer[],
  { lost, signal }: { readonly lost: readonly string[]; readonly signal: AbortSignal },
): Promise<Found[]> {
  const ids = membersOf(spec)
    .map(({ machine_id }) => machine_id)
    .filter((id) => !lost.includes(id));
  const search = async (server: ListedServer) => {
    const areHere = await Promise.all(ids.map((id) => hosting.isOn(id, server.host, signal)));
    return ids.filter((_, index) => areHere[index]).map((id) => ({ ...server, id }));
  };
  const searches = await Promise.allSettled(servers.map(search));
  const found = searches.flatMap((one) => (one.status === 'fulfilled' ? one.value : []));
  const unclear = ids.filter((id) => found.filter((one) => one.id === id).length !== 1);
  if (unclear.length === 0) return found;
  const failures = searches.flatMap((one) => (one.status === 'rejected' ? [` ${(one.reason as Error).message}.`] : []));
  throw new SilentNodes(
    unclear,
    `${list(unclear)} must be on exactly one server of the stack, and may hold writes that nobody else has.${failures.join('')}`,
    `Put the new address of every server into the stack. If a server will not come back, add --lost ${unclear.join(' ')}. Nothing was changed.`,
  );
}

function addressIn(spec: ClusterSpec, id: string): string | undefined {
  return membersOf(spec).find(({ machine_id }) => machine_id === id)?.address;
}

function withAddresses(spec: ClusterSpec, found: readonly Found[]): ClusterSpec {
  const members = membersOf(spec).map((member) => {
    const ip = found.find(({ id }) => id === member.machine_id)?.ip ?? ipOf(member.address);
    return [member.slot, { ...member, address: member.address.replace(ipOf(member.address), ip) }];
  });
  return { ...spec, members: Object.fromEntries(members) };
}

/** They get no clients: one that can reach a node that has not moved may be elected, and must take no writes. */
async function startNodes(ctx: StepContext, hosting: Hosting, found: readonly Found[]): Promise<void> {
  const { access, spec, signal } = ctx;
  const ids = found.map(({ id }) => id);
  const members = membersOf(spec).filter(({ machine_id }) => ids.includes(machine_id));
  for (const member of members) {
    await hosting.start(member.machine_id, signal);
    await (await access.platform.agent(member.machine_id)).setAdmitted(false);
    await certify(access, spec, member);
  }
  await configureAll(ctx, ids);
  if (await findPeerSeal(access.store)) {
    const withAddress = <T extends { id: string; address: string }>(one: T) => ({
      ...one,
      address: addressIn(spec, one.id) ?? one.address,
    });
    await changePeerSeal(ctx, (record) => ({ members: record.members.map(withAddress) }), ids);
  }
  for (const id of ids) await awaitUnsealed(ctx, id);
}

async function chooseSurvivor(ctx: StepContext, found: readonly Found[], lost: readonly string[]): Promise<LostQuorum> {
  const { observed, opState } = await readPlanContext(ctx);
  const ids = found.map(({ id }) => id);
  const indexOf = (id: string) => observed.nodes.find((node) => node.id === id)?.report?.appliedIndex ?? null;
  const voters = ids.filter((id) => opState.lastServers.some((server) => server.id === id && server.voter));
  const silent = voters.filter((id) => indexOf(id) === null);
  const [node] = voters.toSorted((a, b) => (indexOf(b) ?? 0) - (indexOf(a) ?? 0));
  if (node === undefined || silent.length > 0) {
    throw new QuorateError(
      'QRT-NO-SURVIVOR',
      `${list(silent.length > 0 ? silent : ids)} does not report how far its log goes`,
      `Check \`quorate logs ${ctx.spec.environment}\`, then run the same command again. No data was changed.`,
    );
  }
  const text = `${node} has the newest data, up to entry ${indexOf(node)}`;
  return { node, others: ids.filter((id) => id !== node), lost, text };
}

function stillLed(name: string, leader: string): QuorateError {
  return new QuorateError(
    'QRT-QUORUM-THERE',
    `${leader} is the leader: the quorum is not lost`,
    `${deployCommand(name)} replaces the node of a server that has moved. Nothing was changed.`,
  );
}

function notMoved(name: string): QuorateError {
  return new QuorateError(
    'QRT-NOT-MOVED',
    `the stack lists no server of ${name} with another address than its node has`,
    'Put the new addresses into the stack first. `--moved` is for hosts without `nodeAddresses`. Nothing was changed.',
  );
}
