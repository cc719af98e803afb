import { CERTIFICATE_MOUNT } from '../protocol/index.js';
import type { Node } from './node.js';

/**
 * Milliseconds for which counts are used again. Anybody who reaches `/metrics` may ask, and each question to the engine
 * is in its audit log.
 */
const FRESH_MS = 60_000;
const DEADLINE_MS = 2_000;

/** What the engine of the leading node counts; null for what it does not report. */
export interface LeaderCounts {
  readonly leases: number | null;
  /** Requests that it failed to answer since it started. OpenBao counts only those that it could not audit. */
  readonly failures: number | null;
  /** Requests and logins that it has handled since it started, and the time that they took together. */
  readonly requests: number | null;
  readonly requestSeconds: number | null;
}

const NONE: LeaderCounts = { leases: null, failures: null, requests: null, requestSeconds: null };

const counts = new WeakMap<Node, { readonly at: number; readonly counts: Promise<LeaderCounts> }>();

/** Asks the engine of this node, which has to lead, unless it was asked in the last minute. */
export async function leaderCounts(node: Node, now = performance.now()): Promise<LeaderCounts> {
  const last = counts.get(node);
  if (last !== undefined && now - last.at < FRESH_MS) return await last.counts;
  const asked = ask(node).catch(() => NONE);
  counts.set(node, { at: now, counts: asked });
  return await asked;
}

async function ask(node: Node): Promise<LeaderCounts> {
  const within = { deadlineMs: DEADLINE_MS };
  const engine = node.engine.asMember();
  try {
    const { client_token } = await engine.cert(CERTIFICATE_MOUNT).login('agent', within);
    return countsIn(await engine.withToken(client_token).metrics(within));
  } finally {
    await engine.close();
  }
}

/** Reads the engine's metrics in the Prometheus format. Those of OpenBao begin with `vault`, too. */
export function countsIn(metrics: string): LeaderCounts {
  const leases = sumOf(metrics, /^vault_expire_num_leases (\S+)$/gm);
  const isCounted = metrics.includes('\nvault_core_response_status_code{');
  const failures = isCounted
    ? /^vault_core_response_status_code\{[^}]*type="5xx"[^}]*\} (\S+)$/gm
    : /^vault_audit_log_re(?:quest|sponse)_failure (\S+)$/gm;
  const milliseconds = sumOf(metrics, /^vault_core_handle_(?:login_)?request_sum (\S+)$/gm);
  return {
    leases,
    failures: sumOf(metrics, failures) ?? (isCounted ? 0 : null),
    requests: sumOf(metrics, /^vault_core_handle_(?:login_)?request_count (\S+)$/gm),
    requestSeconds: milliseconds === null ? null : milliseconds / 1_000,
  };
}

function sumOf(metrics: string, series: RegExp): number | null {
  const values = [...metrics.matchAll(series)].map(([, value]) => Number(value)).filter(Number.isFinite);
  return values.length === 0 ? null : values.reduce((sum, value) => sum + value, 0);
}
