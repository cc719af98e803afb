import type { Change } from '../../model.js';
import { type Group, groupsOf, rowsOf } from '../groups.js';
import { addressIn, kindsOf, type ModuleChanges, modulesOf, typesOf } from '../modules.js';
import { KINDS } from '../words.js';
import { addChange, lineOf } from './change.js';
import { code, htmlCode, htmlProse, prose } from './escape.js';
import type { Level } from './levels.js';
import type { Sheet } from './sheet.js';

const MOST_MODULES = 300;

/** Adds the planned changes, as detailed as the level allows. */
export function addChanges(sheet: Sheet, title: string, changes: readonly Change[], level: Level): void {
  if (changes.length === 0) return;
  sheet.add('', `#### ${title} (${changes.length})`);
  if (level.glance) addGlance(sheet, changes);
  if (level.changes === 'none') return;
  if (level.changes === 'modules') addModules(sheet, changes);
  else {
    const modules = modulesOf(changes);
    for (const module of modules) {
      const own = module.indexes.flatMap((index) => changes[index] ?? []);
      if (modules.length > 1)
        sheet.add('', `**${module.module === null ? 'Root module' : code(module.module)}** · ${prose(kindsOf(own))}`);
      addModule(sheet, own, module, level);
    }
  }
}

/** Adds the rows of one module one by one: the sheet throws as soon as there is no room left. */
function addModule(sheet: Sheet, changes: readonly Change[], module: ModuleChanges, level: Level): void {
  if (level.changes === 'lines') sheet.add('');
  const add = (index: number) => {
    const change = changes[index];
    if (change === undefined) return;
    const address = addressIn(module, change);
    if (level.changes === 'attributes') addChange(sheet, change, level.unchanged, address);
    else sheet.add(lineOf(change, address));
  };
  for (const row of rowsOf(changes)) {
    if (typeof row === 'number') {
      add(row);
      continue;
    }
    // A large group is one row, which opens to show its objects.
    const { kind, name, count, indexes } = row;
    sheet.add('', `<details><summary>${count} × ${htmlProse(KINDS[kind])} ${htmlCode(name)}</summary>`, '');
    for (const index of indexes) add(index);
    sheet.add('', '</details>', '');
  }
}

function addModules(sheet: Sheet, changes: readonly Change[]): void {
  const modules = new Map<string, Change[]>();
  for (const change of changes) {
    const name = change.module ?? '(root)';
    const known = modules.get(name);
    if (known === undefined) modules.set(name, [change]);
    else known.push(change);
  }
  const sorted = [...modules].sort(([, a], [, b]) => b.length - a.length);
  sheet.add('', '| Module | Changes |', '| --- | --- |');
  for (const [name, own] of sorted.slice(0, MOST_MODULES)) sheet.add(`| ${code(name)} | ${kindsOf(own)} |`);
  const rest = sorted.slice(MOST_MODULES);
  if (rest.length > 0) {
    const count = rest.reduce((sum, [, own]) => sum + own.length, 0);
    sheet.add(`| ${rest.length} more modules | ${count} changes |`);
  }
}

const MOST_KEYS = 7;
const MOST_TYPES = 12;

/** With more rows than this, the changes are counted by type instead. */
const MOST_ROWS = 8;

/** Adds a short table of what happens to which objects, and why; none if it would be as long as the list itself. */
function addGlance(sheet: Sheet, changes: readonly Change[]): void {
  const groups = groupsOf(changes);
  if (groups.length > MOST_ROWS) {
    addTypes(sheet, changes);
    return;
  }
  if (groups.every(({ count }) => count === 1)) return;
  sheet.add('', '| | What | Which | Why |', '| ---: | --- | --- | --- |');
  for (const group of groups) sheet.add(rowOf(group));
}

function addTypes(sheet: Sheet, changes: readonly Change[]): void {
  sheet.add('');
  for (const { kind, count, types } of typesOf(changes)) {
    const some = types.slice(0, MOST_TYPES).map(({ type, count: of }) => `${of === 1 ? '' : `${of} `}${prose(type)}`);
    const more = types.length > MOST_TYPES ? [`${types.length - MOST_TYPES} more types`] : [];
    sheet.add(`- ${count} **${prose(KINDS[kind])}**: ${[...some, ...more].join(', ')}`);
  }
}

function rowOf({ kind, name, count, keys, why }: Group): string {
  const some = keys.slice(0, MOST_KEYS).map((key) => code(key));
  const more = keys.length > MOST_KEYS ? [`${keys.length - MOST_KEYS} more`] : [];
  const which = keys.length === 0 ? '' : `: ${[...some, ...more].join(', ')}`;
  return `| ${count} | **${prose(KINDS[kind])}** | ${code(name)}${which} | ${prose(why)} |`;
}
