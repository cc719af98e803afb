// Which commit an offline review compares the working tree with.
import { QuorateError } from '../../schema/index.js';
import { git, repositoryOf } from '../repository.js';

const UNSHALLOW = 'run `git fetch --unshallow origin BRANCH`, and use --against FETCH_HEAD.';

/** What `--against` stands for. */
export interface BaseRevision {
  /** The root of the working tree. */
  readonly repository: string;
  /** The commit that the option names. */
  readonly named: string;
  /** The commit to compare with. */
  readonly commit: string;
  /** How reports call it. */
  readonly label: string;
}

/**
 * A branch stands for its merge base with the working tree, so that what others have merged since is not shown as undone.
 * Any other revision, such as a tag or the ID of a commit, stands for itself.
 *
 * @throws QuorateError `QRT-REVIEW-BASE`
 */
export function baseRevision(project: string, revision: string, note: (line: string) => void): BaseRevision {
  const repository = repositoryOf(project);
  if (repository === undefined) {
    const fix = 'Commit the project with git; `git status` shows what is wrong.';
    throw new QuorateError('QRT-REVIEW-BASE', `git finds no repository at ${project}`, fix);
  }
  const named = git(repository, ['rev-parse', '--verify', '--quiet', '--end-of-options', `${revision}^{commit}`]);
  if (named === undefined) {
    const fix = `Check its name. In a shallow clone, ${UNSHALLOW}`;
    throw new QuorateError('QRT-REVIEW-BASE', `this clone has no revision ${revision}`, fix);
  }
  const label = named.startsWith(revision) ? revision.slice(0, 8) : `${revision} (${named.slice(0, 8)})`;
  const exact = { repository, named, commit: named, label };
  const fork = git(repository, ['merge-base', named, 'HEAD']);
  // A shallow clone of a trial merge hides its parents from merge-base.
  const headers = git(repository, ['cat-file', 'commit', 'HEAD'])?.split('\n\n')[0]?.split('\n');
  if (fork === named || headers?.includes(`parent ${named}`)) return exact;
  const ref = git(repository, ['rev-parse', '--verify', '--symbolic-full-name', '--end-of-options', revision]) ?? '';
  const isBranch = revision === 'FETCH_HEAD' || /^refs\/(heads|remotes)\//.test(ref);
  if (isBranch && fork === undefined && git(repository, ['rev-parse', '--is-shallow-repository']) === 'true') {
    const message = `this clone is too shallow to show where the branch left ${revision}`;
    throw new QuorateError('QRT-REVIEW-BASE', message, `To review only the branch's own changes, ${UNSHALLOW}`);
  }
  if (fork === undefined || !isBranch) {
    note(`${label} is not an ancestor of HEAD in this clone, so what only that revision has is shown as undone.`);
    return exact;
  }
  note(`This branch is behind ${label}. Only its own changes are reviewed: merge or rebase before you deploy.`);
  // Reports repeat the label, so a reader who never sees the log learns it too.
  return {
    ...exact,
    commit: fork,
    label: `the merge base with ${revision} (${fork.slice(0, 8)}; this branch is behind)`,
  };
}
