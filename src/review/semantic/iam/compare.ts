import { parseRange } from '../../../schema/index.js';
import { canonical } from '../../value/equal.js';
import { globCovers } from './glob.js';
import { type Condition, type Selector, type Statement, statementKey } from './policy.js';

/** If more comparisons than this are needed, nobody could judge the policy by reading either: it counts as broader. */
const MOST_COMPARISONS = 2_000_000;

/** The difference of two policies in permissions, not in text. */
export interface PolicyComparison {
  readonly effect: 'broadened' | 'narrowed' | 'equal';
  /** Single permissions that are new, and denials that are gone. */
  readonly gained: readonly Statement[];
  /** Single permissions that are gone, and denials that are new. */
  readonly lost: readonly Statement[];
  /** Statements that are on one side only, as written. */
  readonly removed: readonly Statement[];
  readonly added: readonly Statement[];
  /** New permissions with a wildcard in their action, or on every resource. */
  readonly wildcards: readonly Statement[];
  readonly principalsChanged: boolean;
}

/** Compares two policies; neither order, nor spelling, nor how statements are split makes a difference. */
export function comparePolicies(before: readonly Statement[], after: readonly Statement[]): PolicyComparison {
  const removed = without(before, after);
  const added = without(after, before);
  const allowedNew = uncovered(added, before, true);
  const deniedLost = uncovered(removed, after, false);
  const gained = [...allowedNew, ...deniedLost];
  const lost = [...uncovered(removed, after, true), ...uncovered(added, before, false)];
  return {
    effect: gained.length > 0 ? 'broadened' : lost.length > 0 ? 'narrowed' : 'equal',
    gained,
    lost,
    removed,
    added,
    wildcards: allowedNew.filter(isWild),
    principalsChanged: canonical(principals(before)) !== canonical(principals(after)),
  };
}

/** Statements of `side` without an equal statement in `other`. */
function without(side: readonly Statement[], other: readonly Statement[]): Statement[] {
  const known = new Set(other.map(statementKey));
  return side.filter((statement) => !known.has(statementKey(statement)));
}

/** Single permissions of the candidates that no statement of the other policy covers. */
function uncovered(candidates: readonly Statement[], other: readonly Statement[], allows: boolean): Statement[] {
  const atoms = candidates.filter((statement) => statement.allows === allows).flatMap(atomsOf);
  const covering = other.filter((statement) => statement.allows === allows);
  if (atoms.length * covering.length > MOST_COMPARISONS) return atoms;
  return atoms.filter((atom) => !covering.some((statement) => statementCovers(statement, atom)));
}

function isWild(statement: Statement): boolean {
  if (statement.actions.except || statement.actions.values.some((action) => action.includes('*'))) return true;
  return (
    !statement.resources.except && statement.resources.values.includes('*') && statement.principals.values.includes('*')
  );
}

function principals(statements: readonly Statement[]): string[] {
  const found = statements.map(({ allows, principals: selector }) =>
    canonical([allows, selector.except, selector.match]),
  );
  return [...new Set(found)].sort();
}

/** A statement that would fall into more parts than this is compared as a whole. */
const MOST = 2_000;

/**
 * A statement taken apart into single permissions: one principal, one action, one resource each.
 *
 * This makes policies equal that differ only in how their statements are split or merged.
 */
function atomsOf(statement: Statement): Statement[] {
  const principals = partsOf(statement.principals);
  const actions = partsOf(statement.actions);
  const resources = partsOf(statement.resources);
  if (principals.length * actions.length * resources.length > MOST) return [statement];
  return principals.flatMap((principal) =>
    actions.flatMap((action) =>
      resources.map((resource) => ({ ...statement, principals: principal, actions: action, resources: resource })),
    ),
  );
}

function partsOf(selector: Selector): Selector[] {
  if (selector.except) return [selector];
  return selector.match.map((match, index) => ({
    except: false,
    values: [selector.values[index] ?? match],
    match: [match],
  }));
}

/** True when `wide` applies wherever `narrow` does. Never wrongly true. */
function statementCovers(wide: Statement, narrow: Statement): boolean {
  return (
    wide.allows === narrow.allows &&
    selectorCovers(wide.actions, narrow.actions) &&
    selectorCovers(wide.resources, narrow.resources) &&
    selectorCovers(wide.principals, narrow.principals) &&
    wide.conditions.every((condition) => narrow.conditions.some((other) => conditionCovers(condition, other)))
  );
}

function selectorCovers(wide: Selector, narrow: Selector): boolean {
  if (!wide.except && wide.match.includes('*')) return true;
  if (!wide.except && !narrow.except) {
    return narrow.match.every((value) => wide.match.some((pattern) => globCovers(pattern, value)));
  }
  // "All but A" covers "all but B" when every exception of the first is one of the second.
  if (wide.except && narrow.except) {
    return wide.match.every((value) => narrow.match.some((pattern) => globCovers(pattern, value)));
  }
  // "All but A" covers a list when nothing in the list can match A.
  if (wide.except) return narrow.match.every((value) => wide.match.every((exception) => disjoint(exception, value)));
  return false;
}

/** True when no text can match both patterns. In doubt, the answer is false. */
function disjoint(a: string, b: string): boolean {
  const plainA = !/[*?]/.test(a);
  const plainB = !/[*?]/.test(b);
  if (plainA) return !globCovers(b, a);
  if (plainB) return !globCovers(a, b);
  const [headA, headB] = [a.split(/[*?]/)[0] ?? '', b.split(/[*?]/)[0] ?? ''];
  return !headA.startsWith(headB) && !headB.startsWith(headA);
}

/** True when `wide` is satisfied wherever `narrow` is. */
function conditionCovers(wide: Condition, narrow: Condition): boolean {
  if (wide.operator !== narrow.operator || wide.key !== narrow.key) return false;
  const [a, b] = [wide.values, narrow.values];
  if (wide.operator.includes('not')) return a.every((value) => b.includes(value));
  if (wide.operator.includes('like')) return b.every((value) => a.some((pattern) => globCovers(pattern, value)));
  if (wide.operator.includes('ipaddress')) return b.every((value) => a.some((range) => rangeCovers(range, value)));
  if (/equals|^bool/.test(wide.operator)) return b.every((value) => a.includes(value));
  return a.length === b.length && a.every((value, index) => value === b[index]);
}

function rangeCovers(wide: string, narrow: string): boolean {
  const [a, b] = [parseRange(wide), parseRange(narrow)];
  if (a === undefined || b === undefined) return wide === narrow;
  return a.family === b.family && a.low <= b.low && b.high <= a.high;
}
