import * as z from 'zod';
import { describeTolerance, membershipStep } from '../../schema/index.js';
import type { Masker } from '../mask/masker.js';
import { counted, say } from '../mask/safe-text.js';
import { isSecretOption } from '../mask/sensitive-attributes.js';
import type { DifferenceLine, Meaning } from '../model.js';
import type { Difference, Side } from '../value/difference.js';
import { decoded, isDocument, isPlain, parseEmbedded } from '../value/embedded.js';
import { isUnset } from '../value/json.js';
import { anyMarked, markOf } from '../value/marks.js';
import { matchItems } from '../value/match-items.js';
import type { Path } from '../value/path.js';
import { show } from '../value/show.js';
import { documentMeaning, jsonMeaning } from './document/meaning.js';
import { filled } from './filled.js';
import { comparePolicies, type PolicyComparison } from './iam/compare.js';
import { policyMeaning } from './iam/meaning.js';
import { parsePolicy } from './iam/policy.js';
import { compareRules } from './network/compare.js';
import { networkMeaning } from './network/meaning.js';
import { isRuleList, rulesOfList } from './network/rules-of.js';

/** What a difference means, with the details that verdicts judge by. */
export interface Interpretation {
  readonly meaning: Meaning;
  readonly policy?: PolicyComparison;
}

/** Attributes that hold a document for a machine: text, base64 or compressed base64. */
const DOCUMENTS = new Set(['user_data', 'user_data_base64', 'custom_data', 'user-data', 'cloud_init']);

/** Attributes that hold an access policy. In other attributes, a policy is recognised by its form. */
const POLICY = /^(?:policy(?:_document|_json|_data|_text)?|(?:assume_role|access|resource|key|bucket)_polic(?:y|ies))$/;

/** Types whose `policy` is not an access policy, but says when or how something happens. */
const OTHER_POLICIES = /lifecycle|scaling|backup|retention|redrive|budget|disk|notification/;

/** True for an attribute that holds an access policy. */
export function isAccessPolicy(type: string, attribute: string): boolean {
  return POLICY.test(attribute) && !OTHER_POLICIES.test(type);
}

/** True for values that are compared as a whole, because only their meaning shows what changed: firewall rules. */
export function isMeaningful(type: string, path: Path): boolean {
  const name = path.at(-1);
  return typeof name === 'string' && path.length === 1 && isRuleList(type, name);
}

/** What a difference means; undefined when the values before and after need no explanation. */
export function interpret(type: string, difference: Difference, masker: Masker): Interpretation | undefined {
  const { path, before, after, action } = difference;
  const name = String(path.at(-1) ?? '');
  if (action === 'same') return undefined;
  if (isMeaningful(type, path) && difference.unknown !== true) {
    const old = rulesOfList(name, before.value, type);
    const next = rulesOfList(name, filled(after.value, difference.unknown), type);
    return { meaning: networkMeaning(compareRules(old, next), old, next, masker) };
  }
  if (anyMarked(difference.unknown)) {
    // The cloud fills in the policy of a new object by itself. Only a policy that existed before can change.
    return isAccessPolicy(type, name) && !isUnset(before.value) ? { meaning: notKnown() } : undefined;
  }
  if (type === 'quorate_cluster' && name === 'membership_plan') return stepsMeaning(after.value, masker);
  if (Array.isArray(before.value) && Array.isArray(after.value)) {
    return action === 'reorder' ? undefined : { meaning: listMeaning(before, after, masker) };
  }
  return interpretText(name, before.value, after.value, masker);
}

