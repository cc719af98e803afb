// Programs from conda-forge that only tests need.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { run } from './child.mjs';

/**
 * Installs a package into the cache, where micromamba is there, and returns its directory; undefined when it cannot be had.
 *
 * @param {string} name
 * @param {string} version
 * @param {string} file that the package has, relative to its directory
 */
export async function fromCondaForge(name, version, file, env = process.env) {
  const dir = join(env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'quorate', `${name}-${version}`);
  if (!existsSync(join(dir, file)) && spawnSync('micromamba', ['--version']).status === 0) {
    const from = ['--override-channels', '--channel', 'conda-forge'];
    await run('micromamba', ['create', '--yes', '--quiet', '--prefix', dir, ...from, `${name}=${version}`]);
  }
  return existsSync(join(dir, file)) ? dir : undefined;
}
