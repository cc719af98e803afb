// Installs node_modules when it is not what package-lock.json says: the checkout's own, and those of `tools`.
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { root, run } from './child.mjs';

const AWS_BINDINGS = '@cdktf/provider-aws';
const AWS_LINK = join(root, 'node_modules', AWS_BINDINGS);

/** Whether node_modules has what the lock file names. Optional packages may be missing, as on another platform. */
export function isInstalled(dir = root) {
  const installed = join(dir, 'node_modules', '.package-lock.json');
  if (!existsSync(installed)) return false;
  const there = packagesOf(installed);
  return Object.entries(packagesOf(join(dir, 'package-lock.json'))).every(([location, { version, optional }]) => {
    if (location === '') return true;
    return there[location] === undefined ? optional === true : there[location].version === version;
  });
}

/** Runs `npm ci` if needed. Ends the program if that fails. */
export async function install(dir = root, options = []) {
  if (isInstalled(dir)) return;
  process.stderr.write(`Installing ${relative(root, dir) || 'the dependencies'} (npm ci)\n`);
  // Standard output belongs to the command that waits for this.
  const stdio = ['ignore', process.stderr, process.stderr];
  const code = await run('npm', ['ci', '--prefix', dir, '--no-audit', '--no-fund', ...options], { stdio });
  if (code === 0) return;
  process.stderr.write('QRT-INSTALL: npm ci failed\nRead what it says above; it needs a package registry.\n');
  process.exit(code);
}

/**
 * Installs a directory of `tools` if needed, and returns its node_modules.
 *
 * @param {'aws' | 'cdktf' | 'checks'} name
 */
export async function installTools(name) {
  const dir = join(root, 'tools', name);
  await install(dir, ['--ignore-scripts', '--loglevel=error']);
  return join(dir, 'node_modules');
}

/** Installs the AWS constructs if needed, and links them to where the sources find them. */
export async function installAwsBindings() {
  const installed = join(await installTools('aws'), AWS_BINDINGS);
  if (hasAwsBindings()) return;
  mkdirSync(dirname(AWS_LINK), { recursive: true });
  rmSync(AWS_LINK, { force: true });
  symlinkSync(relative(dirname(AWS_LINK), installed), AWS_LINK);
  // This bundle was made without them.
  rmSync(join(root, 'dist', 'stacks.mjs'), { force: true });
}

export function hasAwsBindings() {
  return existsSync(AWS_LINK);
}

function packagesOf(file) {
  return JSON.parse(readFileSync(file, 'utf8')).packages;
}
