// Which repository and branch a project is in, as far as the clone knows. No request is sent.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type CiBranch, ciProblem } from '../../schema/index.js';
import { git, repositoryOf } from '../repository.js';

/** A URL, or the short form `USER@HOST:PATH`. It may hold a token before the host. */
const REMOTE = /^(?:(?<scheme>[\w+]+):\/\/)?(?:[^/]*@)?(?<host>[^:/]+)(?:(?<=\/\/.*):(?<port>\d+))?[:/]\/?(?<path>.*)$/;
/** Hosts for SSH on port 443. */
const ALIASES: Readonly<Record<string, string>> = { 'ssh.github.com': 'github.com', 'altssh.gitlab.com': 'gitlab.com' };

/** The clone's remote, and whether its CI is GitLab's: by the host's name, or else by an existing pipeline. */
export function remoteOf(dir: string) {
  const url = git(dir, ['ls-remote', '--get-url']) ?? '';
  const { scheme = 'ssh', host: written = '', port, path = '' } = REMOTE.exec(url)?.groups ?? {};
  const host = ALIASES[written.toLowerCase()] ?? written.toLowerCase();
  const hasPipeline = existsSync(join(repositoryOf(dir) ?? dir, '.gitlab-ci.yml'));
  const site = port !== undefined && port !== '443' && scheme.startsWith('http') ? `${host}:${port}` : host;
  return {
    host,
    repository: `${site}/${path.replace(/(\.git)?\/*$/, '')}`,
    isGitLab: !host.includes('github') && (host.includes('gitlab') || hasPipeline),
  };
}

/** The option `ci` for the project's repository and its default branch; undefined if no role can trust them. */
export async function ciOf(dir: string): Promise<CiBranch | undefined> {
  const { repository, isGitLab } = remoteOf(dir);
  if (!isGitLab && !repository.startsWith('github.com/')) return undefined;
  const branch = defaultBranchOf(dir);
  if (branch === undefined) return undefined;
  return ciProblem({ repository, branch }) === undefined ? { repository, branch } : undefined;
}

/** The branch that is checked out counts only before the first push: later it may be anybody's feature branch. */
function defaultBranchOf(dir: string): string | undefined {
  const current = git(dir, ['symbolic-ref', '--quiet', '--short', 'HEAD']);
  const remote = git(dir, ['config', `branch.${current}.remote`]) ?? 'origin';
  const prefix = `refs/remotes/${remote}/`;
  const head = git(dir, ['symbolic-ref', '--quiet', `${prefix}HEAD`]);
  if (head?.startsWith(prefix)) return head.slice(prefix.length);
  const refs = git(dir, ['for-each-ref', '--format=%(refname)', prefix, 'refs/heads/'])?.split('\n') ?? [];
  const usual = (within: string) => ['main', 'master'].find((name) => refs.includes(`${within}${name}`));
  const isPushed = refs.some((ref) => ref.startsWith(prefix));
  return isPushed ? usual(prefix) : (usual('refs/heads/') ?? current);
}
