// Reclaims disk space: the engine's data file keeps its size when data is deleted, and a new node copies only live data.

import { leaderOf, membersOf } from '../../cluster/index.js';
import { type Environment, notDeployed, observeCluster, withCluster } from '../../environment/index.js';
import { type CommandIO, waitUntil } from '../../lib/index.js';
import { deployCommand, QuorateError, type StatusReport, sizeIn } from '../../schema/index.js';
import { planIn } from '../../terraform/stack-plan.js';
import { busyWith } from '../heal/busy.js';
import { machineAddress } from '../heal/only-replaces.js';
import { type LastStack, lastStack, replaceMachines, unfit } from '../heal/replace.js';
import { readStatus } from '../status/status.js';
import { type DataFile, freeBytes, gainOf, inOrder, isSmaller, isWorthIt, type Storage, wholeLog } from './gain.js';

/** The engine counts its free pages every 30 s, for the first time 30 s after its start. */
const COUNTED_MS = 35_000;

/** After a replacement the load balancer and the last vote may take a moment. */
const SETTLING_MS = 60_000;
const INTERVAL_MS = 1_000;

/** The nodes that a compaction would replace, in order. */
export interface CompactionPlan {
  readonly steps: readonly { readonly step: string; readonly reason: string }[];
  /** Explains an empty plan. */
  readonly whyNothing: string;
  run(io: Pick<CommandIO, 'cwd' | 'note'>): Promise<CompactionReport>;
}

/** Changes nothing. @param all also replace nodes that would free little or nothing */
export async function planCompaction(environment: Environment, all: boolean): Promise<CompactionPlan> {
  const before = { ...(await filesOf(environment)), free: await readFree(environment) };
  const chosen = inOrder(before).filter((file) => all || isWorthIt(file, before));
  return {
    steps: chosen.map((file) => ({ step: `replace ${file.node}`, reason: reasonFor(file, before) })),
    whyNothing: whyNothing(before),
    run: async (io) => {
      if (chosen.length > 0) await replaceAll(io, environment, chosen, all);
      return reportOf(environment.name, before, chosen.length > 0 ? await filesOf(environment) : before);
    },
  };
}

function whyNothing({ isLogWhole }: Storage): string {
  const reason = isLogWhole
    ? "the log still begins with the cluster's first entry, so that a new node's file would grow as large as the others"
    : 'less than a tenth of each data file is free, or less than 32 MiB';
  return `nothing to reclaim: ${reason}; --all replaces the nodes anyway`;
}

/** Replaces these nodes, one at a time. Without `all` it stops when a new node has gained nothing. */
async function replaceAll(
  io: Pick<CommandIO, 'cwd' | 'note'>,
  environment: Environment,
  files: readonly DataFile[],
  all: boolean,
): Promise<void> {
  const last = await lastStack(io, environment);
  const addresses = await addressesOf(last, files);
  while (addresses.size > 0) {
    await assertFree(environment);
    await assertHealthy(environment);
    // Leadership may have moved since the last one.
    const next = inOrder(await filesOf(environment)).find(({ slot }) => addresses.has(slot));
    if (next === undefined) throw changed(environment.name, 'slots were removed in the meantime');
    const { node, slot } = next;
    io.note(`${environment.name}: replacing ${node}, ${addresses.size} of ${files.length} to go`);
    const ended = await replaceMachines(io, last, [slot], [addresses.get(slot) ?? '']);
    if (ended !== 'done') throw notReplaced(environment.name, node);
    addresses.delete(slot);
    const now = (await filesOf(environment)).files.find((file) => file.slot === slot);
    if (!all && now !== undefined && !isSmaller(now, next)) throw repeated(now, next);
  }
}

/** Terraform's address of each node's machine, by slot, if the last deploy is still what runs. */
async function addressesOf({ stack }: LastStack, files: readonly DataFile[]): Promise<Map<string, string>> {
  const plan = await planIn(stack);
  try {
    const reason = unfit(plan, []);
    if (reason !== null) throw changed(stack.name, reason);
    return new Map(
      files.map(({ slot, node }) => {
        const address = machineAddress(plan.json, node);
        if (address === undefined) throw changed(stack.name, `Terraform knows no machine of ${node}`);
        return [slot, address];
      }),
    );
  } finally {
    plan.dispose();
  }
}

/** The data files of all nodes, and who is the leader. */
type Files = Omit<Storage, 'free'>;

async function assertFree(environment: Environment): Promise<void> {
  const busy = await busyWith(environment);
  if (busy === null) return;
  const fix = 'Wait until it ends, or `quorate resume` it, then run the command again.';
  throw new QuorateError('QRT-LOCKED', `${environment.name}: ${busy}`, fix);
}

