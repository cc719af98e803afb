import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, textOf, withHelpers } from './imports.js';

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
  return readdirSync(join(ROOT, directory), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => join(directory, name))
    .filter(canShare);
}

function canShare(test: string): boolean {
  return withHelpers(test).every((file) => {
    const signs = [...CHANGES_ITS_PROCESS, SIGNS_IN, ...(file === test ? [] : [HOOK])];
    return !signs.some((sign) => sign.test(textOf(file)));
  });
}
