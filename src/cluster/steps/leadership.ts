// Takes leadership from a node, and ends engines that hang with it (decision 056).
import { setTimeout as delay } from 'node:timers/promises';
import { type EngineClient, EngineError, EngineUnreachable, HANDOVER_MS, ResponsiveTime } from '../../engine/index.js';
import { waitUntil } from '../../lib/index.js';
import { nodeAt, reasonOf, slownessOf } from '../../schema/index.js';
import type { MachineView } from '../access.js';
import { quorumOf } from '../model/index.js';
import { activeAddress, addressOf, isLeaderless, type StepContext } from './context.js';
import { drainWithdrawn } from './drain.js';
import { whileHolding } from './hold-clients.js';
import { awaitOpenRequests } from './open-requests.js';

/** The engine itself cancels its open requests after 90 s. */
const WATCH_MS = 100_000;
/** An interrupted command watches for this long all the same: nothing else would end the outage. */
const INTERRUPTED_MS = 10_000;
/** A log that still grows may mean a slow disk. Background jobs write too, so it only multiplies the limit. */
const WHILE_WRITING = 4;
const STANDBY_MS = 1_000;
const STEP_DOWN_ATTEMPTS = 3;
/**
 * Time after a step-down in which the next leader usually sets itself up. A standby that is asked for the leader then
 * connects too early, and forwards nothing until it tries again, a second later.
 */
const SETUP_MS = { from: 200, to: 1_500 };
/** How long an engine that is too slow for its agent's health checks gets for one answer. */
const LAST_ANSWER_MS = 15_000;
/** What a new leader logs for each mount that it loads. Vault answers no health check meanwhile. */
const LOADING = /successfully (mounted|enabled)/;

/** A step-down that was requested. */
interface StepDown {
  /** By `performance.now()`. */
  readonly askedAt: number;
  /** Whether the engine did not let go, and was restarted. */
  readonly restarted: boolean;
}

/**
 * Makes this node step down if it still is the leader, so that a repeated step never moves leadership twice. Clients are
 * held meanwhile. If it is blocked then, its engine is killed and started again.
 *
 * @param redirectsTo a node on its server that takes its redirected clients
 * @returns null if it was not the leader
 * @throws QuorateError `QRT-LEADER-BUSY`, before anything is changed
 */
export async function stepDown(context: StepContext, id: string, redirectsTo?: string): Promise<StepDown | null> {
  const { platform, logins } = context.access;
  const machine = (await platform.machines()).find((candidate) => candidate.id === id);
  if (!machine) return null;
  const client = await logins.connect('operator', machine.address);
  if ((await client.health()).code !== 200) return null;
  await drainWithdrawn(context);
  await awaitOpenRequests(context, id, await logins.as('operator', machine.address));
  if (redirectsTo !== undefined) await platform.takeRedirects?.(redirectsTo, machine.address);
  return await whileHolding(context, { leader: id, prepare: (unheld) => prepareStepDown(unheld, machine) });
}

async function prepareStepDown(
  context: StepContext,
  { id, address }: MachineView,
): Promise<() => Promise<StepDown | null>> {
  const { platform, logins } = context.access;
  const engine = await logins.as('operator', address);
  const voters = (await engine.raft.configuration()).filter(({ voter }) => voter);
  const others = voters.filter(({ node_id }) => node_id !== id).map((voter) => nodeAt(voter.address));
  return async () => {
    const askedAt = performance.now();
    if (!(await stepDownIfActive(engine))) return null;
    const client = await logins.connect('operator', address);
    if (!(await isBlocked(context, client, others, quorumOf(voters.length)))) return { askedAt, restarted: false };
    context.progress(`${id} is blocked and has not given up leadership: restarting its engine`);
    // The cluster needs only the end of the engine. The next observation shows whether it is back.
    const agent = await platform.agent(id);
    await agent.restart({ kill: true }).catch((error: unknown) => context.progress(reasonOf(error)));
    return { askedAt, restarted: true };
  };
}

