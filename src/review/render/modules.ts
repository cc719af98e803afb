import { joined, type SafeText, say } from '../mask/safe-text.js';
import type { Change } from '../model.js';
import { rememberedWith } from '../value/remembered.js';
import { KINDS } from './words.js';

/** The changes of one module. */
export interface ModuleChanges {
  /** Address of the module; null for the root, and where the changes of all modules stand together. */
  readonly module: SafeText | null;
  /** Indexes in the list of changes, in its order. */
  readonly indexes: readonly number[];
}

/** With fewer changes for each module than this, headings of modules would only make the list longer. */
const FEWEST = 3;

/**
 * The changes by module, in the order of their gravest ones. Instances of a module stand together: what happens to them is
 * usually the same, and can be told at once.
 */
export const modulesOf = rememberedWith((changes: readonly Change[]): readonly ModuleChanges[] => {
  const modules = new Map<string, { module: SafeText | null; indexes: number[] }>();
  changes.forEach(({ module }, index) => {
    const name = module === null ? null : withoutKeys(module);
    const known = modules.get(name ?? '');
    if (known === undefined) modules.set(name ?? '', { module: name, indexes: [index] });
    else known.indexes.push(index);
  });
  if (modules.size > 1 && changes.length >= FEWEST * modules.size) return [...modules.values()];
  return [{ module: null, indexes: [...changes.keys()] }];
});

/** The address below the heading of a module. Of an instance of a module, the whole address is needed. */
export function addressIn({ module }: ModuleChanges, { address }: Change): SafeText {
  return (module !== null && address.startsWith(`${module}.`) ? address.slice(module.length + 1) : address) as SafeText;
}

function withoutKeys(module: SafeText): SafeText {
  return module.replace(/\[(?:"(?:[^"\\]|\\.)*"|\d+)\]/g, '') as SafeText;
}

/** "3 create, 1 update". */
export function kindsOf(changes: readonly Change[]): SafeText {
  const counts = new Map<Change['kind'], number>();
  for (const { kind } of changes) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  return joined(
    [...counts].map(([kind, count]) => say`${count} ${KINDS[kind] as SafeText}`),
    ', ',
  );
}

/** How many objects of each type change in one way. */
export interface TypeCounts {
  readonly kind: Change['kind'];
  readonly count: number;
  /** Most frequent first. */
  readonly types: readonly { readonly type: SafeText; readonly count: number }[];
}

/** The changes counted by kind and type, in the order of the list. */
export function typesOf(changes: readonly Change[]): TypeCounts[] {
  const kinds = new Map<Change['kind'], Map<SafeText, number>>();
  for (const { kind, type, mode } of changes) {
    const types = kinds.get(kind) ?? new Map<SafeText, number>();
    const name = mode === 'data' ? say`data.${type}` : type;
    kinds.set(kind, types.set(name, (types.get(name) ?? 0) + 1));
  }
  return [...kinds].map(([kind, types]) => ({
    kind,
    count: [...types.values()].reduce((sum, count) => sum + count, 0),
    types: [...types].map(([type, count]) => ({ type, count })).sort((a, b) => b.count - a.count),
  }));
}
