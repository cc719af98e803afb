import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** What `restore-process.ts` cannot undo: mocks of modules, and changes of the process's directory, mask and listeners. */
const CHANGES_ITS_PROCESS = [/\bvi\.(?:mock|doMock|resetModules)\b/, /\bprocess\.(?:chdir|umask|on|once|emit)\b/];

/** Sign-ins and the clouds' SDKs keep the first credentials that they find. */
const SIGNS_IN = /\b(?:AWS|ARM|AZURE|GOOGLE)_[A-Z_]+/;

/** A shared process loads a helper once: only the first test file would get its hooks. */
const HOOK = /^(?:before|after)(?:All|Each)\(/m;

/**
 * The tests below a directory that can share a process, as neither they nor their helpers change it for good.
 * Loading the sources takes longer than most of their tests. Paths are relative to the project.
 */
export function sharingAProcess(directory: string): string[] {
  const texts = new Map<string, string>();
  const textOf = (file: string): string => {
    if (!texts.has(file)) texts.set(file, readFileSync(file, 'utf8'));
    return texts.get(file) ?? '';
  };
  const shares = (test: string): boolean => {
    const files = new Set([test]);
    for (const file of files) {
      const text = textOf(file);
      if ([...CHANGES_ITS_PROCESS, SIGNS_IN].some((sign) => sign.test(text)) || (file !== test && HOOK.test(text)))
        return false;
      for (const helper of helpersOf(file, text)) files.add(helper);
    }
    return true;
  };
  return readdirSync(join(ROOT, directory), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => join(ROOT, directory, name))
    .filter(shares)
    .map((file) => relative(ROOT, file));
}

function helpersOf(file: string, text: string): string[] {
  return [...text.matchAll(/(?:from |import[ (])'(\.[^']+)\.js'/g)]
    .map(([, name]) => join(dirname(file), `${name}.ts`))
    .filter((helper) => helper.startsWith(join(ROOT, 'test')) && existsSync(helper));
}
