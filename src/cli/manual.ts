import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { findProjectDir } from '../environment/index.js';

const INSTALLED = 'node_modules/quorate/docs';

/** The manual's directory, relative to the project. A checkout of Quorate does not install itself. */
export function manualDirOf(cwd: string): string {
  const has = (path: string) => existsSync(join(findProjectDir(cwd), path));
  return !has(INSTALLED) && has('docs/guides') ? 'docs' : INSTALLED;
}
