import { compareVersions } from '../../schema/index.js';
import { type Desired, type Observed, votingOf } from '../model/index.js';
import { isProvenDead } from './node-state.js';

type PlanInput = { readonly desired: Desired; readonly observed: Observed };

/** Whether members run another version than the one asked for, or another engine. */
export function isVersionChange({ desired, observed }: PlanInput): boolean {
  const servers = observed.cluster?.membership?.servers ?? [];
  return servers.some(({ id }) => {
    const report = observed.nodes.find((node) => node.id === id)?.report;
    const version = report?.version ?? null;
    return (
      (version !== null && compareVersions(version, desired.engine.version) !== 0) ||
      (report?.release != null && report.release.name !== desired.engine.name)
    );
  });
}

/** Whether the leader runs the other engine, Vault or OpenBao, whose version numbers cannot be compared with ours. */
export function isLedByOther({ desired, observed }: PlanInput): boolean {
  const name = observed.nodes.find(({ id }) => id === observed.cluster?.active)?.report?.release?.name;
  return name !== undefined && name !== desired.engine.name;
}

/** Whether a node of the new version has been active. Then the cluster can only go forward, or be restored (law 7). */
export function isPastReturn({ desired, observed }: PlanInput): boolean {
  const history = observed.cluster?.membership?.versionHistory ?? [];
  const { version } = desired.engine;
  // An older version has been the leader before, so only the current leader counts. If that is unknown, it may be the older
  // version.
  const leading = [activeVersion(observed) ?? version];
  const led = isReturning({ desired, observed }) ? leading : history;
  if (isLedByOther({ desired, observed })) return false;
  const hasLed = led.some((active) => compareVersions(active, version) === 0);
  return hasLed && isVersionChange({ desired, observed });
}

/** Whether an operator wants to go back to the desired, older version by restoring its snapshot. */
export function isReturning({ desired, observed }: PlanInput): boolean {
  return observed.opState.returnTo?.version === desired.engine.version;
}

function activeVersion({ nodes, cluster }: Observed): string | null {
  return nodes.find(({ id }) => id === cluster?.active)?.report?.version ?? null;
}

/** Whether a rollback is in use, and to which members. */
type WayBack =
  | { readonly kind: 'none' }
  | { readonly kind: 'open'; readonly nodes: readonly string[] }
  /** A roll-back was decided, but is no longer possible. */
  | { readonly kind: 'closed'; readonly reason: string };

/**
 * The members that a rollback returns to. The decision holds only while the stack wants the nodes that it was made
 * for. It can be carried out only while enough old nodes are left and no node of the new version has been the leader (law 7).
 */
export function wayBackOf(desired: Desired, observed: Observed, established: readonly string[]): WayBack {
  const { rollback, peakVoters } = observed.opState;
  const asked = desired.nodes.map(({ id }) => id);
  if (rollback === null || !asked.some((id) => rollback.nodes.includes(id))) return { kind: 'none' };
  if (!asked.every((id) => rollback.nodes.includes(id) || established.includes(id))) return { kind: 'none' };
  if (isPastReturn({ desired, observed }))
    return { kind: 'closed', reason: `${desired.engine.version} has been the leader` };
  const members = new Set(observed.cluster?.membership?.servers.map(({ id }) => id));
  const left = established.filter((id) => members.has(id) && !rollback.nodes.includes(id) && !isDead(observed, id));
  const least = leastToGoBackTo(votingOf(asked, observed.opState), peakVoters);
  const { length: voters } = votingOf(left, observed.opState);
  if (voters >= least) return { kind: 'open', nodes: [...left].sort() };
  return { kind: 'closed', reason: `${voters} of the old nodes are left, expected at least ${least}` };
}

/** How many old nodes a rollback needs: three, unless the cluster is meant to be smaller. */
export function leastToGoBackTo(asked: readonly string[], peakVoters: number): number {
  return Math.max(peakVoters, asked.length) >= 3 ? 3 : 1;
}

function isDead(observed: Observed, id: string): boolean {
  return observed.nodes.some((node) => node.id === id && isProvenDead(node, observed));
}
