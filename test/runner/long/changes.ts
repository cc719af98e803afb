// Which suites a change can affect.
import { spawnSync } from 'node:child_process';
import { dirname } from 'node:path';
import { importsOf, withHelpers } from '../imports.js';
import type { Suite } from './shards.js';

/**
 * Paths, and the shards that use them. The first matching row counts, and a path without a row affects every shard.
 * A name also stands for the shards that begin with it and a hyphen.
 */
export const USED_BY: readonly (readonly [paths: RegExp, shards: string])[] = [
  [/^(\.ci|\.github|tools\/checks|docs\/decisions|scripts\/trials)\//, ''],
  [/^(CHANGELOG|CONTRIBUTING|SECURITY|docs\/(architecture|figures|testing))\.md$/, ''],
  [/^(biome\.json|knip\.jsonc|\.dependency-cruiser\.cjs)$/, ''],
  [
    /^(docs\/|README\.md|action\.yml)/,
    'administrators adoption aws-guides azure google hosts in-place manual packages parts plugins rehearse servers set-up-servers workloads',
  ],
  [/^src\/(constructs|platforms)\/aws\//, 'aws machines packages parts qemu terraform'],
  [/^src\/(constructs|platforms)\/azure\//, 'azure parts terraform'],
  [/^src\/(constructs|platforms)\/google\//, 'google parts terraform'],
  [/^src\/monitoring\//, 'aws manual monitoring vault vault2'],
  [/^src\/operations\/adopt\/(in-place|preflight)\//, 'adoption aws-guides in-place installations lost-servers manual'],
  [/^src\/operations\/compact\//, 'large manual'],
  [/^src\/operations\/rehearse\//, 'adoption manual rehearse restores'],
  [/^src\/operations\/set-up\//, 'set-up kits'],
  [/^src\/operations\/(kits|offboard)\//, 'kits'],
];

/** Those of the changed files that can affect the suite. Paths are relative to the project. */
export function affecting({ shard, file, env }: Suite, changed: readonly string[]): string[] {
  const own = withHelpers(file);
  const imported = new Set([...own, ...own.flatMap(importsOf)]);
  // Helpers also read files, and start programs, that they do not import.
  const directories = own.map((helper) => `${dirname(helper)}/`).filter((dir) => /^test\/support\/./.test(dir));
  return changed.filter((path) => {
    if (imported.has(path)) return true;
    if (path === 'test/runner/long/settings.ts') return Object.keys(env).length > 0;
    if (path.startsWith('test/')) return directories.some((dir) => path.startsWith(dir));
    const shards = USED_BY.find(([paths]) => paths.test(path))?.[1];
    return shards === undefined || shards.split(' ').some((name) => `${shard}-`.startsWith(`${name}-`));
  });
}

/**
 * The files in which a checkout differs from a commit, including uncommitted and untracked ones.
 *
 * @returns undefined if the checkout does not have the commit
 */
export function changedSince(checkout: string, commit: string): string[] | undefined {
  const tracked = git(checkout, 'diff', '--name-only', '--no-renames', '-z', commit, '--');
  if (tracked === undefined) return undefined;
  const untracked = git(checkout, 'ls-files', '--others', '--exclude-standard', '-z') ?? '';
  return `${tracked}${untracked}`.split('\0').filter(Boolean);
}

/** The checkout's commit, or undefined outside a repository. */
export function headOf(checkout: string): string | undefined {
  return git(checkout, 'rev-parse', '--short=8', 'HEAD')?.trim();
}

function git(cwd: string, ...args: string[]): string | undefined {
  const { status, stdout } = spawnSync('git', args, { cwd, encoding: 'utf8' });
  return status === 0 ? stdout : undefined;
}
