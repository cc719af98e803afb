import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('..', import.meta.url));

/** Mocks, and changes of variables, folder, clock, exit code and listeners of the process. */
const CHANGES_ITS_PROCESS = [
  /\bvi\.(?:mock|doMock|stubEnv|stubGlobal|useFakeTimers|setSystemTime|spyOn|resetModules)\b/,
  /\bprocess\.(?:chdir|umask|exitCode|on|once|emit)\b/,
  /\bprocess\.env(?:\.\w+|\[[^\]]+\]) (?:\?\?|\|\|)?= |\b(?:delete |assign\(|deleteProperty\()process\.env\b/,
];

/** A shared process loads a helper once: only the first test file would get its hooks. */
const HOOK = /^(?:before|after)(?:All|Each)\(/m;

/**
 * The unit tests that can share a process, because neither they nor their helpers change it. Loading the sources takes
 * longer than most of their tests. Paths are relative to the project.
 */
export function sharingAProcess(): string[] {
  const texts = new Map<string, string>();
  const textOf = (file: string): string => {
    if (!texts.has(file)) texts.set(file, readFileSync(file, 'utf8'));
    return texts.get(file) ?? '';
  };
  const shares = (test: string): boolean => {
    const files = new Set([test]);
    for (const file of files) {
      const text = textOf(file);
      if (CHANGES_ITS_PROCESS.some((sign) => sign.test(text)) || (file !== test && HOOK.test(text))) return false;
      for (const helper of helpersOf(file, text)) files.add(helper);
    }
    return true;
  };
  return readdirSync(join(ROOT, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test.ts') && !name.startsWith('e2e/'))
    .map((name) => join(ROOT, 'test', name))
    .filter(shares)
    .map((file) => relative(ROOT, file));
}

function helpersOf(file: string, text: string): string[] {
  return [...text.matchAll(/(?:from |import[ (])'(\.[^']+)\.js'/g)]
    .map(([, name]) => join(dirname(file), `${name}.ts`))
    .filter((helper) => helper.startsWith(join(ROOT, 'test')) && existsSync(helper));
}
