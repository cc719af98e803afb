// A security group also lists the rules that are resources of their own, but only from the refresh after their apply on.
import { groupBy } from '../../lib/index.js';
import type { PlanDocument, ResourceChange } from '../plan/format.js';
import { type Rule, ruleKey } from '../semantic/network/rule.js';
import { isRuleList, ownersOf, rulesOfList, rulesOfResource } from '../semantic/network/rules-of.js';
import { field, isRecord } from '../value/json.js';

/** Returns a function that gives a firewall's refreshed values, without the rules of the plan's own rule resources. */
export function ignoringOwnRules({ resource_changes }: PlanDocument): (drift: ResourceChange) => unknown {
  const byOwner = groupBy(resource_changes ?? [], ({ type, change }) =>
    ownersOf(type).map((name) => field(change.before, name)),
  );
  return (drift) => {
    const { before, after } = drift.change;
    const id = field(after, 'id');
    const resources = typeof id === 'string' ? byOwner.get(id) : undefined;
    if (!resources || !isRecord(before) || !isRecord(after)) return after;
    const keyOf = (rule: Rule) => ruleKey(rule.peer === id ? { ...rule, peer: 'self' } : rule);
    const own = new Set(resources.flatMap(({ type, change }) => rulesOfResource(type, change.before)).map(keyOf));
    const isExplained = (name: string) => {
      const earlier = rulesOfList(name, before[name], drift.type);
      const [known, present] = [earlier.map(keyOf), rulesOfList(name, after[name], drift.type).map(keyOf)];
      // A lost rule resource is drift of its own, unless an apply deleted it. Without a denial, more traffic passes.
      const keepsDenials = earlier.every((rule) => rule.allows || present.includes(keyOf(rule)));
      return keepsDenials && present.every((key) => own.has(key) || known.includes(key));
    };
    const lists = Object.keys(after).filter((name) => isRuleList(drift.type, name) && isExplained(name));
    const unchanged = Object.fromEntries(lists.map((name) => [name, before[name]]));
    return { ...after, ...unchanged };
  };
}