function interpretText(name: string, before: unknown, after: unknown, masker: Masker): Interpretation | undefined {
  if (!DOCUMENTS.has(name) && saysItself(before) && saysItself(after)) return undefined;
  const sides = [before, after].filter((value) => value !== null && value !== undefined && value !== '');
  const texts = sides.filter((value) => typeof value === 'string');
  if (texts.length === 0 || texts.length < sides.length) return undefined;
  const policies = [before, after].map((value) => (sides.includes(value) ? parsePolicy(value) : []));
  const [old, next] = policies;
  if (old !== undefined && next !== undefined) {
    const policy = comparePolicies(old, next);
    return { policy, meaning: policyMeaning(policy, masker) };
  }
  if (DOCUMENTS.has(name)) return { meaning: documentMeaning(readable(before), readable(after), masker) };
  if (texts.every((value) => parseEmbedded(value) !== undefined)) {
    return { meaning: jsonMeaning(parseEmbedded(before), parseEmbedded(after), masker) };
  }
  const plain = texts.map((value) => decoded(value) ?? value);
  const encoded = plain.some((text, index) => text !== texts[index]);
  if (encoded || plain.some(isDocument)) {
    return { meaning: documentMeaning(readable(before), readable(after), masker) };
  }
  return undefined;
}

/** True for everything but text with a structure: a reader sees what such a value is. */
function saysItself(value: unknown): boolean {
  return typeof value !== 'string' || isPlain(value);
}

/** The document without its base64 or gzip encoding; null when there is none. */
function readable(value: unknown): string | null {
  if (typeof value !== 'string' || value === '') return null;
  return decoded(value) ?? value;
}

function notKnown(): Meaning {
  return {
    kind: 'policy',
    effect: 'unclear',
    summary: say`the policy is known only after apply`,
    lines: [],
    omitted: 0,
  };
}

const MOST_ITEM_LINES = 60;

/** Items that were removed from or added to a list of plain values. Items that only moved are not a difference. */
function listMeaning(before: Side, after: Side, masker: Masker): Meaning {
  const left = Array.isArray(before.value) ? before.value : [];
  const right = Array.isArray(after.value) ? after.value : [];
  const lines: DifferenceLine[] = [];
  const write = (sign: '+' | '-', value: unknown, mark: unknown) =>
    lines.push({ sign, text: show(value, { sensitive: mark }, masker) });
  for (const pair of matchItems(left, right)) {
    if (pair.before !== undefined && pair.after !== undefined && same(pair.before.value, pair.after.value)) continue;
    if (pair.before !== undefined) write('-', pair.before.value, markOfItem(left, before, pair.before.index));
    if (pair.after !== undefined) write('+', pair.after.value, markOfItem(right, after, pair.after.index));
  }
  const gone = lines.filter(({ sign }) => sign === '-').length;
  const come = lines.length - gone;
  const [removed, added] = [say`${counted(gone, 'item')} removed`, say`${counted(come, 'item')} added`];
  return {
    kind: 'set',
    effect: 'changed',
    summary: gone === 0 ? added : come === 0 ? removed : say`${removed}, ${added}`,
    lines: lines.slice(0, MOST_ITEM_LINES),
    omitted: Math.max(0, lines.length - MOST_ITEM_LINES),
  };
}

/** The mark of a list item. The value after an option such as `--password` counts as sensitive, too. */
function markOfItem(items: readonly unknown[], side: Side, index: number): unknown {
  return isSecretOption(items[index - 1]) || markOf(side.sensitive, index);
}

function same(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

const MOST_LINES = 60;

/** The steps of a membership plan as lines; undefined for anything else. */
function stepsMeaning(value: unknown, masker: Masker): Interpretation | undefined {
  const steps = z.array(membershipStep).safeParse(value);
  if (!steps.success) return undefined;
  const lines = steps.data.map(({ step, voters, quorum, ...figures }) => ({
    sign: '+' as const,
    text: say`${masker.text(step)} (voters ${voters}, quorum ${quorum}, tolerance ${masker.text(describeTolerance(figures))})`,
  }));
  return {
    meaning: {
      kind: 'set',
      effect: lines.length === 0 ? 'equal' : 'changed',
      summary: lines.length === 0 ? say`nothing to do` : counted(lines.length, 'step'),
      lines: lines.slice(0, MOST_LINES),
      omitted: Math.max(0, lines.length - MOST_LINES),
    },
  };
}
