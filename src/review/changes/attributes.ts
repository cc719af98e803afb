import { createHash } from 'node:crypto';
import type { Masker } from '../mask/masker.js';
import { type SafeText, SENSITIVE, say } from '../mask/safe-text.js';
import { holdsSecret, isSensitiveAttribute, soundsSecret } from '../mask/sensitive-attributes.js';
import type { AttributeChange, Change } from '../model.js';
import type { PlannedChange } from '../plan/format.js';
import { type Interpretation, interpret, isMeaningful } from '../semantic/interpret.js';
import { type Difference, differences, type Side } from '../value/difference.js';
import { isUnset } from '../value/json.js';
import { anyMarked, covers } from '../value/marks.js';
import { type Path, pathsFor, within } from '../value/path.js';
import { shorten, show, showLines, UNKNOWN } from '../value/show.js';

/** Attributes of one object that are listed; the rest is only counted. */
const MOST_ATTRIBUTES = 200;
const MOST_UNCHANGED = 40;
const LONGEST_UNCHANGED = 160;

/** The differences of one object. */
export interface AttributeChanges
  extends Pick<Change, 'attributes' | 'unchanged' | 'omitted' | 'omitted_unchanged' | 'omitted_digest'> {
  /** Paths at which the object differs. */
  readonly paths: readonly Path[];
  /** What the differences mean, for the verdicts. */
  readonly meanings: readonly { readonly path: SafeText; readonly interpretation: Interpretation }[];
}

/** Compares before and after of one object. */
export function attributeChanges(type: string, planned: PlannedChange, masker: Masker): AttributeChanges {
  const before = { value: planned.before, sensitive: planned.before_sensitive };
  const after = { value: planned.after, sensitive: planned.after_sensitive };
  const found = differences(
    before,
    after,
    planned.after_unknown,
    (path, ...values) => isMeaningful(type, path) || isHidden(type, path, values),
  );
  const replacing = planned.replace_paths ?? [];
  const shownPath = pathsFor(masker);
  const shown: Difference[] = [];
  const unchanged: Difference[] = [];
  for (const item of found) {
    if (item.action !== 'same' || replacing.some((path) => within(path, item.path))) shown.push(item);
    else if (!isUnset(item.after.value)) unchanged.push(item);
  }
  const meanings: { path: SafeText; interpretation: Interpretation }[] = [];
  const attributes: AttributeChange[] = [];
  const digest = shown.length > MOST_ATTRIBUTES ? createHash('sha256') : undefined;
  for (const item of shown) {
    const path = shownPath(item.path);
    const interpretation = interpret(type, item, masker);
    if (interpretation !== undefined) meanings.push({ path, interpretation });
    const attribute = attributeOf(type, item, path, interpretation, replacing, masker);
    if (attributes.length < MOST_ATTRIBUTES) attributes.push(withLines(attribute, item, masker));
    else digest?.update(JSON.stringify(attribute));
  }
  const moreUnchanged = Math.max(0, unchanged.length - MOST_UNCHANGED);
  return {
    attributes,
    unchanged: unchanged.slice(0, MOST_UNCHANGED).map((item) => ({
      path: shownPath(item.path),
      value: shorten(
        side(item.after, undefined, isHidden(type, item.path, [item.after.value]), masker) ?? say`null`,
        LONGEST_UNCHANGED,
      ),
    })),
    // The fingerprint covers this number.
    omitted: Math.max(0, shown.length - MOST_ATTRIBUTES) + moreUnchanged,
    ...(moreUnchanged === 0 ? {} : { omitted_unchanged: moreUnchanged }),
    omitted_digest: digest?.digest('hex') ?? null,
    paths: shown.map((item) => item.path),
    meanings,
  };
}

function attributeOf(
  type: string,
  item: Difference,
  path: SafeText,
  interpretation: Interpretation | undefined,
  replacing: readonly Path[],
  masker: Masker,
): AttributeChange {
  const hidden = isHidden(type, item.path, [item.before.value, item.after.value]);
  const sensitive = covers(item.before.sensitive) || covers(item.after.sensitive) || hidden;
  const meaning = interpretation?.meaning ?? null;
  return {
    path,
    action: item.action,
    before: side(item.before, undefined, hidden, masker),
    after: side(item.after, item.unknown, hidden, masker),
    unknown: anyMarked(item.unknown),
    sensitive,
    replaces: replacing.some((forcing) => within(item.path, forcing) || within(forcing, item.path)),
    meaning: sensitive ? withoutContent(meaning) : meaning,
  };
}

/** Shorter values are as readable on one line. */
const LONG = 60;

/** Adds the lines of values with an inner structure, such as new blocks. */
function withLines(
  attribute: AttributeChange,
  { before, after, unknown }: Difference,
  masker: Masker,
): AttributeChange {
  if (attribute.sensitive || (attribute.meaning?.lines.length ?? 0) > 0) return attribute;
  const linesOf = (text: string | null, { value, sensitive }: Side, unknowns?: unknown) =>
    (text?.length ?? 0) <= LONG ? undefined : showLines(value, { sensitive, unknown: unknowns }, masker);
  const [old, next] = [linesOf(attribute.before, before), linesOf(attribute.after, after, unknown)];
  if (old === undefined && next === undefined) return attribute;
  return { ...attribute, lines: { ...(old && { before: old }), ...(next && { after: next }) } };
}

/** What a masked value means: of a document, nothing can be said. */
function withoutContent(meaning: AttributeChange['meaning']): AttributeChange['meaning'] {
  return meaning === null || meaning.kind === 'document' || meaning.kind === 'json'
    ? null
    : { ...meaning, lines: [], omitted: 0 };
}

/** One side of an attribute as text; null when the attribute is not set. */
function side({ value, sensitive }: Side, unknown: unknown, hidden: boolean, masker: Masker): SafeText | null {
  if (unknown === true) return UNKNOWN as SafeText;
  if (value === undefined || (value === null && !anyMarked(unknown))) return null;
  if (hidden && !isUnset(value)) return SENSITIVE as SafeText;
  return show(value, { sensitive, unknown }, masker);
}

/** True for values that are masked because of their type or name, even if the provider does not mark them. */
function isHidden(type: string, path: Path, values: readonly unknown[]): boolean {
  const [name, parent] = [path.at(-1), path.at(-2)];
  if (typeof name !== 'string') return false;
  if (path.length === 1 && isSensitiveAttribute(type, name)) return true;
  return values.some((value) =>
    typeof value === 'string'
      ? holdsSecret(name, value, typeof parent === 'string' ? parent : '')
      : // A switch is no secret, and a block can describe a key without holding it.
        !isUnset(value) && typeof value !== 'boolean' && soundsSecret(name) && !name.endsWith('key'),
  );
}
