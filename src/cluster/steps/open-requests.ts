// A leader that steps down serves nobody until its open requests have ended, for up to 90 s (decision 056).
import { type EngineClient, EngineError, EngineUnreachable, type OpenRequest } from '../../engine/index.js';
import { MONOTONIC as time } from '../../lib/index.js';
import { QuorateError, slownessOf, visible } from '../../schema/index.js';
import type { StepContext } from './context.js';
import { SNAPSHOT_MS } from './snapshot.js';

type Context = Pick<StepContext, 'spec' | 'signal' | 'progress'>;

/** Most requests have ended after this pause. */
const FIRST_PAUSE_MS = 100;
const PAUSE_MS = 500;
const ANSWER_MS = 30_000;
/** A plugin that hangs at its start also blocks the lists of mounts. */
const LISTING = { deadlineMs: 2_000 };
/** Has the engine store an answer for a second, and involves no mount of the user's. */
const WRITE = { method: 'GET', path: 'auth/token/lookup-self', wrapFor: '1s' } as const;

/** Time is counted in rounds of one pause and one write, so that a slow leader gets as much longer as it is slower. */
const ROUNDS = { longRunning: 3, stuck: 10, wait: 20 };

/** This check's own listings, and subscriptions to events, for which the engine does not wait. */
const HARMLESS = /(^|\/)sys\/(in-flight-req$|mounts$|auth$|events\/subscribe)/;
/** Only logins reach another service without a token. */
const LOGIN = /(^|\/)auth\//;
const SNAPSHOT = 'sys/storage/raft/snapshot';

/**
 * Waits until the leader has no long-running request. Does nothing if the role may not list requests, as under the
 * policies that an old snapshot brings back.
 *
 * @throws QuorateError `QRT-LEADER-BUSY` with the mounts of requests that do not end, or if no request is answered
 */
export async function awaitOpenRequests(context: Context, leader: string, engine: EngineClient): Promise<void> {
  const { spec, signal, progress } = context;
  const slowness = slownessOf(spec.settings);
  const limits = { signal, deadlineMs: ANSWER_MS * slowness };
  const began = time.now();
  const firstRound = new Map<string, number>();
  for (let round = 0; ; round += 1) {
    const open = (await engine.system.openRequests(limits).catch(ifUnlisted(context, leader))).filter(
      ({ path, isAuthenticated }) => !HARMLESS.test(path) && (isAuthenticated || LOGIN.test(path)),
    );
    for (const { id } of open) if (!firstRound.has(id)) firstRound.set(id, round);
    const openFor = (rounds: number) => open.filter(({ id }) => round - (firstRound.get(id) ?? round) >= rounds);
    const isOver = round >= ROUNDS.wait;
    const awaited = openFor(isOver ? ROUNDS.stuck : Math.min(round, ROUNDS.longRunning));
    if (awaited.length === 0) return;
    const isSnapshot = awaited.every(({ path }) => path === SNAPSHOT) && time.now() - began < SNAPSHOT_MS;
    if (isOver && !isSnapshot) throw busy(leader, await describe(engine, awaited));
    if (round === ROUNDS.longRunning) progress(`waiting for ${leader} to finish ${await describe(engine, awaited)}`);
    await time.sleep(round === 0 ? FIRST_PAUSE_MS : PAUSE_MS * slowness, signal);
    if (round > 0 && !isOver) await engine.answer(WRITE, limits).catch(() => undefined);
  }
}

function ifUnlisted({ spec }: Context, leader: string): (error: unknown) => readonly OpenRequest[] {
  return (error) => {
    if (error instanceof EngineError) return [];
    if (!(error instanceof EngineUnreachable)) throw error;
    if (error.kind !== 'timeout' || !error.maybeDelivered) return [];
    throw new QuorateError(
      'QRT-LEADER-BUSY',
      `leadership was not moved: ${leader} answers no audited request, as when an audit device blocks`,
      `Check \`quorate logs ${spec.environment} ${leader}\` and the receivers of its audit devices. Then run this again.`,
      { cause: error },
    );
  };
}

/** Names mounts and clients. The rest of a path may be confidential. */
async function describe(engine: EngineClient, requests: readonly OpenRequest[]): Promise<string> {
  const [secrets, auth] = await Promise.all([
    engine.mounts.list(LISTING).then(Object.keys, () => []),
    engine.auth.list(LISTING).then(Object.keys, () => []),
  ]);
  const mounts = [...secrets, ...auth.map((path) => `auth/${path}`)].filter((path) => path !== 'sys/');
  // Two segments name an endpoint of `sys/`, or a mount that is not listed.
  const names = requests.map(({ path }) => mounts.find((one) => path.startsWith(one)) ?? path.split('/', 2).join('/'));
  const count = requests.length === 1 ? 'a request' : `${requests.length} requests`;
  return visible(`${count} to ${firstOf(names)} from ${firstOf(requests.map(({ client }) => client))}`);
}

function firstOf(names: readonly string[]): string {
  const unique = [...new Set(names)].toSorted();
  return `${unique.slice(0, 5).join(', ')}${unique.length > 5 ? ' and others' : ''}`;
}

function busy(leader: string, requests: string): QuorateError {
  return new QuorateError(
    'QRT-LEADER-BUSY',
    `leadership was not moved: ${leader} has not finished ${requests}, and the cluster would serve nobody meanwhile`,
    'Repair the database, plugin or other service behind that mount, or stop the clients that wait for it. Then run this again.',
  );
}
