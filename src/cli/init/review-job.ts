// What the CI jobs for GitHub and GitLab have in common.
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { relative } from 'node:path';
import { parseDocument } from 'yaml';
import { decodeText, shellWord } from '../../lib/index.js';
import { repositoryOf } from '../repository.js';
import { lockDirectoryOf, type PackageManager, packageManagerOf } from './package-manager.js';

/** Where a project is in its repository. Paths are relative, and `.` for the same directory. */
export interface Layout {
  /** From the project to the root. */
  readonly root: string;
  /** From the root to the project. */
  readonly project: string;
  /** From the root to the directory of the lock file. */
  readonly packages: string;
  readonly manager: PackageManager;
}

/** A project that is in no repository yet is taken for the root of one. */
export function layoutOf(dir: string): Layout {
  const project = realpathSync(dir);
  const root = repositoryOf(project) ?? project;
  const locked = lockDirectoryOf(project);
  return {
    root: relative(project, root) || '.',
    project: relative(root, project) || '.',
    packages: relative(root, locked?.startsWith(root) ? locked : project) || '.',
    manager: packageManagerOf(project),
  };
}

export const REPORTS = '--out review.json --out review.html';
export const EXIT_CODES =
  'Exit codes: 0 nothing to do, 2 changes, 3 needs approval, 4 blocked; 1 when the review could not be made.';
export const CI_GUIDE = 'node_modules/quorate/docs/guides/existing-ci.md';

/** @param approval how a person starts the job that deploys, if there is one */
export function headerOf({ run }: PackageManager, approval: string | undefined): string {
  const byHand = `download review.json from the job's artifacts, and run: ${run} quorate deploy prod --approved review.json`;
  return `# Reviews every change of prod and its configuration stacks. The review has no access to the cluster.
# After the merge, ${approval ?? byHand}
# See node_modules/quorate/docs/guides/${approval ? 'ci-security' : 'reviews'}.md, and existing-ci.md there.`;
}

/** Asks the base too: otherwise a branch could skip its review by moving the key files. */
export function skipWithoutHolders(base: string, holders: string): string {
  const listed = (revision: string) => `git ls-tree ${revision} -- ${shellWord(holders)}`;
  return `holders=$(${listed(base)} && ${listed('HEAD')}); [ -n "$holders" ] || exit 0 # there is no stack prod yet`;
}

/** The YAML documents of an existing CI file, merged. A missing or invalid file has no keys. */
export function readCiFile(path: string): Record<string, unknown> {
  if (!existsSync(path)) return {};
  try {
    // GitLab's `spec` header is a document of its own.
    const documents = decodeText(readFileSync(path)).split(/^---\s*$/m);
    const options = { logLevel: 'silent', merge: true, uniqueKeys: false } as const;
    return Object.assign({}, ...documents.map((text) => parseDocument(text, options).toJS({ maxAliasCount: -1 })));
  } catch {
    return {};
  }
}

/** The labels that most jobs select their runner with. Those of Windows and macOS cannot run the review. */
export function usualRunner(jobs: readonly (readonly string[])[]): readonly string[] | undefined {
  const usable = jobs.filter((labels) => labels.length > 0 && !/windows|macos|darwin/i.test(labels.join()));
  const uses = (labels: readonly string[]) => usable.filter((other) => other.join() === labels.join()).length;
  return usable.toSorted((a, b) => uses(b) - uses(a))[0];
}
