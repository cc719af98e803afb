import type { Masker } from '../../mask/masker.js';
import { counted, type SafeText, say } from '../../mask/safe-text.js';
import type { FirewallRow, Meaning } from '../../model.js';
import type { NetworkComparison } from './compare.js';
import { describeRule, type Rule, trafficOf } from './rule.js';

const MOST_LINES = 60;
const MOST_PEERS = 8;

/** A difference of firewall rules for readers: rule by rule, and as a table by kind of traffic. */
export function networkMeaning(
  comparison: NetworkComparison,
  before: readonly Rule[],
  after: readonly Rule[],
  masker: Masker,
): Meaning {
  const lines = [
    ...comparison.removed.map((rule) => ({ sign: '-' as const, text: masker.text(describeRule(rule)) })),
    ...comparison.added.map((rule) => ({ sign: '+' as const, text: masker.text(describeRule(rule)) })),
  ];
  const rows = rowsOf(before, after, masker);
  return {
    kind: 'network',
    effect: comparison.effect,
    summary: summaryOf(comparison, before.length === 0),
    lines: lines.slice(0, MOST_LINES),
    omitted: Math.max(0, lines.length - MOST_LINES),
    ...(rows.length === 0 ? {} : { rules: rows.slice(0, MOST_LINES) }),
  };
}

/**
 * Rules that differ, one row for each kind of traffic. Neither the order of the rules nor the way in which they are
 * split makes a difference.
 */
function rowsOf(before: readonly Rule[], after: readonly Rule[], masker: Masker): FirewallRow[] {
  const rows = new Map<string, { before: Rule[]; after: Rule[] }>();
  const collect = (side: 'before' | 'after', rules: readonly Rule[]) => {
    for (const rule of rules) {
      const key = `${rule.allows ? '' : 'deny '}${rule.direction} ${trafficOf(rule)}`;
      const row = rows.get(key) ?? { before: [], after: [] };
      row[side].push(rule);
      rows.set(key, row);
    }
  };
  collect('before', before);
  collect('after', after);
  return [...rows].flatMap(([traffic, row]) => {
    const [old, next] = [peersOf(row.before), peersOf(row.after)];
    if (old.join() === next.join()) return [];
    const names = [...new Set((row.after.length > 0 ? row.after : row.before).map(({ name }) => name))];
    const shown = (peers: readonly string[]) => (peers.length === 0 ? null : masker.list(peers, MOST_PEERS));
    const name = masker.list(names.filter(Boolean), 3);
    return [{ name, traffic: masker.text(traffic), before: shown(old), after: shown(next) }];
  });
}

/** The peers of rules for the same traffic, with what they reach and with their priorities. */
function peersOf(rules: readonly Rule[]): string[] {
  const texts = rules.map(({ direction, peer, targets, priority }) => {
    const reached = targets.length === 0 ? '' : ` ${direction === 'egress' ? 'from' : 'to'} ${targets.join(', ')}`;
    return `${peer}${reached}${priority === undefined ? '' : ` (priority ${priority})`}`;
  });
  return [...new Set(texts)].sort();
}

function summaryOf({ effect, widened, world }: NetworkComparison, isNew: boolean): SafeText {
  if (effect === 'equal') return say`the same traffic, written differently`;
  if (effect === 'narrowed') return say`narrower: less traffic passes than before`;
  const rules = counted(widened.length, 'rule');
  if (isNew) return world.length > 0 ? say`new: ${rules}, open to anywhere` : say`new: ${rules}`;
  return world.length > 0 ? say`wider: new traffic by ${rules}, from anywhere` : say`wider: new traffic by ${rules}`;
}
