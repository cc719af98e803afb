import { groupBy } from '../../../lib/index.js';
import { ADDRESS_PREFIX } from '../../../schema/index.js';
import { kindOf, type Reviewed } from '../../changes/resource-change.js';
import type { Masker } from '../../mask/masker.js';
import { listed, type SafeText, say } from '../../mask/safe-text.js';
import type { PlanDocument, ResourceChange } from '../../plan/format.js';
import { compareRules, type NetworkComparison } from '../../semantic/network/compare.js';
import {
  describeRule,
  isForEverybody,
  isSameTraffic,
  type Rule,
  serviceOf,
  trafficOf,
} from '../../semantic/network/rule.js';
import { isOuter, ownersOf, rulesOfResource } from '../../semantic/network/rules-of.js';
import type { Draft } from '../draft.js';
import type { Surroundings } from './surroundings.js';

/** The rules of one firewall, each with the change that it is part of; unchanged rules have none. */
interface Firewall {
  readonly before: Rule[];
  readonly after: Rule[];
  readonly items: Map<Rule, Reviewed>;
}

/**
 * Findings for firewalls that let more traffic through.
 *
 * Rules that are separate resources are compared by their firewall and not by their address: a rule that moved to
 * another address, or was split in two, still lets the same traffic through. Rules that stay can decide before others.
 */
export function networkFindings(
  plan: PlanDocument,
  items: readonly Reviewed[],
  around: Surroundings,
  masker: Masker,
): Draft[] {
  const firewalls = new Map<string, Firewall>();
  for (const item of items) {
    const { type, mode, change } = item.raw;
    if (mode === 'data') continue;
    for (const side of ['before', 'after'] as const) {
      const rules = rulesOfResource(type, side === 'before' ? change.before : item.after);
      if (rules.length === 0) continue;
      const name = ownerOf(item.raw, side, around);
      const firewall: Firewall = firewalls.get(name) ?? { before: [], after: [], items: new Map() };
      firewalls.set(name, firewall);
      firewall[side].push(...rules);
      for (const rule of rules) firewall.items.set(rule, item);
    }
  }
  if (firewalls.size > 0) addUnchanged(plan, firewalls, around);
  const found = [...firewalls.values()].flatMap((firewall) => judge(firewall, around, masker));
  return found.sort((a, b) => a.gravity - b.gravity).map(({ draft }) => draft);
}

function addUnchanged(plan: PlanDocument, firewalls: ReadonlyMap<string, Firewall>, around: Surroundings): void {
  for (const raw of plan.resource_changes ?? []) {
    if (ownersOf(raw.type).length === 0 || !['no-op', 'move', 'import'].includes(kindOf(raw))) continue;
    const firewall = firewalls.get(ownerOf(raw, 'after', around));
    if (firewall === undefined) continue;
    const rules = rulesOfResource(raw.type, raw.change.after);
    firewall.before.push(...rules);
    firewall.after.push(...rules);
  }
}

/** The firewall that a rule belongs to. Where nothing tells it, each resource counts as one. */
function ownerOf(raw: ResourceChange, side: 'before' | 'after', around: Surroundings): string {
  const [owner] = around.objectsIn(raw, ownersOf(raw.type), side);
  return owner === undefined ? raw.address : `${raw.type.split('_')[0]} ${owner}`;
}

interface Weighed {
  readonly draft: Draft;
  /** The lower, the worse. */
  readonly gravity: number;
}

function judge(firewall: Firewall, around: Surroundings, masker: Masker): Weighed[] {
  const compared = compareRules(firewall.before, firewall.after);
  const byItem = groupBy(compared.widened, (rule) =>
    [firewall.items.get(compared.denied.get(rule) ?? rule) ?? []].flat(),
  );
  return [...byItem].flatMap(([item, rules]) => {
    const open = isOuter(item.raw.type) ? [] : rules.filter((rule) => compared.world.includes(rule));
    const describe = (rule: Rule) => masker.text(evidenceOf(rule, compared));
    return weigh(item, rules, open, isPartOfNew(item, around), describe, masker);
  });
}

/** The rule, and what has kept the traffic out so far where the rule does not show it. */
function evidenceOf(rule: Rule, { removed, denied }: NetworkComparison): string {
  const text = describeRule(rule);
  const cause = denied.get(rule);
  if (cause !== undefined) return `${text}, which ${cause.name === '' ? 'another rule' : cause.name} denied so far`;
  const narrower = removed.find((other) => reachesMore(rule, other) && isSameTraffic(other, rule));
  return narrower === undefined ? text : `${text}, so far only for ${narrower.targets.join(', ')}`;
}

function reachesMore({ targets }: Rule, { targets: fewer }: Rule): boolean {
  return fewer.length > 0 && (targets.length === 0 || fewer.every((text) => targets.includes(text)));
}

/** True for a new firewall, and for a rule of a new firewall: it protected nothing before. */
function isPartOfNew({ raw, change }: Reviewed, around: Surroundings): boolean {
  // Quorate's option `outboundHttps` needs approval in a first deploy, too.
  if (raw.name === `${ADDRESS_PREFIX}outbound_https`) return false;
  const owners = ownersOf(raw.type);
  return change.kind === 'create' && (owners.length === 0 || around.isNew(raw, owners));
}

function weigh(
  { change }: Reviewed,
  rules: readonly Rule[],
  open: readonly Rule[],
  isNew: boolean,
  describe: (rule: Rule) => SafeText,
  masker: Masker,
): Weighed[] {
  const address = change.address;
  const evidence = (list: readonly Rule[]) => listed([...new Set(list.map(describe))], 4);
  const dangerous = isNew ? open.filter((rule) => !isForEverybody(rule)) : open;
  if (dangerous.length > 0) {
    const what = new Set([...dangerous].sort(byGravity).map(nameOf));
    const title = say`anybody on the internet is let in: ${masker.list(what, 3)}`;
    const gravity = Math.min(...dangerous.map(gravityOf));
    return [{ gravity, draft: { code: 'QRV-NET-WORLD', address, title, detail: evidence(dangerous) } }];
  }
  if (open.length > 0) {
    const title = say`the internet reaches something new: ${masker.list(new Set(open.map(nameOf)))}`;
    return [{ gravity: 4, draft: { code: 'QRV-INTERNET-FACING', address, title, detail: evidence(open) } }];
  }
  // The peers of something new are part of creating it, and every cloud allows outgoing traffic by default.
  if (isNew) return [];
  return [{ gravity: 3, draft: { code: 'QRV-NET-WIDENED', address, title: titleOf(rules), detail: evidence(rules) } }];
}

function titleOf(rules: readonly Rule[]): SafeText {
  if (rules.every(({ allows }) => !allows)) return say`traffic is no longer denied`;
  return rules.every(({ direction }) => direction === 'egress')
    ? say`more traffic is let out`
    : say`more traffic is let through`;
}

/** `SSH (tcp 22)`, or the traffic alone. */
function nameOf(rule: Rule): string {
  const service = rule.fromPort === rule.toPort ? serviceOf(rule) : undefined;
  return service === undefined ? trafficOf(rule) : `${service} (${trafficOf(rule)})`;
}

/** Administration and databases first, then other ports, then what is meant to be public. */
function gravityOf(rule: Rule): number {
  if (serviceOf(rule) !== undefined) return 0;
  return isForEverybody(rule) ? 2 : 1;
}

function byGravity(a: Rule, b: Rule): number {
  return gravityOf(a) - gravityOf(b);
}
