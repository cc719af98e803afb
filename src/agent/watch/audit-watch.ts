import { type Stats, statSync } from 'node:fs';
import { join } from 'node:path';
import { AUDIT_DEVICE } from '../../engine/audit-device.js';
import type { Leader } from '../../engine/client/leader.js';
import { auditFile, obstacleAt } from '../audit/obstacle.js';
import { presentable } from '../background/logged-failures.js';
import { logEntries, tailOf } from '../engine/log-file.js';
import type { Sickness } from '../guard/guarded-node.js';
import { type Node, slownessAt } from '../node.js';
import { noteFault } from './faults.js';
import { observerOf } from './observer.js';

/** Needs no token, changes nothing, and adds about 1 KB to the audit log. */
const PROBE = { method: 'GET', path: 'sys/internal/ui/mounts' } as const;
const PROBE_MS = 10_000;
/** While no request is recorded, nobody knows whether none is made, or all fail. */
const SILENT_PROBE_MS = 4_000;
/** The default `write_timeout` of a socket device. */
const ANSWER_MS = 2_000;
/** The first failure may be a log that somebody has rotated, which the engine then opens again. */
const FAILED_PROBES = 2;
/** Silence without a known cause is reported after this time: a restore also keeps requests waiting. */
const UNEXPLAINED_MS = 30_000;

/** A standby cannot test a device, so it stays out of the load balancer this long after it was the leader. */
const SUSPECT_MS = 60_000;

const ERROR_BYTES = 64 * 1024;
const AUDIT_ERROR = /\[ERROR\].*\baudit\b/;
const DEVICE_ERROR = /^\S+ \[ERROR\] +audit: /;
const DEVICE_FAILS = "an audit device fails or blocks, and the engine's log names it";
const FAILS = 'it answers every audited request with status 500';

/** `refused`, for example by a rate limit, says nothing about the audit log. */
type Probed = 'recorded' | 'refused' | 'unrecorded' | 'failed' | 'unanswered';

/**
 * Watches whether a request is answered and recorded. Health checks are not audited, so a leader that cannot write its
 * audit log looks healthy while it fails every request.
 */
export class AuditWatch {
  /** Set while this node, as the leader, fails requests. */
  sickness: Sickness | null = null;
  readonly #path: string;
  #probedAt = Number.NEGATIVE_INFINITY;
  #reopenedAt = Number.NEGATIVE_INFINITY;
  /** The audit file after the last probe. */
  #file: Stats | undefined;
  #failing: { readonly since: number; readonly logBytes: number; probes: number } | null = null;
  #hadDeviceError = false;
  #suspected: { readonly at: number; readonly cause: string } | null = null;
  #seenLogBytes = 0;

  constructor(private readonly node: Node) {
    this.#path = join(node.home.root, AUDIT_DEVICE.file);
  }

  /** Nothing is expected of the engine. */
  forget(): void {
    this.rest();
    noteFault(this.node, 'audit', null);
  }

  /** The engine does not answer. What is known of its log still holds. */
  rest(): void {
    this.#noteOtherDevices(undefined);
    this.#endFailure();
  }