/** Waits until every node votes and one of them may fail. @throws QuorateError `QRT-TOLERANCE` */
async function assertHealthy(environment: Environment): Promise<void> {
  let observed: StatusReport | undefined;
  const isWhole = async () => {
    observed = await readStatus(environment);
    if (observed === undefined) throw notDeployed(environment);
    const { nodes, voters, quorum, failure_tolerance: tolerance } = observed;
    return (tolerance > 0 && tolerance === voters - quorum && nodes.length === voters) || undefined;
  };
  if (await waitUntil(isWhole, { deadlineMs: SETTLING_MS, intervalMs: INTERVAL_MS })) return;
  const { voters = 0, failure_tolerance: tolerance = 0 } = observed ?? {};
  throw new QuorateError(
    'QRT-TOLERANCE',
    `a node of ${environment.name} is replaced only while all nodes vote and one of them may fail; ${voters} vote, and ${tolerance} may fail`,
    `\`quorate status ${environment.name}\` shows what is missing; \`${deployCommand(environment.name)}\` repairs it. A cluster of one node cannot be compacted.`,
  );
}

function changed(name: string, reason: string): QuorateError {
  return new QuorateError(
    'QRT-COMPACT-CHANGED',
    `the last deploy of ${name} cannot be repeated: ${reason}`,
    `Deploy from the project (\`${deployCommand(name)}\`), then run the command again.`,
  );
}

function repeated(now: DataFile, before: DataFile): QuorateError {
  return new QuorateError(
    'QRT-COMPACT-LOG',
    `${now.node} has ${size(now.bytes)}, and ${before.node} had ${size(before.bytes)}: it replayed the leader's log, which still begins with the cluster's first entry`,
    'The engine shortens its log every two minutes: run the command again in five. The remaining nodes are unchanged.',
  );
}

function notReplaced(name: string, node: string): QuorateError {
  return new QuorateError(
    'QRT-COMPACT-FAILED',
    `${node} was not replaced, for the reason above; the nodes after it were left as they are`,
    `Deploy (\`${deployCommand(name)}\`), then run the command again: it continues with the nodes that are left.`,
  );
}

function reasonFor(file: DataFile, storage: Storage): string {
  const gain = gainOf(file, storage);
  return gain === null ? 'the free space in its file is unknown' : `${size(gain)} of ${size(file.bytes)} are free`;
}

/** What `quorate compact --json` prints: fields are added, never renamed. */
export interface CompactionReport {
  readonly environment: string;
  readonly result: 'compacted' | 'nothing';
  /** Sizes in bytes; null where an agent does not tell. */
  readonly nodes: readonly {
    readonly slot: string;
    readonly node_before: string;
    readonly node: string;
    readonly bytes_before: number | null;
    readonly bytes: number | null;
  }[];
}

function reportOf(environment: string, before: Files, after: Files): CompactionReport {
  const nodes = before.files.map(({ slot, node, bytes }) => {
    const now = after.files.find((file) => file.slot === slot);
    return { slot, node_before: node, node: now?.node ?? node, bytes_before: bytes, bytes: now?.bytes ?? null };
  });
  const isDone = nodes.some((one) => one.node !== one.node_before);
  return { environment, result: isDone ? 'compacted' : 'nothing', nodes };
}

export function size(bytes: number | null): string {
  return bytes === null ? 'unknown' : sizeIn(bytes, 'MiB', Math.round);
}

/** How large the data files of all nodes are, who is the leader, and what its log is like. */
async function filesOf(environment: Environment): Promise<Files> {
  const observed = await observeCluster(environment);
  if (!observed) throw notDeployed(environment);
  const files = membersOf(observed.spec).map(({ machine_id: node, slot }) => {
    const status = observed.observation.nodes.find(({ machine }) => machine.id === node)?.status;
    return { node, slot, bytes: status?.data_bytes ?? null };
  });
  const leader = leaderOf(observed.observation);
  const entries = leader?.status?.engine.applied_index ?? null;
  return {
    files,
    leader: leader?.machine.id ?? null,
    isLogWhole: entries !== null && entries <= wholeLog(observed.spec.engine),
  };
}

/** Bytes in the leader's data file that hold nothing any more; null when its engine does not tell in half a minute. */
async function readFree(environment: Environment): Promise<number | null> {
  const observed = await observeCluster(environment);
  const leader = observed && leaderOf(observed.observation);
  if (!leader) return null;
  return await withCluster(environment, observed.spec, async ({ logins }) => {
    const observe = async () => {
      const engine = await logins.as('observer', leader.machine.address);
      return freeBytes(await engine.metrics()) ?? undefined;
    };
    return (await waitUntil(observe, { deadlineMs: COUNTED_MS, intervalMs: INTERVAL_MS })) ?? null;
  }).catch(() => null);
}
