// Judges the changed arguments of a `vault` resource by their meaning in the table.

import { groupBy } from '../../../lib/index.js';
import { parseDuration } from '../../../schema/index.js';
import type { Reviewed } from '../../changes/resource-change.js';
import type { Masker } from '../../mask/masker.js';
import { listed, type SafeText, say } from '../../mask/safe-text.js';
import { canonical } from '../../value/equal.js';
import { field, isRecord, isUnset, type JsonRecord } from '../../value/json.js';
import { UNKNOWN } from '../../value/show.js';
import type { Code } from '../catalogue.js';
import type { Draft } from '../draft.js';
import type { Surroundings } from '../security/surroundings.js';
import { isKnownType, isTrueByDefault, type Meaning, meaningOf } from './table.js';

/** A finding, and the arguments that it explains. */
export interface ArgumentFinding extends Draft {
  readonly about: readonly string[];
}

type Effect = Exclude<Meaning, 'harmless' | 'elsewhere'> | 'shorter' | 'unknown';

const EFFECTS: Readonly<Record<Effect, readonly [Code, SafeText]>> = {
  trust: ['QRV-TRUST-CHANGED', say`this changes who or what is trusted`],
  lifetime: ['QRV-SETTING-WEAKER', say`credentials may stay valid for longer`],
  shorter: ['QRV-CLIENTS-BREAK', say`credentials expire sooner`],
  clients: ['QRV-CLIENTS-BREAK', say`clients must call differently, or get other answers`],
  rights: ['QRV-TRUST-CHANGED', say`this changes what its credentials allow`],
  safety: ['QRV-SETTING-WEAKER', say`a check or a protection may get weaker`],
  unknown: ['QRV-VALUE-UNKNOWN', say`no rule knows what this means`],
};

const LOGIN = /_auth_backend_role$|^vault_jwt_auth_backend$|_alias$/;
/** Creating one of these overwrites a setting of something that may be in use. */
const SETTING = /_config(?:_|$)|^vault_generic_endpoint$/;
const LONGEST_QUOTE = 60;

/** Findings for the arguments that no other finding explains. */
export function argumentFindings(
  item: Reviewed,
  others: readonly ArgumentFinding[],
  around: Surroundings,
  masker: Masker,
): Draft[] {
  const { raw, change } = item;
  const { address } = change;
  const isCreated = change.kind === 'create';
  if (isCreated && !isKnownType(raw.type))
    return others.length > 0
      ? []
      : [{ code: 'QRV-VALUE-UNKNOWN', address, title: say`no rule knows the arguments of ${change.type}` }];
  const isUnused = isCreated && (!SETTING.test(raw.type) || others.length > 0 || around.isNew(raw, ['backend']));
  const [before, after] = [argumentsOf(raw.change.before), argumentsOf(item.after)];
  const changed = Object.keys({ ...before, ...after })
    .filter((name) => !others.some(({ about }) => about.includes(name)))
    .filter((name) => after[name] !== UNKNOWN || (around.isWritten(raw, name) ?? change.kind === 'update'))
    .filter((name) => comparable(raw.type, name, before[name]) !== comparable(raw.type, name, after[name]));
  const byEffect = groupBy(changed, (name): string[] => [effectOf(raw.type, name, before[name], after[name])]);
  const findings = Object.entries(EFFECTS).flatMap(([effect, [code, reason]]): Draft[] => {
    const names = byEffect.get(effect) ?? [];
    if (names.length === 0 || (isUnused && effect !== 'unknown')) return [];
    return [
      {
        code,
        address,
        title: say`${listed(
          names.map((name) => editOf(item, name, masker)),
          3,
        )}: ${reason}`,
      },
    ];
  });
  if (!isCreated || !LOGIN.test(raw.type) || others.length > 0) return findings;
  return [...findings, { code: 'QRV-TRUST-CHANGED', address, title: say`a new way to log in is added` }];
}

/** With the members of the blocks that the table has. */
function argumentsOf(values: unknown): JsonRecord {
  const blocks = ['tune', 'postgresql'].flatMap((name) => field(values, name));
  return Object.assign({}, ...[values, ...blocks].filter(isRecord));
}

/** Equal for values that mean the same. The provider stores zero for what is not set, and most of its lists are sets. */
function comparable(type: string, name: string, value: unknown): string {
  if (isUnset(value)) return isTrueByDefault(type, name) ? 'true' : '';
  if (Array.isArray(value) && !name.endsWith('_statements')) return value.map(canonical).sort().join();
  return typeof value === 'object' ? canonical(value) : String(value).replace(/^(?:0|false)$/, '');
}

function effectOf(type: string, name: string, before: unknown, after: unknown): Effect | Meaning {
  const meaning = meaningOf(type, name) ?? 'unknown';
  // A periodic token lives for as long as it is renewed, and zero means no limit or an inherited one.
  const [old, next] = [before, after].map((value) => parseDuration(String(value)));
  const isShorter = old && (next ? next < old : name === 'token_period');
  return meaning === 'lifetime' && isShorter ? 'shorter' : meaning;
}

function editOf({ change }: Reviewed, name: string, masker: Masker): SafeText {
  const shown = change.attributes.find(
    ({ path, sensitive }) => !sensitive && (path === name || path.endsWith(`.${name}`)),
  );
  const values = shown && say`${shown.before ?? say`not set`} → ${shown.after ?? say`not set`}`;
  return values && values.length <= LONGEST_QUOTE ? say`${masker.text(name)} ${values}` : masker.text(name);
}
