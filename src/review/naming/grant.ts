import type { Masker } from '../mask/masker.js';
import { listed, type SafeText, say } from '../mask/safe-text.js';
import type { ResourceChange } from '../plan/format.js';
import { azureScopeName } from '../semantic/iam/azure.js';
import { type Grant, pairsOf, readableRole, textsIn } from '../semantic/iam/grants.js';
import { isRecord } from '../value/json.js';
import type { Surroundings } from '../verdict/security/surroundings.js';

/** "Reader for Jane Doe on resource group shop"; undefined when the plan does not tell the role. */
export function grantText(
  raw: ResourceChange,
  grant: Grant,
  around: Surroundings,
  masker: Masker,
): SafeText | undefined {
  const { before, after } = raw.change;
  const values = isRecord(after) ? after : before;
  const pairs = pairsOf(grant, values);
  const named = (text: string) => masker.text(around.nameOf(text) ?? text);
  const roles = new Set(pairs.flatMap(({ role }) => (role === undefined ? [] : [named(readableRole(role))])));
  if (roles.size === 0) return undefined;
  const referred = around.referredName(raw, Object.keys(grant.who));
  const who = new Set(pairs.flatMap(({ who: one = referred }) => (one === undefined ? [] : [named(one)])));
  const location = locationOf(raw, values, grant, around, masker);
  return say`${listed([...roles], 3)}${who.size === 0 ? say`` : say` for ${listed([...who], 3)}`}${
    location === undefined ? say`` : say` on ${location}`
  }`;
}

/** Where the role is valid: `project shop`, `resource group logs`; undefined when the plan does not tell it. */
export function locationOf(
  raw: ResourceChange,
  values: unknown,
  { where, within }: Grant,
  around: Surroundings,
  masker: Masker,
): SafeText | undefined {
  for (const [name, kind] of Object.entries({ ...where, ...within })) {
    const [text] = textsIn(values, [name]);
    if (text !== undefined && name === 'scope') return masker.text(azureScopeName(text));
    const found = text ?? around.referredName(raw, [name]);
    if (found !== undefined) return masker.text(kind ? `${kind} ${found}` : found);
  }
  return undefined;
}
