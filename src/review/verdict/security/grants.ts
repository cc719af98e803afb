import type { Reviewed } from '../../changes/resource-change.js';
import type { Masker } from '../../mask/masker.js';
import { listed, type SafeText, say } from '../../mask/safe-text.js';
import { locationOf } from '../../naming/grant.js';
import type { ResourceChange } from '../../plan/format.js';
import { bindingsOf } from '../../semantic/iam/google.js';
import {
  actsAsOthers,
  type Grant,
  grantOf,
  isBroad,
  type Pair,
  pairsOf,
  readableRole,
  textsIn,
} from '../../semantic/iam/grants.js';
import { isRecord, stringField } from '../../value/json.js';
import { anyMarked, markOf } from '../../value/marks.js';
import type { Draft } from '../draft.js';
import { isLocked, openedTo } from './stores.js';
import type { Surroundings } from './surroundings.js';

/** Findings for roles that existing accounts get, and for broad roles that any account gets. */
export function grantFindings(items: readonly Reviewed[], around: Surroundings, masker: Masker): Draft[] {
  return items.flatMap((item) => {
    const grant = grantOf(item.raw.type);
    const { kind } = item.change;
    return grant === undefined || item.raw.mode === 'data' || kind === 'delete' || kind === 'forget'
      ? []
      : judge(item, grant, around, masker);
  });
}

function judge({ raw, change }: Reviewed, grant: Grant, around: Surroundings, masker: Masker): Draft[] {
  const { before, after } = raw.change;
  const limits = Object.keys(grant.where ?? {});
  if (publicMembers(after).length > 0 || around.isNew(raw, limits)) return [];
  // The roles of a new account are part of creating it. Only those that allow nearly everything are reported.
  const broadOnly = grant.broadOnly || (change.kind === 'create' && around.isNew(raw, Object.keys(grant.who)));
  const isLimited = textsIn(after, limits).length > 0;
  const isGrave = (role: string) => isBroad(role) || (!isLimited && actsAsOthers(role));
  const holders = new Map<string, SafeText[]>();
  for (const { role, who, kind } of newPairs(raw, grant, around, change.kind === 'replace')) {
    const name = role === undefined ? around.referredName(raw, grant.roles) : readable(role, around);
    if (name === undefined || (broadOnly && !isGrave(name))) continue;
    const holder = who === undefined ? around.referredName(raw, Object.keys(grant.who)) : (around.nameOf(who) ?? who);
    const words = holder === undefined ? [] : [masker.text(kind === '' ? holder : `${kind} ${holder}`)];
    holders.set(name, [...(holders.get(name) ?? []), ...words]);
  }
  const location = locationOf(raw, after ?? before, grant, around, masker);
  return [...holders].map(([role, who]) => ({
    code: 'QRV-IAM-ATTACHED',
    address: change.address,
    title: titleOf(raw.type, grant, masker.text(role), listed([...new Set(who)], 3), location),
    ...(isBroad(role) ? { detail: say`it allows nearly everything of its kind` } : {}),
    ...(!isLimited && actsAsOthers(role) ? { detail: say`whoever has it can act as every service account there` } : {}),
  }));
}

/** Roles that an account has after the apply and did not have before. A replaced object gives its old ones again. */
function newPairs(raw: ResourceChange, grant: Grant, around: Surroundings, isReplaced: boolean): Pair[] {
  const source = around.sourceOf(raw, 'policy_data', 'google_iam_policy');
  const planned = source === undefined ? [] : bindingsOf(source.change.after).map((pair) => ({ ...pair, kind: '' }));
  const [had, has] = [pairsOf(grant, raw.change.before), [...pairsOf(grant, raw.change.after), ...planned]];
  const keyOf = ({ role = '', who = '' }: Pair) => `${readableRole(role)}\n${isReplaced ? '' : who}`;
  const known = new Set(had.map(keyOf));
  return has.filter((pair) => !known.has(keyOf(pair)) && (pair.role !== undefined || isAwaited(raw, grant)));
}

/** True when the role is known only after the apply, and not when there is none. */
function isAwaited({ change }: ResourceChange, { roles }: Grant): boolean {
  return change.actions.includes('create') && roles.some((name) => anyMarked(markOf(change.after_unknown, name)));
}

function readable(role: string, around: Surroundings): string {
  const name = readableRole(role);
  return name === role ? (around.nameOf(role) ?? role) : name;
}

function titleOf(
  type: string,
  { isGroup }: Grant,
  role: SafeText,
  who: SafeText,
  location: SafeText | undefined,
): SafeText {
  if (isGroup) return who === '' ? say`adds somebody to ${role}` : say`adds ${who} to ${role}`;
  const where = location === undefined ? say`` : say` on ${location}`;
  if (type.startsWith('aws_iam_')) return who === '' ? say`attaches ${role}` : say`attaches ${role} to ${who}`;
  return who === '' ? say`gives ${role}${where}` : say`gives ${role} to ${who}${where}`;
}

/** Findings for objects of Google Cloud, of any type, that everybody may use after the apply. */
export function everybodyFindings(items: readonly Reviewed[], around: Surroundings, masker: Masker): Draft[] {
  return items.flatMap(({ raw, change }): Draft[] => {
    if (!raw.type.startsWith('google_') || raw.mode === 'data' || change.kind === 'delete') return [];
    const known = new Set(publicMembers(raw.change.before));
    // If the policy is known only after the apply, the data source that it is written from contains it.
    const source = around.sourceOf(raw, 'policy_data', 'google_iam_policy');
    const members = [...publicMembers(raw.change.after), ...publicMembers(source?.change.after)];
    const found = [...new Set(members)].filter((member) => !known.has(member));
    if (found.length === 0 || isLocked(raw, 'access', around)) return [];
    const whom = found.includes('allUsers') ? say`everybody` : say`everybody with a Google account`;
    const role = stringField(raw.change.after, 'role');
    const detail = masker.list(role === undefined ? found : [...found, role]);
    return [{ ...openedTo(raw.type, whom), address: change.address, detail }];
  });
}

const PUBLIC = /^(?:[A-Z_]+:)?(all(?:Authenticated)?Users)$/;

/** `allUsers` and `allAuthenticatedUsers` anywhere in the value, also in a policy that is written as text. */
function publicMembers(value: unknown): string[] {
  if (typeof value === 'string') {
    const found = PUBLIC.exec(value)?.[1];
    if (found !== undefined) return [found];
    return value.startsWith('{')
      ? [...value.matchAll(/"(all(?:Authenticated)?Users)"/g)].map((match) => match[1] ?? '')
      : [];
  }
  if (Array.isArray(value)) return value.flatMap(publicMembers);
  return isRecord(value) ? Object.values(value).flatMap(publicMembers) : [];
}
