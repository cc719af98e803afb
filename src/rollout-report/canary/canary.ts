import { setMaxListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { type CallOptions, type EngineClient, EngineError, EngineUnreachable } from '../../engine/index.js';
import { REFUSED_LOCATION } from '../../schema/index.js';
import type { Probe } from './probe.js';
import { Proofs } from './proofs.js';
import type { Sample } from './sample.js';

/** How a client library treats a request that failed. */
export interface RetryPolicy {
  readonly name: string;
  /** Requests after the first. */
  readonly retries: number;
  /** Bounds of the wait before the first retry, in milliseconds; the n-th retry waits n times as long. */
  readonly wait: readonly [least: number, most: number];
  /** Redirects followed for one request. */
  readonly redirects: number;
  /** Time for one request, in milliseconds. */
  readonly deadlineMs: number;
}

/**
 * Policies of stock clients, by their own defaults.
 *
 * - `go`: `github.com/hashicorp/vault/api` 1.16 to 1.22: two retries on any answer of 500 and above but 501, on 412,
 *   429 and on broken connections; linear back-off with jitter from 1 to 1.5 s; one redirect; 60 s.
 * - `hvac`: `hvac` 2.4: no retry; redirects as the HTTP library below it follows them; 30 s.
 * - `none`: no retry and no redirect, to see the cluster without any client's help; 5 s.
 */
export const POLICIES = {
  go: { name: 'go', retries: 2, wait: [1_000, 1_500], redirects: 1, deadlineMs: 60_000 },
  hvac: { name: 'hvac', retries: 0, wait: [0, 0], redirects: 30, deadlineMs: 30_000 },
  none: { name: 'none', retries: 0, wait: [0, 0], redirects: 0, deadlineMs: 5_000 },
} as const satisfies Readonly<Record<string, RetryPolicy>>;

export interface CanaryOptions<T> {
  /** Where clients reach the cluster, `https://host:port`. */
  readonly address: string;
  /** Makes a client with its own connections; the canary closes it. */
  readonly connect: (address: string) => EngineClient;
  readonly probe: Probe<T>;
  /** @default POLICIES.none */
  readonly policy?: RetryPolicy;
  /** A new connection for every write, or connections that are kept. @default 'fresh' */
  readonly connection?: 'fresh' | 'kept';
  /** Milliseconds from one write to the next; a write that hangs does not delay the next. @default 50 */
  readonly intervalMs?: number;
  /** Milliseconds until the next write, if more than the interval; asked at each write. It is no part of a gap. @default 0 */
  readonly spacingMs?: () => number;
  /** With this many writes waiting, the next starts only after 250 ms. @default 15 */
  readonly crowdedAt?: number;
  /** With this many writes waiting, no further one starts. @default 200 */
  readonly mostAtOnce?: number;
  /** Stops the canary at once and aborts requests that are in progress. @default nothing does */
  readonly signal?: AbortSignal;
}

/** Most writes that wait for an answer at the same time. More of them would not measure an outage any better. */
const MOST_AT_ONCE = 200;
/** With this many waiting, writes start less often: on a saturated connection they would starve the deploy and its lock. */
const CROWDED = 15;
const CROWDED_MS = 250;
/** The canary gives up the remaining proofs after this long without a new one. */
const PROOF_PATIENCE_MS = 5_000;

/**
 * A client that writes all the time. It measures for how long writes are not acknowledged, and whether acknowledged
 * writes are kept.
 *
 * @example
 * const canary = new Canary({ address, connect, probe: loginProbe('quorate', 'gate') });
 * canary.start();
 * await somethingRisky();
 * const gap = gapOf(await canary.stop());
 */
export class Canary<T> {
  readonly policy: RetryPolicy;
  readonly #signal: AbortSignal;
  readonly #kept: EngineClient;
  readonly #proofs: Proofs<T>;
  readonly #samples: Sample[] = [];
  readonly #underWay = new Set<Promise<void>>();
  #timer: NodeJS.Timeout | undefined;
  #next = 1;
  #startedAt = 0;
  /** Intervals until the next write. */
  #ticksLeft = 0;
  #intervalMs: number;
  #proving: Promise<void> | undefined;

  constructor(private readonly options: CanaryOptions<T>) {
    this.#intervalMs = options.intervalMs ?? 50;
    this.policy = options.policy ?? POLICIES.none;
    this.#signal = AbortSignal.any(options.signal ? [options.signal] : []);
    // Every request in progress listens to this signal. Without this line, Node.js warns about too many listeners.
    setMaxListeners(0, this.#signal);
    this.#kept = options.connect(options.address);
    const call = { deadlineMs: POLICIES.none.deadlineMs, signal: this.#signal };
    this.#proofs = new Proofs(options.probe, this.#kept, call);
  }

  start(): void {
    this.#timer = setInterval(() => this.#tick(), this.#intervalMs);
    this.#tick();
  }

  /** Changes the time from one write to the next, in milliseconds. @param isDue ends a longer pause. @default false */
  pace(intervalMs: number, isDue = false): void {
    if (intervalMs === this.#intervalMs && !isDue) return;
    this.#intervalMs = intervalMs;
    this.#ticksLeft = 0;
    clearInterval(this.#timer);
    this.start();
  }

  /** Starts no new write, waits for those in progress, proves the remaining writes, and returns all samples in order. */
  async stop(): Promise<readonly Sample[]> {
    clearInterval(this.#timer);
    await Promise.all(this.#underWay);
    await this.#proving;
    await this.#proofs.proveAll(PROOF_PATIENCE_MS);
    await this.#kept.close();
    const proven = this.#samples.map((one) => ({ ...one, proof: one.ok ? this.#proofs.of(one.number) : null }));
    return proven.sort((a, b) => a.number - b.number);
  }

  #tick(): void {
    if (this.#signal.aborted) clearInterval(this.#timer);
    if (this.#signal.aborted || this.#underWay.size >= (this.options.mostAtOnce ?? MOST_AT_ONCE)) return;
    if (--this.#ticksLeft > 0) return;
    if (this.#underWay.size >= (this.options.crowdedAt ?? CROWDED) && performance.now() - this.#startedAt < CROWDED_MS)
      return;
    this.#startedAt = performance.now();
    this.#ticksLeft = Math.max(1, Math.round((this.options.spacingMs?.() ?? 0) / this.#intervalMs));
    const number = this.#next++;
    const written = this.#write(number).finally(() => this.#underWay.delete(written));
    this.#underWay.add(written);
  }

  async #write(number: number): Promise<void> {
    const { address, connect, connection, probe } = this.options;
    const [at, pause] = [Date.now(), this.#ticksLeft * this.#intervalMs];
    const began = performance.now();
    const client = connection === 'kept' ? this.#kept : connect(address);
    const outcome = await attempt(client, {
      policy: this.policy,
      signal: this.#signal,
      connect,
      write: (engine, call) => probe.write(engine, number, call),
    });
    const ms = performance.now() - began;
    if (client !== this.#kept) await client.close();
    if (this.#signal.aborted) return;
    const { ok, tries } = outcome;
    this.#samples.push({ number, at, ms, ok, pause, tries, error: outcome.ok ? null : outcome.error, proof: null });
    if (!outcome.ok) return;
    this.#proofs.add(number, outcome.receipt);
    // Prove only after an acknowledged write: while there is no leader, a proof would fail like the writes.
    this.#proving ??= this.#proofs.proveDue().finally(() => {
      this.#proving = undefined;
    });
  }
}

/** How one write ended. */
type Outcome<T> =
  | { readonly ok: true; readonly receipt: T; readonly tries: number }
  | { readonly ok: false; readonly error: string; readonly tries: number };

interface Attempt<T> {
  readonly policy: RetryPolicy;
  readonly signal: AbortSignal;
  /** A new client of the engine at this address, `https://host:port`. */
  readonly connect: (address: string) => EngineClient;
  readonly write: (client: EngineClient, call: CallOptions) => Promise<T>;
}

/** Writes once, with the retries and redirects of the policy. Never throws: a failure is part of the measurement. */
async function attempt<T>(client: EngineClient, ctx: Attempt<T>): Promise<Outcome<T>> {
  const { policy, signal, write } = ctx;
  const call = { deadlineMs: policy.deadlineMs, signal };
  for (let tries = 1; ; tries++) {
    try {
      return { ok: true, receipt: await write(client, call), tries };
    } catch (error) {
      if (policy.redirects > 0 && error instanceof EngineError && error.status === 307 && !isRetried(error)) {
        return await follow(error.location, ctx, tries);
      }
      const last = tries > policy.retries || signal.aborted || !isRetried(error);
      if (last) return { ok: false, error: failureOf(error), tries };
    }
    await delay(backOff(policy, tries), undefined, { signal }).catch(() => undefined);
  }
}

async function follow<T>(location: string | null, ctx: Attempt<T>, sent: number): Promise<Outcome<T>> {
  const { policy, connect } = ctx;
  if (!location?.startsWith('http') || !URL.canParse(location)) return { ok: false, error: 'http-307', tries: sent };
  const leader = connect(new URL(location).origin);
  try {
    const outcome = await attempt(leader, { ...ctx, policy: { ...policy, redirects: policy.redirects - 1 } });
    return { ...outcome, tries: sent + outcome.tries };
  } finally {
    await leader.close();
  }
}

/** Short name of the error that a request failed with. */
export function failureOf(error: unknown): string {
  if (error instanceof EngineError) return `http-${error.status}`;
  return error instanceof EngineUnreachable ? error.kind : 'other';
}

/** Whether a client library with retries would retry: not after a permanent refusal, nor after a TLS error. */
function isRetried(error: unknown): boolean {
  if (error instanceof EngineUnreachable) return error.kind !== 'tls';
  if (!(error instanceof EngineError)) return false;
  // The Go client cannot parse this location, and retries as after any other failed request.
  if (error.location === REFUSED_LOCATION) return true;
  return error.status === 412 || error.status === 429 || (error.status >= 500 && error.status !== 501);
}

/** Wait before the n-th retry, in milliseconds. @param random from 0 to 1 */
export function backOff({ wait: [least, most] }: RetryPolicy, retry: number, random = Math.random()): number {
  return (least + random * (most - least)) * retry;
}
