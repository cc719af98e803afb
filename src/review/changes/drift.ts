import type { Masker } from '../mask/masker.js';
import type { Change } from '../model.js';
import { isRefreshOnly, type PlanDocument, type ResourceChange } from '../plan/format.js';
import { equal } from '../value/equal.js';
import { field, isRecord, isUnset } from '../value/json.js';
import { overlaps } from '../value/path.js';
import { ignoringOwnRules } from './own-rules.js';
import { type Reviewed, reviewedChange } from './resource-change.js';

/** What changed outside of Terraform, split by whether anything in the plan depends on it. */
export function driftOf(plan: PlanDocument, masker: Masker): { relevant: Reviewed[]; irrelevant: number } {
  // In a plan made with -refresh-only, everything that the apply would do is listed as drift, moves included.
  const whole = isRefreshOnly(plan);
  if (!plan.resource_drift?.length) return { relevant: [], irrelevant: 0 };
  const withoutOwnRules = ignoringOwnRules(plan);
  const drifted = plan.resource_drift
    .map(withoutCounts)
    .map((raw) => reviewedChange(whole ? raw : narrowed(raw, withoutOwnRules(raw)), masker));
  const noted = drifted.filter((item) => item.change.kind !== 'no-op' && (whole || isNoted(item)));
  const relevant = noted.filter((item) => whole || isRelevant(item, plan));
  relevant.sort((a, b) => byRank(a.change, b.change));
  return { relevant, irrelevant: noted.length - relevant.length };
}

/** Roles come and go in normal use. That is no drift, and must not void an approval. */
function withoutCounts(raw: ResourceChange): ResourceChange {
  if (raw.type !== 'quorate_cluster') return raw;
  const [before, after] = [raw.change.before, raw.change.after].map((values) =>
    isRecord(values) && values['auth_contents'] ? { ...values, auth_contents: null } : values,
  );
  return { ...raw, change: { ...raw.change, before, after } };
}

/**
 * Replaces the refreshed values by these, less the empty lists, maps and texts that many providers store at the first
 * refresh for what was not set.
 */
function narrowed(raw: ResourceChange, refreshed: unknown): ResourceChange {
  const { before, actions } = raw.change;
  const after = keepingUnset(before, refreshed);
  if (actions.join() !== 'update' || equal(after, raw.change.after)) return raw;
  return { ...raw, change: { ...raw.change, after, actions: equal(before, after) ? ['no-op'] : actions } };
}

function keepingUnset(before: unknown, after: unknown): unknown {
  if (before === null && isUnset(after)) return null;
  if (Array.isArray(after) && Array.isArray(before))
    return after.map((item, index) => keepingUnset(before[index], item));
  if (!isRecord(after)) return after;
  return Object.fromEntries(
    Object.entries(after).map(([name, value]) => [name, keepingUnset(field(before, name), value)]),
  );
}

/** Nobody changed anything when an object only moved, or when a cluster only forgot the steps that its last deploy took. */
function isNoted({ change, paths }: Reviewed): boolean {
  if (change.kind === 'move') return false;
  return change.type !== 'quorate_cluster' || paths.some(([name]) => name !== 'membership_plan');
}

function isRelevant({ raw, change, paths }: Reviewed, plan: PlanDocument): boolean {
  // A vanished object is always relevant. Older plans do not say what is relevant, so all of their drift counts.
  if (change.kind === 'delete' || plan.relevant_attributes === null || plan.relevant_attributes === undefined)
    return true;
  return plan.relevant_attributes.some(({ resource, attribute }) => {
    if (resource !== raw.address && !raw.address.startsWith(`${resource}[`)) return false;
    const wanted = attribute ?? [];
    return wanted.length === 0 || paths.some((path) => overlaps(path, wanted));
  });
}

/** Position of a change in the report: the changes that would be most costly to overlook come first. */
function rankOf(change: Change): number {
  const destroys = change.kind === 'delete' || change.kind === 'replace';
  if (destroys && change.protected) return 0;
  if (change.deposed !== null && change.kind === 'delete') return 4;
  return RANKS[change.kind];
}

const RANKS: Readonly<Record<Change['kind'], number>> = {
  replace: 1,
  delete: 2,
  forget: 3,
  update: 5,
  create: 6,
  import: 7,
  move: 8,
  read: 9,
  'no-op': 10,
};

/** Orders by rank, then by address, so that the same plan always gives the same report. */
export function byRank(a: Change, b: Change): number {
  const rank = rankOf(a) - rankOf(b);
  if (rank !== 0) return rank;
  if (a.address !== b.address) return a.address < b.address ? -1 : 1;
  return (a.deposed ?? '') < (b.deposed ?? '') ? -1 : 1;
}
