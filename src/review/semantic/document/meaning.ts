import { diffArrays } from 'diff';
import type { Masker } from '../../mask/masker.js';
import { joined, type SafeText, SENSITIVE, say } from '../../mask/safe-text.js';
import { holdsSecret } from '../../mask/sensitive-attributes.js';
import type { DifferenceLine, Meaning } from '../../model.js';
import { type Difference, differences, type Side } from '../../value/difference.js';
import { parseEmbedded } from '../../value/embedded.js';
import { equal } from '../../value/equal.js';
import { showPath } from '../../value/path.js';
import { cut, show, showLines } from '../../value/show.js';

const MOST_LINES = 120;

/** Documents of more characters than this are not compared line by line. */
const LONGEST = 512 * 1024;

/** The difference of two documents: JSON by its paths, anything else line by line. */
export function documentMeaning(before: string | null, after: string | null, masker: Masker): Meaning {
  const json = [before, after].map((text) => (text === null ? null : parseEmbedded(text)));
  if (json.every((value) => value !== undefined)) return jsonMeaning(json[0], json[1], masker);
  if ((before?.length ?? 0) > LONGEST || (after?.length ?? 0) > LONGEST) {
    return meaning('document', say`too long to compare line by line`, []);
  }
  const left = before === null ? null : masker.document(before);
  const right = after === null ? null : masker.document(after);
  if (left === right) return meaning('document', say`only masked parts differ`, []);
  return meaning('document', say`decoded document, line by line`, lineDifference(left, right));
}

/** The difference of two JSON documents. */
export function jsonMeaning(before: unknown, after: unknown, masker: Masker): Meaning {
  if (equal(before, after))
    return { ...meaning('json', say`the same content, written differently`, []), effect: 'equal' };
  const lines = jsonDifference(before ?? undefined, after ?? undefined, masker);
  if (lines.length > 0) return meaning('json', say`JSON, place by place`, lines);
  return { ...meaning('json', say`the same content in another order`, []), effect: 'equal' };
}

function meaning(kind: Meaning['kind'], summary: SafeText, lines: readonly DifferenceLine[]): Meaning {
  return {
    kind,
    effect: 'changed',
    summary,
    lines: lines.slice(0, MOST_LINES),
    omitted: Math.max(0, lines.length - MOST_LINES),
  };
}

/** The difference of two JSON documents by their paths. A different order alone is not a difference. */
function jsonDifference(before: unknown, after: unknown, masker: Masker): DifferenceLine[] {
  const found = differences(
    { value: before, sensitive: false },
    { value: after, sensitive: false },
    undefined,
    () => false,
  );
  return found.flatMap((difference) => linesOfJson(difference, masker));
}

function linesOfJson({ path, action, before, after }: Difference, masker: Masker): DifferenceLine[] {
  if (action === 'same' || action === 'reorder') return [];
  const location = showPath(path, masker);
  const prefix = location === '' ? say`` : say`${location}: `;
  const [name, parent] = [String(path.at(-1) ?? ''), String(path.at(-2) ?? '')];
  const text = (side: Side): SafeText =>
    typeof side.value === 'string' && holdsSecret(name, side.value, parent)
      ? (SENSITIVE as SafeText)
      : show(side.value, { sensitive: side.sensitive }, masker);
  const lines = (sign: '+' | '-', side: Side): DifferenceLine[] => {
    if (side.value === undefined) return [];
    const shown = text(side);
    const block =
      shown.length <= LONGEST_JSON ? undefined : showLines(side.value, { sensitive: side.sensitive }, masker);
    if (block === undefined) return [{ sign, text: joined([prefix, shown], '') }];
    const parts = block.map((line) => ({ sign, text: location === '' ? line : say`  ${line}` }));
    return location === '' ? parts : [{ sign, text: say`${location}:` }, ...parts];
  };
  return [...lines('-', before), ...lines('+', after)];
}

/** Longer JSON is shown part by part. */
const LONGEST_JSON = 60;

/** Unchanged lines that are kept before and after a change. */
const CONTEXT = 2;

/** Longest line that is shown. */
const LONGEST_LINE = 300;

/** Differences that need more edits than this are shown as all old lines, then all new ones. */
const MOST_EDITS = 2_000;

/** The difference of two masked texts line by line, with a little context. */
function lineDifference(before: SafeText | null, after: SafeText | null): DifferenceLine[] {
  const left = linesOf(before);
  const right = linesOf(after);
  const parts = diffArrays(left, right, { maxEditLength: MOST_EDITS });
  if (parts === undefined) return [...left.map((text) => line('-', text)), ...right.map((text) => line('+', text))];
  const lines = parts.flatMap(({ value, added, removed }) =>
    value.map((text) => line(added ? '+' : removed ? '-' : ' ', text)),
  );
  return withContext(lines);
}

function linesOf(text: SafeText | null): SafeText[] {
  return text === null ? [] : (text.split('\n') as SafeText[]);
}

function line(sign: DifferenceLine['sign'], text: SafeText): DifferenceLine {
  return { sign, text: cut(text, LONGEST_LINE) as SafeText };
}

/** Leaves out unchanged lines far from any change, and says how many. */
function withContext(lines: readonly DifferenceLine[]): DifferenceLine[] {
  const near = new Uint8Array(lines.length);
  lines.forEach((entry, index) => {
    if (entry.sign !== ' ') near.fill(1, Math.max(0, index - CONTEXT), index + CONTEXT + 1);
  });
  const result: DifferenceLine[] = [];
  let hidden = 0;
  const flush = () => {
    if (hidden > 0) result.push({ sign: '~', text: say`${hidden} unchanged ${hidden === 1 ? UNIT.one : UNIT.many}` });
    hidden = 0;
  };
  lines.forEach((entry, index) => {
    if (near[index] === 0) hidden += 1;
    else {
      flush();
      result.push(entry);
    }
  });
  flush();
  return result;
}

const UNIT = { one: say`line`, many: say`lines` };
