import { counted, listed } from '../../mask/safe-text.js';
import type { Change } from '../../model.js';
import { notListed, summaryOfChange } from '../details.js';
import { rowsOf } from '../groups.js';
import { kindsOf, modulesOf } from '../modules.js';
import { KINDS } from '../words.js';
import { attributesTable } from './attributes.js';
import { code, text } from './escape.js';

/** One row for each object, by module. A large group of similar objects is one row, which opens to show them. */
export function* changeRows(changes: readonly Change[], prefix: string): Generator<string> {
  const modules = modulesOf(changes);
  if (modules.length === 1) {
    yield* moduleRows(changes, [...changes.keys()], prefix);
    return;
  }
  for (const { module, indexes } of modules) {
    const own = indexes.flatMap((index) => changes[index] ?? []);
    const name = module === null ? 'root module' : `<span class="mono">${text(module)}</span>`;
    yield `<section data-section class="module"><h3>${name} <small>${text(kindsOf(own))}</small></h3>`;
    yield* moduleRows(own, indexes, prefix);
    yield '</section>\n';
  }
}

/** @param indexes - where each change stands in the whole list: the picture of the topology links to it */
function* moduleRows(changes: readonly Change[], indexes: readonly number[], prefix: string): Generator<string> {
  const block = (index: number) => {
    const change = changes[index];
    return change === undefined ? '' : changeBlock(change, `${prefix}change-${indexes[index]}`);
  };
  for (const [index, row] of rowsOf(changes).entries()) {
    if (index > 0) yield '\n';
    if (typeof row === 'number') {
      yield block(row);
      continue;
    }
    const { kind, name, count, keys, why, indexes: members } = row;
    const head =
      `<span class="kind ${kind}">${text(KINDS[kind])}</span><span class="times">${count} ×</span>` +
      `<span class="address mono">${text(name)}</span><span class="why">${text(joinedWith(why, listed(keys, MOST_KEYS)))}</span>`;
    yield `<details class="fold"><summary>${head}</summary>`;
    for (const [nth, index] of members.entries()) yield nth === 0 ? block(index) : `\n${block(index)}`;
    yield '</details>';
  }
}

const MOST_KEYS = 6;

function joinedWith(why: string, keys: string): string {
  return why === '' ? keys : `${keys} — ${why}`;
}

/** One object: a row that opens to show its attributes. */
export function changeBlock(change: Change, id: string): string {
  const explanation = summaryOfChange(change);
  const head =
    `<span class="kind ${change.kind}">${text(KINDS[change.kind])}</span>` +
    `<span class="address mono">${addressOf(change)}</span>` +
    (change.subject === undefined ? '' : `<span class="subject">${text(change.subject)}</span>`) +
    (change.protected && destroys(change)
      ? `<span class="flag">${text(change.stake ?? 'cannot be recreated')}</span>`
      : '') +
    (explanation === '' ? '' : `<span class="why">${text(explanation)}</span>`);
  const body = attributesTable(change.attributes, change.kind) + omitted(change) + unchanged(change);
  const attributes = `id="${id}" class="change" data-item data-kind="${change.kind}"`;
  if (body === '') return `<div ${attributes}><div class="row">${head}</div></div>`;
  return `<details ${attributes}><summary>${head}</summary>${body}</details>`;
}

/** The address, with the part of the module apart: below the heading of the module it is only of use to the search. */
function addressOf({ address, module }: Change): string {
  if (module === null || !address.startsWith(`${module}.`)) return text(address);
  return `<span class="of">${text(module)}.</span>${text(address.slice(module.length + 1))}`;
}

function destroys({ kind }: Change): boolean {
  return kind === 'delete' || kind === 'replace';
}

function omitted(change: Change): string {
  const { changed } = notListed(change);
  return changed === 0 ? '' : `<p class="unchanged">not listed: ${counted(changed, 'more attribute')}</p>`;
}

function unchanged(change: Change): string {
  const { unchanged: more } = notListed(change);
  const { unchanged: same } = change;
  if (same.length === 0) return '';
  const rows = same.map(({ path, value }) => `<dt>${code(path)}</dt><dd>${code(value)}</dd>`).join('');
  const rest = more === 0 ? '' : `<dt>${more} more</dt><dd></dd>`;
  return `<details class="unchanged"><summary>${same.length + more} unchanged</summary><dl>${rows}${rest}</dl></details>`;
}
