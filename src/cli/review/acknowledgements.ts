// Which acknowledgements count for a change: those of its base (decision 076).
import { existsSync, realpathSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type CommandIO, isCi, textOf } from '../../lib/index.js';
import {
  ACKNOWLEDGEMENT_FILE,
  type AcknowledgementEntry,
  assertNarrow,
  parseAcknowledgements,
  type ReviewEdits,
  targetOfJob,
} from '../../review/index.js';
import { hasCode, QuorateError } from '../../schema/index.js';
import { git, gitBytes, repositoryOf } from '../repository.js';
import { readText } from '../review-input.js';

type IO = Pick<CommandIO, 'cwd' | 'env'>;

/** What a review needs to know about acknowledgements. */
export interface Acknowledged {
  readonly acknowledgements: readonly AcknowledgementEntry[];
  readonly reviewEdits?: ReviewEdits;
}

/**
 * Reads the named file, or the project's own if there is one, as it is in the working tree.
 *
 * @throws QuorateError `QRT-REVIEW-INPUT`, `QRT-REVIEW-ACK`
 */
export function readAcknowledgements(cwd: string, named: string | undefined): AcknowledgementEntry[] {
  const name = named ?? ACKNOWLEDGEMENT_FILE;
  if (named === undefined && !existsSync(resolve(cwd, name))) return [];
  return parseAcknowledgements(readText(resolve(cwd, name)), name);
}

/**
 * The acknowledgements of the base, and what the working tree changes about its own review. The base is the target of the
 * job's pull request, else the compared commit, else the default branch of `origin`.
 *
 * @param named the file of `--ack`
 * @param compared the commit of `--against`
 * @throws QuorateError `QRT-REVIEW-INPUT`, `QRT-REVIEW-ACK`, `QRT-REVIEW-BASE`
 */
export function acknowledgedInBase(io: IO, named: string | undefined, compared?: string): Acknowledged {
  const { cwd } = io;
  const name = named ?? ACKNOWLEDGEMENT_FILE;
  const current = readAcknowledgements(cwd, named);
  const repository = repositoryOf(cwd);
  const path = repository && relative(repository, resolve(realpathSync(cwd), name));
  const isInRepository = path !== undefined && !path.startsWith('../');
  const job = targetOfJob(io.env);
  const isProposed = job.pullRequest !== undefined || compared !== undefined;
  // On a workstation, a file that is shared with nobody is the operator's own decision.
  if (!isProposed && !isCi(io) && !(isInRepository && git(cwd, ['remote']))) return { acknowledgements: current };

  const base = isProposed ? (targetCommit(cwd, job.pullRequest) ?? compared) : defaultBranch(cwd, job.defaultBranch);
  // What the base got after the branch was created is no edit of the branch.
  const fork = base && (git(cwd, ['merge-base', base, 'HEAD']) ?? base);
  const files = isProposed && repository && fork ? changedControls(repository, fork) : [];
  if (base === undefined || fork === undefined || !isInRepository) {
    const uncompared = current.length === 0 ? {} : { uncompared: name };
    return { acknowledgements: [], reviewEdits: { added: [], removed: [], files, ...uncompared } };
  }
  const [acknowledgements, original] = [committed(cwd, base, path), committed(cwd, fork, path)];
  const added = except(current, [...original, ...acknowledgements]);
  assertNarrow(added, name, new Date());
  const removed = except(acknowledgements, [...current, ...except(acknowledgements, original)]);
  return { acknowledgements, reviewEdits: { added, removed, files } };
}

function targetCommit(cwd: string, pullRequest: ReturnType<typeof targetOfJob>['pullRequest']): string | undefined {
  if (pullRequest === undefined) return undefined;
  // The first parent of a trial merge is the target branch, which may be newer than the event reports.
  const isTrialMerge = pullRequest.head !== undefined && commitOf(cwd, 'HEAD^2') === pullRequest.head;
  const revision = isTrialMerge ? 'HEAD^1' : pullRequest.base;
  return revision && commitOf(cwd, revision);
}

function defaultBranch(cwd: string, reported: string | undefined): string | undefined {
  const names = reported === undefined ? ['HEAD', 'main', 'master'] : [reported];
  return names.map((name) => commitOf(cwd, `refs/remotes/origin/${name}`)).find(Boolean);
}

function commitOf(cwd: string, revision: string): string | undefined {
  return git(cwd, ['rev-parse', '--verify', '--quiet', '--end-of-options', `${revision}^{commit}`]);
}

/** A file that is missing or invalid in a commit has no entry that counts. The change that repairs it must be reviewable. */
function committed(cwd: string, commit: string, path: string): AcknowledgementEntry[] {
  const bytes = gitBytes(cwd, ['cat-file', 'blob', `${commit}:${path}`]);
  try {
    return bytes === undefined ? [] : parseAcknowledgements(textOf(bytes), path);
  } catch (error) {
    if (hasCode(error, 'QRT-REVIEW-ACK', 'QRT-ENCODING')) return [];
    throw error;
  }
}

function except(entries: readonly AcknowledgementEntry[], others: readonly AcknowledgementEntry[]) {
  return entries.filter((entry) => !others.some((other) => isDeepStrictEqual(entry, other)));
}

const CI_FILES = ['.github/workflows', '.github/actions', '.gitlab-ci.yml', '.gitlab'];
const CODE_OWNERS = ['CODEOWNERS', '.github/CODEOWNERS', '.gitlab/CODEOWNERS', 'docs/CODEOWNERS'];

/** The changed lists of code owners, and the changed CI files that mention Quorate before or after the change. */
function changedControls(repository: string, commit: string): string[] {
  const paths = [...CI_FILES, ...CODE_OWNERS];
  const listed = git(repository, ['diff', '--name-only', '--no-renames', '-z', commit, '--', ...paths]);
  if (listed === undefined) {
    const fix = 'Use a clone without a filter; `git status` shows what is wrong.';
    throw new QuorateError('QRT-REVIEW-BASE', `git cannot compare the working tree with ${commit}`, fix);
  }
  const mentionsQuorate = (file: string, ...revision: string[]) =>
    git(repository, ['grep', '--quiet', '--ignore-case', 'quorate', ...revision, '--', `:(literal)${file}`]) !==
    undefined;
  return listed
    .split('\0')
    .filter(Boolean)
    .filter((file) => CODE_OWNERS.includes(file) || mentionsQuorate(file, commit) || mentionsQuorate(file));
}
