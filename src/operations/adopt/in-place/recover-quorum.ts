// Recovers the quorum of a cluster of old processes and nodes, after a server has died with two of its voters.
import { Readable } from 'node:stream';
import type { JobContext, JoiningRecord } from '../../../cluster/index.js';
import { quotedWord, waitUntil } from '../../../lib/index.js';
import { hostPortOf, QuorateError, servicesLayout } from '../../../schema/index.js';
import type { JobStep } from '../../job/job.js';
import { remember } from '../join.js';
import { type RunContext, takeOut } from '../members.js';
import type { MixedCluster } from '../mixed-cluster.js';
import { type NodeServer, onServer, raftAddressOf } from './old-server.js';

const PLACEHOLDER = 'quorate-placeholder-';
const START_MS = 90_000;
/** For a sealed member to load its data. */
const UNSEAL_MS = 10_000;

/** An old process or a node on a server that answers. */
interface Member {
  readonly id: string;
  readonly address: string;
  readonly server: NodeServer;
  /** The directory of its Raft log. */
  readonly raftDir: string;
  /** Undefined while it does not answer, or has no cluster. */
  isSealed(): Promise<boolean | undefined>;
  restart(): Promise<void>;
  unseal(key: string): Promise<unknown>;
}

export const isPlaceholder = (id: string) => id.startsWith(PLACEHOLDER);

export function tooFewLeft(): QuorateError {
  return new QuorateError(
    'QRT-ADOPT',
    'the remaining servers are no majority, or have no copy of the data',
    'Start the lost servers again, or restore a snapshot on new ones (docs/guides/adopt.md). Nothing was changed.',
  );
}

async function membersOn({ access, spec }: JobContext, { answering, oldServers }: MixedCluster): Promise<Member[]> {
  const old = oldServers.map(
    (server): Member => ({
      id: server.record.nodeId,
      address: raftAddressOf(server.record),
      server,
      raftDir: `${server.record.raftPath}/raft`,
      isSealed: async () => (await server.engine.sealStatus()).sealed,
      restart: () => server.restart(),
      unseal: (key) => server.engine.unseal({ key }),
    }),
  );
  const nodes = answering.map(async (server): Promise<Member> => {
    const { id, address } = server.node;
    const agent = await access.platform.agent(id);
    return {
      id,
      address: hostPortOf(address, 'cluster'),
      server,
      raftDir: `${servicesLayout(`${spec.environment}-${id}`).home}/data/raft`,
      isSealed: async () => {
        const { listener, engine } = await agent.status();
        return listener === 'public' ? (engine.sealed ?? undefined) : undefined;
      },
      restart: () => agent.restart({ kill: true }),
      unseal: (key) => agent.unseal({ key }),
    };
  });
  return [...old, ...(await Promise.all(nodes))];
}

/**
 * The content of `peers.json`. Without a leader nobody can tell which survivor has the longest log, so placeholders raise
 * the quorum to all of them: only one with every committed entry gets all their votes.
 */
export function recoveryPeers(survivors: readonly Pick<Member, 'id' | 'address'>[], lostIp: string) {
  const placeholders = survivors
    .slice(2)
    .map((_, index) => ({ id: `${PLACEHOLDER}${index + 1}`, address: `${lostIp}:${index + 1}` }));
  return [...survivors, ...placeholders].map(({ id, address }) => ({ id, address, non_voter: false }));
}

/**
 * The step that makes the members which still run the only ones. Can be repeated.
 *
 * @param ask returns a threshold of shares; only called for Shamir
 * @throws QuorateError `QRT-ADOPT` when none runs
 */