  #endFailure(): void {
    this.#failing = null;
    this.sickness = null;
    noteFault(this.node, 'unrecorded', null);
  }

  /** @param own what this node's engine says. @param now milliseconds since the epoch */
  async poll(own: Leader, now: number): Promise<void> {
    if (this.node.faults.has('disk')) return this.rest();
    if (own.is_self) return await this.#checkAsLeader(now);
    this.rest();
    const suspected = this.#suspected && Math.abs(now - this.#suspected.at) < SUSPECT_MS ? this.#suspected.cause : null;
    noteFault(this.node, 'audit', obstacleAt(this.#path) ?? suspected);
    observerOf(this.node).checked('audit');
  }

  async #checkAsLeader(now: number): Promise<void> {
    const { node } = this;
    const logBytes = this.#logBytes();
    const isDue = this.#isDue(now);
    this.#seenLogBytes = logBytes;
    if (!isDue) return;
    this.#probedAt = now;
    const probed = await this.#probe();
    this.#noteOtherDevices(probed === 'recorded' ? this.#loggedError(logBytes, DEVICE_ERROR) : undefined);
    if (probed !== 'refused') observerOf(node).checked('audit');
    if (probed === 'recorded' || probed === 'refused') {
      this.#suspected = null;
      noteFault(node, 'audit', null);
      return this.#endFailure();
    }
    this.#failing ??= { since: now, logBytes, probes: 0 };
    const failing = this.#failing;
    failing.probes += 1;
    // The engine keeps writing to a file that was deleted or renamed until it is told to open its files again.
    if (probed === 'unrecorded' && (failing.probes === 1 || now - this.#reopenedAt >= PROBE_MS)) {
      this.#reopenedAt = now;
      await node.supervisor.reload();
    }
    if (failing.probes < FAILED_PROBES || node.faults.has('disk')) return;
    const obstacle = obstacleAt(this.#path);
    const cause = obstacle ?? this.#otherCause(probed, failing.logBytes);
    const isUnexplained = cause === null && now - failing.since >= UNEXPLAINED_MS;
    noteFault(node, 'audit', cause, failing.since);
    noteFault(node, 'unrecorded', isUnexplained ? this.#describe(probed) : null, failing.since);
    this.sickness = null;
    if (cause === null) return;
    this.sickness = obstacle === null ? 'audit' : 'local';
    if (obstacle === null) this.#suspected = { at: now, cause };
  }

  #isDue(now: number): boolean {
    const file = auditFile(this.#path);
    if (this.#failing !== null || this.node.faults.has('audit') || file?.ino !== this.#file?.ino) return true;
    if (this.#loggedError(this.#seenLogBytes) !== undefined) return true;
    // The clock may have been set back.
    return Math.abs(now - this.#probedAt) >= (file?.size === this.#file?.size ? SILENT_PROBE_MS : PROBE_MS);
  }

  /** An engine that cannot write its audit log may be unable to log why. */
  #otherCause(probed: Probed, sinceBytes: number): string | null {
    if (probed === 'unrecorded') return null;
    if (this.#loggedError(sinceBytes)) return DEVICE_FAILS;
    return probed === 'failed' ? FAILS : null;
  }

  /** An engine answers a request that any one device has recorded, and only logs that the others failed. */
  #noteOtherDevices(error: string | undefined): void {
    const isRepeated = error !== undefined && this.#hadDeviceError;
    observerOf(this.node).auditDeviceFailure = isRepeated ? presentable(error) : undefined;
    this.#hadDeviceError = error !== undefined;
  }

  async #probe(): Promise<Probed> {
    const before = auditFile(this.#path);
    const answer = await this.node.engine
      .get()
      .answer(PROBE, { deadlineMs: ANSWER_MS * slownessAt(this.node) })
      .catch(() => null);
    const after = auditFile(this.#path);
    this.#file = after;
    if (answer === null) return 'unanswered';
    if (answer.status === 500) return 'failed';
    const hasGrown = after !== undefined && (after.ino !== before?.ino || after.size !== before.size);
    if (hasGrown) return 'recorded';
    return answer.status === 200 ? 'unrecorded' : 'refused';
  }

  #describe(probed: Probed): string {
    return probed === 'unrecorded'
      ? `it answers requests without writing them to ${this.#path}`
      : 'it answers health checks, but no request that is audited';
  }

  #logBytes(): number {
    return statSync(this.node.home.engineLog, { throwIfNoEntry: false })?.size ?? 0;
  }

  #loggedError(sinceBytes: number, pattern = AUDIT_ERROR): string | undefined {
    const added = Math.min(this.#logBytes() - sinceBytes, ERROR_BYTES);
    const entries = added > 0 ? logEntries(tailOf(this.node.home.engineLog, added).split('\n')) : [];
    return entries.find((entry) => pattern.test(entry))?.replace(/^.*?\[ERROR\] +/, '');
  }
}
