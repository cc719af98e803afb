import type { Colour, Paint } from '../../../schema/index.js';
import { counted, listed } from '../../mask/safe-text.js';
import type { Change, Review } from '../../model.js';
import { explanationOf, notListed } from '../details.js';
import { foldChanges, withoutComputed } from '../fold.js';
import { rowsOf } from '../groups.js';
import { attributeLines } from '../markdown/change.js';
import { typesOf } from '../modules.js';
import { KIND_SIGNS, KINDS, signOf } from '../words.js';

const MOST_KEYS = 5;

/** The changes below an overview: Quorate's routine ones take one line per kind. */
export function foldedBlocks(changes: readonly Change[], paint: Paint): string[] {
  const { shown, folded } = foldChanges(changes);
  return [...changeBlocks(shown, paint), ...countLines(folded, paint)];
}

/** The changes of a plan without an overview: those that a finding summarizes take one line per kind. */
export function summarizedBlocks(changes: readonly Change[], paint: Paint): string[] {
  const [shown, folded] = [changes.filter((one) => !one.summarized), changes.filter((one) => one.summarized)];
  return [...changeBlocks(shown, paint), ...countLines(folded, paint)];
}

function countLines(changes: readonly Change[], paint: Paint): string[] {
  return typesOf(changes).map(({ kind, types }) => {
    const sign = kind === 'replace' ? '+/-' : KIND_SIGNS[kind];
    const names = types.map(({ type, count }) => (count === 1 ? type : `${count} ${type}`));
    return `  ${paint(KIND_COLOURS[kind], `${sign.padStart(3)} ${KINDS[kind]}`)} ${names.join(', ')}`;
  });
}

/** One object and the reason for its change. */
export function changeLine(change: Change, paint: Paint): string {
  const colour = KIND_COLOURS[change.kind];
  const explanation = explanationOf(change);
  const why = explanation === '' ? '' : paint('dim', ` — ${explanation}`);
  const what = change.subject === undefined ? '' : ` ${change.subject}`;
  return `  ${paint(colour, `${signOf(change).padStart(3)} ${KINDS[change.kind]}`)} ${paint('bold', change.address)}${what}${why}`;
}

const KIND_COLOURS: Readonly<Record<Change['kind'], Colour>> = {
  create: 'green',
  import: 'green',
  update: 'yellow',
  replace: 'red',
  delete: 'red',
  forget: 'magenta',
  move: 'cyan',
  read: 'cyan',
  'no-op': 'dim',
};

/** One block for each object. A large group of similar objects is one block. */
function changeBlocks(all: readonly Change[], paint: Paint): string[] {
  const changes = all.map(withoutComputed);
  return rowsOf(changes).flatMap((row) => {
    const group = typeof row === 'number' ? { indexes: [row] } : row;
    const members = group.indexes.flatMap((index) => changes[index] ?? []);
    const [first] = members;
    if (first === undefined || !('name' in group)) return members.map((change) => changeBlock(change, paint, false));
    const common = first.attributes.filter((attribute) => members.every((change) => hasSame(change, attribute)));
    const why = group.why === '' ? '' : paint('dim', ` — ${group.why}`);
    const head = `${paint(KIND_COLOURS[group.kind], `${signOf(first).padStart(3)} ${KINDS[group.kind]}`)} ${paint('bold', `${group.count} × ${group.name}`)}`;
    return [
      [
        `  ${head}: ${listed(group.keys, MOST_KEYS)}${why}`,
        ...(group.kind === 'delete' || group.kind === 'forget' ? [] : attributes(common, paint)),
        paint('dim', '        --verbose lists each of them'),
      ].join('\n'),
    ];
  });
}

function hasSame({ attributes: list }: Change, { path, before, after }: Change['attributes'][number]): boolean {
  return list.some((other) => other.path === path && other.before === before && other.after === after);
}

/** One object with its attributes. @param verbose also those that do not change */
export function changeBlock(change: Change, paint: Paint, verbose: boolean): string {
  const lines = [changeLine(change, paint)];
  if (change.kind !== 'delete' && change.kind !== 'forget') lines.push(...attributes(change.attributes, paint));
  const missing = notListed(change);
  if (missing.changed > 0)
    lines.push(paint('dim', `        not listed: ${counted(missing.changed, 'more attribute')}`));
  if (verbose) {
    lines.push(...change.unchanged.map(({ path, value }) => paint('dim', `          ${path}: ${value}`)));
    if (missing.unchanged > 0) lines.push(paint('dim', `          … ${missing.unchanged} more unchanged`));
  }
  return lines.join('\n');
}

function attributes(list: Change['attributes'], paint: Paint): string[] {
  return list.flatMap(attributeLines).map((text) => {
    const shown = `        ${text.replaceAll('\n', '⏎')}`;
    if (text.startsWith('+')) return paint('green', shown);
    if (text.startsWith('-')) return paint('red', shown);
    return text.startsWith('!') ? paint('yellow', shown) : paint('dim', shown);
  });
}

/** One output with its values. */
export function outputBlock({ name, kind, attributes: list }: Review['outputs'][number], paint: Paint): string {
  return [`  ${paint('bold', name)} ${paint('dim', KINDS[kind])}`, ...attributes(list, paint)].join('\n');
}