export async function recovering(
  context: JobContext,
  cluster: MixedCluster,
  joining: JoiningRecord,
  ask: (threshold: number) => Promise<readonly string[]>,
): Promise<JobStep> {
  // An interrupted recovery has left its members sealed, or restarting.
  const isChosen = ({ id }: Member) => joining.survivors?.includes(id) === true;
  const running = await those(
    await membersOn(context, cluster),
    async (one) => isChosen(one) || (await sealedState(one)) !== undefined,
  );
  return {
    step: { type: 'recover-quorum', nodes: running.map(({ id }) => id) },
    reason: 'the cluster has lost its quorum; it continues with every write that one of them has',
    run: async (ctx) => {
      const shares = ctx.spec.seal.type === 'shamir' ? await ask(await thresholdOf(ctx, cluster)) : [];
      const survivors = await those(running, async (one) => isChosen(one) || (await opens(ctx, one, shares)));
      const peers = recoveryPeers(survivors, cluster.lost[0]?.ip ?? '');
      await remember(ctx, { ...joining, survivors: survivors.map(({ id }) => id) });
      await Promise.all(survivors.map((member) => writePeers(member, peers)));
      await Promise.all(survivors.map((member) => member.restart()));
      await Promise.all(survivors.map((member) => unseal(ctx, member, shares)));
      for (const { id } of peers.filter((peer) => isPlaceholder(peer.id))) await takeOut(ctx, { cluster, joining }, id);
      await cluster.observe(ctx, joining);
    },
  };
}

const sealedState = (member: Member) => member.isSealed().catch(() => undefined);

/** @throws QuorateError `QRT-ADOPT` for none */
async function those(members: readonly Member[], holds: (member: Member) => Promise<boolean>): Promise<Member[]> {
  const answers = await Promise.all(members.map(holds));
  if (!answers.includes(true)) throw tooFewLeft();
  return members.filter((_, index) => answers[index]);
}

/** A sealed member may have writes that no other one has. One that was still joining stays sealed without a leader. */
async function opens({ signal }: RunContext, member: Member, shares: readonly string[]): Promise<boolean> {
  if (await sealedState(member)) for (const key of shares) await member.unseal(key).catch(() => undefined);
  const isOpen = async () => (await sealedState(member)) === false || undefined;
  return (await waitUntil(isOpen, { deadlineMs: UNSEAL_MS, intervalMs: 300, signal })) === true;
}

/** Any process that has the cluster's data reports it, also while it is sealed. */
async function thresholdOf({ access }: JobContext, { answering, oldServers }: MixedCluster): Promise<number> {
  const nodes = await Promise.all(answering.map(({ node }) => access.logins.connect('operator', node.address)));
  const engines = [...oldServers.map(({ engine }) => engine), ...nodes];
  const statuses = await Promise.all(engines.map((engine) => engine.sealStatus().catch(() => undefined)));
  return Math.max(1, ...statuses.map((status) => status?.t ?? 0));
}

/** As the owner of the directory, who could have put a link there. */
export async function writePeers({ id, server, raftDir }: Pick<Member, 'id' | 'server' | 'raftDir'>, peers: unknown) {
  const script = `cd ${quotedWord(raftDir)}
setpriv --reuid "$(stat -c %u .)" --regid "$(stat -c %g .)" --clear-groups sh -c 'cat > peers.json'`;
  const input = Readable.from([JSON.stringify(peers)]);
  await onServer(server, (shell) => shell.run(`write the peers of ${id}`, script, input));
}

async function unseal({ signal }: RunContext, member: Member, shares: readonly string[]): Promise<void> {
  const until = async (isReached: (sealed: boolean | undefined) => boolean, what: string) => {
    const poll = async () => isReached(await sealedState(member)) || undefined;
    if (await waitUntil(poll, { deadlineMs: START_MS, intervalMs: 300, signal })) return;
    throw new QuorateError(
      'QRT-NOT-REACHED',
      `${member.id} on ${member.server.host.address} did not ${what} within ${START_MS / 1000} s`,
      'Check its log and the shares, then run the same command again.',
    );
  };
  await until((sealed) => sealed !== undefined, 'start');
  for (const key of shares) await member.unseal(key);
  await until((sealed) => sealed === false, 'unseal');
}
