import { spawnSync } from 'node:child_process';

/** What git prints; undefined if it fails or is not installed. */
export function git(cwd: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): string | undefined {
  const { status, stdout } = spawnSync('git', args, { cwd, encoding: 'utf8', env: { ...process.env, ...env } });
  return status === 0 ? stdout.replace(/\n$/, '') : undefined;
}

/** The root of the working tree that has this directory. */
export function repositoryOf(dir: string): string | undefined {
  return git(dir, ['rev-parse', '--show-toplevel']);
}
