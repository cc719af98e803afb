import type { ClusterSpec } from '../../cluster/index.js';
import { bundle, operatorIdentityFor } from '../../custody/index.js';
import { type Environment, entryOf } from '../../environment/index.js';
import { shared } from '../../lib/index.js';
import { Canary, type CanaryRecord, clientsWith, loginProbe, POLICIES } from '../../rollout-report/index.js';
import { CERTIFICATE_MOUNT, hasPortBlock, reasonOf, type Step } from '../../schema/index.js';
import { Throttle } from './throttle.js';

/** A login is two writes and a mutual TLS handshake: twenty a second used a third of a small machine. */
const CALM_MS = 200;
/** Interval while leadership moves, to measure the gap to a tenth of a second. */
const CLOSE_MS = 50;
/** A kept connection only has to be in use: it is idle after a second. */
const KEPT_MS = 500;

/** A request that was held for the longest time is answered within three times the usual limits of five seconds. */
const HELD_SLOWNESS = 3;

interface MeasurementOptions {
  /** A new connection for every write, or connections that are kept. @default 'fresh' */
  readonly connection?: CanaryRecord['connection'];
  /** Whether requests wait for the end of a hold, instead of failing after five seconds. @default false */
  readonly outlastsHold?: boolean;
}

/** Writes to the cluster during a deploy and measures them. Problems of the measurement are only told in its record. */
export class WriteMeasurement {
  #canary: Promise<Canary<unknown> | null> | undefined;
  readonly #throttle = new Throttle();
  #problem: string | null = null;
  #isMoving = false;
  /** Servers hold their clients, so a request shows the gap by its own duration, and more requests would lengthen it. */
  #isHeld = false;

  constructor(
    private readonly environment: Environment,
    private readonly spec: ClusterSpec,
    private readonly signal: AbortSignal,
    private readonly options: MeasurementOptions = {},
  ) {}

  /** The measurement for this cluster; null when the stack turns it off, or clients have no endpoint that outlasts a node. */
  static of(
    environment: Environment,
    spec: ClusterSpec,
    signal: AbortSignal,
    options?: MeasurementOptions,
  ): WriteMeasurement | null {
    const { balancer_address, settings, members } = spec;
    const hasEndpoint =
      balancer_address !== null || Object.values(members).some(({ address }) => hasPortBlock(address));
    if (!hasEndpoint || !settings.measure) return null;
    return new WriteMeasurement(environment, spec, signal, options);
  }

  /** Resolves when the first write is on its way. Never rejects. */
  async start(): Promise<void> {
    this.#canary = this.#begin().catch((error: unknown) => {
      this.#problem = `The measurement could not begin: ${reasonOf(error)}.`;
      return null;
    });
    await this.#canary;
  }

  /** Adapts to the step that begins: measures more often while leadership moves. */
  follow(step: Step): void {
    this.#isMoving = step.type === 'step-down';
    const isDue = this.#throttle.follow(step);
    void this.#canary?.then((canary) => canary?.pace(this.#intervalMs, isDue));
  }

  async stop(): Promise<CanaryRecord> {
    const canary = await this.#canary;
    const samples = await canary?.stop().catch((error: unknown) => {
      this.#problem = `The measurement broke off: ${reasonOf(error)}.`;
    });
    return {
      policy: canary?.policy.name ?? 'none',
      connection: this.options.connection ?? 'fresh',
      samples: samples ?? [],
      problem: this.#problem,
    };
  }

  get #intervalMs(): number {
    if (this.options.connection === 'kept') return KEPT_MS;
    return this.#isMoving && !this.#isHeld ? CLOSE_MS : CALM_MS;
  }

  async #begin(): Promise<Canary<unknown>> {
    const { working, signer } = this.environment;
    const { certificate: cert, key } = await operatorIdentityFor('operator', working, signer);
    const ca = bundle((await signer.authorities()).server);
    const {
      host,
      port,
      servername,
      pinned = '',
      by,
    } = await shared(`entry of ${this.environment.store.location}`, () => entryOf(this.environment, this.spec));
    if (by === 'node') throw new Error('the load balancer cannot be reached from here');
    this.#isHeld = by === 'server';
    const dial = by === 'server' ? (await this.environment.platformClient()).dialEngine : null;
    const probe = loginProbe(CERTIFICATE_MOUNT, 'gate');
    const { connection = 'fresh', outlastsHold } = this.options;
    // A kept connection costs little, and must not become idle because of slow requests.
    const write: typeof probe.write =
      connection === 'kept' ? probe.write : (...args) => this.#throttle.time(() => probe.write(...args));
    const slowness = outlastsHold ? HELD_SLOWNESS : 1;
    const canary = new Canary({
      address: `https://${host}:${port}`,
      connect: clientsWith({ ca: `${ca}${pinned}`, cert, key, ...(servername && { servername }) }, dial, slowness),
      policy: { ...POLICIES.none, deadlineMs: POLICIES.none.deadlineMs * slowness },
      connection,
      probe: { ...probe, write },
      spacingMs: () => (this.#isMoving ? 0 : this.#throttle.pause(0)),
      intervalMs: this.#intervalMs,
      // Logins that pile up at the next leader would lengthen the gap for everybody.
      crowdedAt: 1,
      // A second request would open a second connection.
      ...(connection === 'kept' && { mostAtOnce: 1 }),
      signal: this.signal,
    });
    canary.start();
    return canary as Canary<unknown>;
  }
}
