import { statSync } from 'node:fs';
import { join } from 'node:path';
import { AUDIT_DEVICE } from '../../engine/audit-device.js';
import type { Leader } from '../../engine/client/leader.js';
import { auditFile, obstacleAt } from '../audit/obstacle.js';
import { presentable } from '../background/logged-failures.js';
import { restart } from '../commands/lifecycle.js';
import { logEntries, tailOf } from '../engine/log-file.js';
import { type Node, slownessAt } from '../node.js';
import { noteFault } from './faults.js';
import { observerOf } from './observer.js';
import type { Succession } from './succession.js';

/** Needs no token, changes nothing, and adds about 1 KB to the audit log. */
const PROBE = { method: 'GET', path: 'sys/internal/ui/mounts' } as const;
const PROBE_MS = 10_000;
/** The default `write_timeout` of a socket device. */
const ANSWER_MS = 2_000;
/** The first failure may be a log that somebody has rotated, which the engine then opens again. */
const FAILED_PROBES = 2;
/** Failures without a known cause are reported after this time: a restore also keeps requests waiting. */
const UNEXPLAINED_MS = 30_000;

/** A standby cannot test a device, so it stays out of the load balancer this long after it was the leader. */
const SUSPECT_MS = 60_000;
/** Least time between two handovers. A device that fails on every node must not keep leadership moving. */
const HANDOVER_MS = { file: 60_000, device: 15 * 60_000 };

const ERROR_BYTES = 64 * 1024;
const AUDIT_ERROR = /\[ERROR\].*\baudit\b/;
const DEVICE_ERROR = /^\S+ \[ERROR\] +audit: /;
const DEVICE_FAILS = "an audit device fails or blocks, and the engine's log names it";

/** `refused`, for example by a rate limit, says nothing about the audit log. */
type Probed = 'recorded' | 'refused' | 'unrecorded' | 'unanswered';

/**
 * Watches whether a request is answered and recorded. Health checks are not audited, so a leader that cannot write its
 * audit log looks healthy while it fails every request.
 */
export class AuditWatch {
  readonly #path: string;
  #probedAt = Number.NEGATIVE_INFINITY;
  #reopenedAt = Number.NEGATIVE_INFINITY;
  #inode: number | undefined;
  #failing: { readonly since: number; readonly logBytes: number; probes: number } | null = null;
  #hadDeviceError = false;
  #deviceFailedAt = Number.NEGATIVE_INFINITY;
  #handedOverAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly node: Node,
    private readonly succession: Succession,
  ) {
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
    noteFault(this.node, 'unrecorded', null);
  }

  /** @param own what this node's engine says. @param now milliseconds since the epoch */
  async poll(own: Leader, now: number): Promise<void> {
    if (this.node.faults.has('disk')) return this.rest();
    if (own.is_self) return await this.#checkAsLeader(own, now);
    this.rest();
    const suspected = now - this.#deviceFailedAt < SUSPECT_MS ? DEVICE_FAILS : null;
    noteFault(this.node, 'audit', obstacleAt(this.#path) ?? suspected);
    observerOf(this.node).checked('audit');
  }

  async #checkAsLeader(own: Leader, now: number): Promise<void> {
    const { node } = this;
    const isSuspect = this.#failing !== null || node.faults.has('audit') || auditFile(this.#path)?.ino !== this.#inode;
    // The clock may have been set back.
    if (!isSuspect && Math.abs(now - this.#probedAt) < PROBE_MS) return;
    this.#probedAt = now;
    const logBytes = this.#logBytes();
    const probed = await this.#probe();
    this.#noteOtherDevices(probed === 'recorded' ? this.#loggedError(logBytes, DEVICE_ERROR) : undefined);
    if (probed !== 'refused') observerOf(node).checked('audit');
    if (probed === 'recorded' || probed === 'refused') {
      this.#deviceFailedAt = Number.NEGATIVE_INFINITY;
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
    const cause = obstacle ?? (probed === 'unanswered' && this.#loggedError(failing.logBytes) ? DEVICE_FAILS : null);
    const isUnexplained = cause === null && now - failing.since >= UNEXPLAINED_MS;
    noteFault(node, 'audit', cause, failing.since);
    noteFault(node, 'unrecorded', isUnexplained ? this.#describe(probed) : null, failing.since);
    if (cause === null) return;
    if (obstacle === null) this.#deviceFailedAt = now;
    await this.#handOver(own, now, HANDOVER_MS[obstacle === null ? 'device' : 'file']);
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
    this.#inode = after?.ino;
    if (answer === null || answer.status === 500) return 'unanswered';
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

  /** Restarts the engine, because `sys/step-down` is audited and would fail. */
  async #handOver(own: Leader, now: number, spacingMs: number): Promise<void> {
    const { node, succession } = this;
    if (now - this.#handedOverAt < spacingMs) return;
    if (!(await succession.mayHandOver(own, now)) || !(await succession.isAnyReady())) return;
    this.#handedOverAt = now;
    node.log.warn({}, 'the engine is restarted, so that a node that can write its audit log becomes the leader');
    await node.changes.run(() => restart(node));
  }
}