/** Asks this engine, and no other, to step down. False if it is not the active node. A lost reply counts as delivered. */
export async function stepDownIfActive(engine: EngineClient): Promise<boolean> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      await engine.stepDown({ onlySelf: true });
      return true;
    } catch (error) {
      if (error instanceof EngineUnreachable && error.maybeDelivered) return true;
      if (!(error instanceof EngineError)) throw error;
      if ((await engine.health()).code !== 200) return false;
      // It refused during an election, and has won that since.
      if (!isLeaderless(error) || attempt === STEP_DOWN_ATTEMPTS) throw error;
    }
  }
}

/** Waits until a node is active, or its setup should have ended. Unlike an observation, this asks nobody for the leader. */
export async function awaitSetup(context: StepContext): Promise<void> {
  const within = { deadlineMs: SETUP_MS.to, intervalMs: 200, signal: context.signal };
  // The election has only just begun, and needs the processors.
  await delay(within.intervalMs);
  await waitUntil(() => activeAddress(context).catch(() => undefined), within);
}

/** Watches a leader that was asked to step down. True if it is blocked, and the others can elect one without it. */
async function isBlocked(context: StepContext, engine: EngineClient, others: readonly string[], quorum: number) {
  const limitMs = HANDOVER_MS * slownessOf(context.spec.settings);
  const time = new ResponsiveTime(engine);
  const began = performance.now();
  const watching = new AbortController();
  // `sys/leader` needs the lock that a step-down holds until it is over.
  const ask = () =>
    engine.leader({ deadlineMs: WATCH_MS, signal: watching.signal }).then(
      ({ is_self }) => (is_self ? 'leads' : 'over'),
      () => 'over',
    );
  let answer = ask();
  let progress = { index: 0, ms: 0 };
  try {
    while (performance.now() - began < (context.signal.aborted ? INTERRUPTED_MS : WATCH_MS)) {
      const since = performance.now() - began;
      const polled = time.during(askStandbys(context, since > SETUP_MS.from && since < SETUP_MS.to ? [] : others));
      const state = await Promise.race([answer, polled]);
      if (state === 'over' || (state === 'leads' && time.ms >= limitMs)) return false;
      const standbys = await polled;
      if (standbys.some(({ is_self }) => is_self)) return false;
      const index = Math.max(progress.index, ...standbys.map(({ raft_committed_index: one = 0 }) => one));
      if (state === 'leads') answer = ask();
      if (state === 'leads' || index > progress.index) progress = { index, ms: time.ms };
      const isLate = time.ms - progress.ms >= limitMs || time.ms >= WHILE_WRITING * limitMs;
      if (isLate && standbys.length >= quorum) return true;
    }
    return false;
  } finally {
    watching.abort();
  }
}

/** The answers of those nodes that run unsealed. */
async function askStandbys({ access, spec }: StepContext, addresses: readonly string[]) {
  const deadlineMs = STANDBY_MS * slownessOf(spec.settings);
  const answers = await Promise.allSettled(
    addresses.map(async (address) => (await access.logins.connect('operator', address)).leader({ deadlineMs })),
  );
  return answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
}

/** Restarts a leader that answers none of its agent's health checks, unless it turns out to be merely slow. */
export async function restartIfHung(context: StepContext, id: string): Promise<void> {
  const { access, spec, signal, progress } = context;
  const agent = await access.platform.agent(id);
  const engine = await access.logins.connect('operator', await addressOf(context, id));
  const cursor = (await agent.logs({ lines: 1 }, signal)).engine?.cursor;
  const deadlineMs = LAST_ANSWER_MS * slownessOf(spec.settings);
  // Not `sys/health`, which OpenBao answers even while it is blocked.
  const answers = await engine.leader({ deadlineMs, signal }).then(
    () => true,
    (error: unknown) => error instanceof EngineError,
  );
  signal.throwIfAborted();
  const logged = cursor === undefined ? null : await agent.logs({ lines: 1_000, engine: cursor }, signal);
  if (!answers && !logged?.engine?.lines.some((line) => LOADING.test(line))) return await agent.restart({ kill: true });
  progress(`${id} is slow, not hung, and is not restarted; if that lasts, raise \`performanceMultiplier\``);
}
