import { lstat, readlink } from 'node:fs/promises';
import { join } from 'node:path';

/** As many links as the kernel follows. */
const MOST_LINKS = 40;

/**
 * Translates a path of another system into a path on this host, where `root` is the directory with that system's root file
 * system. Symbolic links are followed as that system would follow them: none leads out of the directory, neither an
 * absolute one nor one with too many `..`.
 *
 * The directory must not change meanwhile, so that system must not run.
 *
 * @throws Error when links lead in a circle.
 */
export async function pathWithin(root: string, path: string): Promise<string> {
  const ahead = partsOf(path);
  let behind: string[] = [];
  let links = 0;
  for (let part = ahead.shift(); part !== undefined; part = ahead.shift()) {
    if (part === '..') {
      behind.pop();
      continue;
    }
    const here = join(root, ...behind, part);
    if (!(await lstat(here).catch(() => null))?.isSymbolicLink()) {
      behind.push(part);
      continue;
    }
    links += 1;
    if (links > MOST_LINKS) throw new Error(`links in ${root} lead in a circle: ${path}`);
    const target = await readlink(here);
    if (target.startsWith('/')) behind = [];
    ahead.unshift(...partsOf(target));
  }
  return join(root, ...behind);
}

function partsOf(path: string): string[] {
  return path.split('/').filter((part) => part !== '' && part !== '.');
}
