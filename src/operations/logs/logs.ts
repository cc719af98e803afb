import { setTimeout as delay } from 'node:timers/promises';
import { readSpec } from '../../cluster/index.js';
import { assertOwnStore, type Environment, notDeployed } from '../../environment/index.js';
import type { PlatformClient } from '../../platforms/index.js';
import { machineId, QuorateError } from '../../schema/index.js';
import type { LogLine } from './lines.js';
import { type LogOptions, NodeLog, type Reading } from './node-log.js';

const AGENT_POLL_MS = 1_000;
/** Clouds limit the number of requests. */
const PLATFORM_POLL_MS = 5_000;
const SLOW_MS = 2_000;

/** Which logs to show, and where. */
export interface ShowLogsRequest extends LogOptions {
  /** A node id or a slot. @default all nodes */
  readonly node?: string | undefined;
  readonly onLine: (line: LogLine) => void;
  /** Gets progress, and the reason why logs are missing. */
  readonly onNotice: (text: string) => void;
}

/**
 * Shows the end of the logs, each node's as soon as they arrive.
 *
 * @returns whether there were logs of every node
 * @throws QuorateError `QRT-NOT-DEPLOYED`, `QRT-NO-MACHINE`, `QRT-FOREIGN-STORE`
 */
export async function showLogs(environment: Environment, request: ShowLogsRequest): Promise<boolean> {
  const { client, ids } = await selected(environment, request.node);
  const readings = await Promise.all(ids.map((id) => showOnce(new NodeLog(client, id, request), id, request)));
  return readings.every(({ from }) => from !== null);
}

/** Like {@link showLogs}, then shows new lines until the signal is aborted, also of nodes that are created meanwhile. */
export async function followLogs(
  environment: Environment,
  request: ShowLogsRequest & { readonly signal: AbortSignal },
) {
  const { signal, node } = request;
  const pause = (ms: number) => delay(ms, undefined, { signal }).catch(() => undefined);
  const { client, ids } = await selected(environment, node);
  let listed = ids;
  const tails = new Map<string, Promise<void>>();
  const follow = async (id: string) => {
    const log = new NodeLog(client, id, request);
    let last: Reading | undefined;
    while (!signal.aborted && (id === node || listed.includes(id))) {
      last = await showOnce(log, id, request, last);
      await pause(last.from === 'agent' ? AGENT_POLL_MS : PLATFORM_POLL_MS);
    }
    if (!signal.aborted) request.onNotice(`${id}: its machine was removed`);
    tails.delete(id);
  };
  while (!signal.aborted) {
    for (const id of listed) if (!tails.has(id)) tails.set(id, follow(id));
    await pause(PLATFORM_POLL_MS);
    if (!signal.aborted) listed = await matching(client, node).catch(() => listed);
  }
  await Promise.all(tails.values());
}

/** Reads once. A notice is repeated only when the situation has changed since the last read. */
async function showOnce(log: NodeLog, id: string, request: ShowLogsRequest, last?: Reading): Promise<Reading> {
  const slow = last ? undefined : setTimeout(() => request.onNotice(`${id}: waiting for its logs`), SLOW_MS);
  const reading = await log.read().finally(() => clearTimeout(slow));
  if (request.signal?.aborted) return reading;
  const { from, notice, lines } = reading;
  const hasChanged = last && (last.from !== from || (last.notice === null) !== (notice === null));
  if (hasChanged || (!last && notice !== null)) request.onNotice(`${id}: ${notice ?? 'its logs are available again'}`);
  for (const line of lines) request.onLine(line);
  return reading;
}

async function matching(client: PlatformClient, node: string | undefined): Promise<readonly string[]> {
  const machines = (await client.machines()).filter(({ id, slot }) => node === undefined || [id, slot].includes(node));
  return machines.map(({ id }) => id).sort();
}

async function selected(environment: Environment, node: string | undefined) {
  await assertOwnStore(environment);
  const client = await environment.platformClient();
  const ids = await matching(client, node);
  if (ids.length > 0) return { client, ids };
  // A server whose setup failed is not listed, but it has a console.
  if (node !== undefined && machineId.safeParse(node).success && (await client.logs?.(node, 1))?.length)
    return { client, ids: [node] };
  const all = await matching(client, undefined);
  if (all.length === 0 && (await readSpec(environment.store)) === undefined) throw notDeployed(environment);
  const { name } = environment;
  throw new QuorateError(
    'QRT-NO-MACHINE',
    all.length === 0 ? `${name} has no machines` : `${name} has no node or slot "${node}"`,
    all.length === 0
      ? `\`quorate status ${name}\` shows what to do.`
      : `Specify one of ${all.join(', ')}, or its slot.`,
  );
}
