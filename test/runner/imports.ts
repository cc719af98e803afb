import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The project's directory. */
export const ROOT = fileURLToPath(new URL('../..', import.meta.url));

const texts = new Map<string, string>();

/** The text of a file, read once. The path is relative to the project. */
export function textOf(file: string): string {
  if (!texts.has(file)) texts.set(file, readFileSync(join(ROOT, file), 'utf8'));
  return texts.get(file) ?? '';
}

/** The files of the project that a file imports directly. */
export function importsOf(file: string): string[] {
  return [...textOf(file).matchAll(/(?:from |import[ (])'(\.[^']+)\.js'/g)]
    .map(([, name]) => join(dirname(file), `${name}.ts`))
    .filter((imported) => existsSync(join(ROOT, imported)));
}

/** A test file, and all files below `test/` that it imports, directly or not. */
export function withHelpers(test: string): string[] {
  const files = new Set([test]);
  for (const file of files) {
    for (const imported of importsOf(file)) if (imported.startsWith('test/')) files.add(imported);
  }
  return [...files];
}
