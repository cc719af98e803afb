import { readFileSync } from 'node:fs';
import { parseEmbedded } from '../../value/embedded.js';
import { field, stringField } from '../../value/json.js';
import { type Forge, GITLAB } from './forge.js';

/** Order of workflow runs: a later run, or a later attempt of the same run, replaces what an earlier one posted. */
export interface RunKey {
  readonly id: number;
  readonly attempt: number;
}

/** What a job on GitHub Actions or GitLab CI knows about itself. */
export interface GitHubContext {
  /** @default GitHub */
  readonly forge?: Forge;
  readonly apiUrl: string;
  /** `owner/name`. */
  readonly repository: string;
  /** Null when the job has no token, as on forks with restricted workflows. */
  readonly token: string | null;
  readonly run: RunKey;
  /** URL of the workflow run; null outside of a run. */
  readonly runUrl: string | null;
  readonly event: unknown;
  /** Commit that the job runs for. For a pull request, this is the merge commit that GitHub makes for testing. */
  readonly sha: string | null;
  /** File that becomes the summary of the step. */
  readonly summaryFile: string | null;
  /** File that passes results to later steps. */
  readonly outputFile: string | null;
}

/** Reads the variables that GitHub Actions sets; `GITHUB_API_URL` makes it work on GitHub Enterprise as well. */
export function githubContext(env: NodeJS.ProcessEnv): GitHubContext {
  const optional = (name: string) => env[name] || null;
  const server = env['GITHUB_SERVER_URL'] || 'https://github.com';
  const repository = env['GITHUB_REPOSITORY'] || '';
  const id = Number(env['GITHUB_RUN_ID'] || 0);
  return {
    apiUrl: (env['GITHUB_API_URL'] || 'https://api.github.com').replace(/\/+$/, ''),
    repository,
    token: env['GITHUB_TOKEN'] || env['GH_TOKEN'] || null,
    run: { id, attempt: Number(env['GITHUB_RUN_ATTEMPT'] || 1) },
    runUrl: id === 0 ? null : `${server}/${repository}/actions/runs/${id}`,
    event: eventOf(optional('GITHUB_EVENT_PATH')),
    sha: optional('GITHUB_SHA'),
    summaryFile: optional('GITHUB_STEP_SUMMARY'),
    outputFile: optional('GITHUB_OUTPUT'),
  };
}

/**
 * The same for a job on GitLab CI. `CI_JOB_TOKEN` may not write notes, so `GITLAB_TOKEN` has to hold an access token of
 * the project with the scope `api`.
 */
export function gitlabContext(env: NodeJS.ProcessEnv): GitHubContext {
  const request = Number(env['CI_MERGE_REQUEST_IID'] || mergeRequestOfBranch(env) || 0);
  return {
    forge: GITLAB,
    apiUrl: (env['CI_API_V4_URL'] || 'https://gitlab.com/api/v4').replace(/\/+$/, ''),
    repository: env['CI_PROJECT_ID'] || '',
    token: env['GITLAB_TOKEN'] || null,
    run: { id: Number(env['CI_PIPELINE_ID'] || 0), attempt: Number(env['CI_JOB_ID'] || 1) },
    runUrl: env['CI_JOB_URL'] || null,
    event: request === 0 ? null : { pull_request: { number: request } },
    sha: env['CI_MERGE_REQUEST_SOURCE_BRANCH_SHA'] || env['CI_COMMIT_SHA'] || null,
    summaryFile: null,
    outputFile: null,
  };
}

/** A branch pipeline lists its merge requests as `group/project!7,…`. With several, or one in another project, none is chosen. */
function mergeRequestOfBranch(env: NodeJS.ProcessEnv): string | undefined {
  const [, project, number] = /^([^,!]+)!(\d+)$/.exec(env['CI_OPEN_MERGE_REQUESTS'] ?? '') ?? [];
  return project === env['CI_PROJECT_PATH'] ? number : undefined;
}

/** Number of the pull request; null when the event does not contain it. */
export function pullRequestOfEvent(event: unknown): number | null {
  const candidates = [field(field(event, 'pull_request'), 'number'), field(field(event, 'issue'), 'number')];
  return candidates.find((number): number is number => typeof number === 'number') ?? null;
}

/** What a CI job reports about the branch that its change is meant for. */
interface JobTarget {
  /** Commits of the target and the source branch; undefined outside of a pull request. */
  readonly pullRequest: { readonly base: string | undefined; readonly head: string | undefined } | undefined;
  readonly defaultBranch: string | undefined;
}

/** Reads the variables of GitHub Actions and of GitLab CI. */
export function targetOfJob(env: NodeJS.ProcessEnv): JobTarget {
  const { event } = githubContext(env);
  const [pull, group] = [field(event, 'pull_request'), field(event, 'merge_group')];
  const defaultBranch =
    stringField(field(event, 'repository'), 'default_branch') ?? (env['CI_DEFAULT_BRANCH'] || undefined);
  if (pull !== undefined || group !== undefined) {
    const base = stringField(field(pull, 'base'), 'sha') ?? stringField(group, 'base_sha');
    return { pullRequest: { base, head: stringField(field(pull, 'head'), 'sha') }, defaultBranch };
  }
  if (!env['CI_MERGE_REQUEST_IID']) return { pullRequest: undefined, defaultBranch };
  const base = env['CI_MERGE_REQUEST_TARGET_BRANCH_SHA'] || env['CI_MERGE_REQUEST_DIFF_BASE_SHA'] || undefined;
  return { pullRequest: { base, head: undefined }, defaultBranch };
}

/** Branch and commit of a finished workflow: all that its event says about a pull request from a fork. */
export function headOfWorkflowRun(event: unknown): { readonly head: string; readonly sha: string } | null {
  const run = field(event, 'workflow_run');
  const owner = stringField(field(field(run, 'head_repository'), 'owner'), 'login');
  const [branch, sha] = [stringField(run, 'head_branch'), stringField(run, 'head_sha')];
  return owner === undefined || branch === undefined || sha === undefined ? null : { head: `${owner}:${branch}`, sha };
}

/**
 * True for a job that runs because a workflow of a pull request has ended. It has the rights of the repository, and the
 * artifacts that it reads were written by code that nobody has approved.
 */
export function followsPullRequest(event: unknown): boolean {
  const run = field(event, 'workflow_run');
  return run !== undefined && /^pull_request/.test(stringField(run, 'event') ?? 'pull_request');
}

/**
 * The commit that readers know: the head of the pull request, not the merge commit that GitHub makes for testing.
 *
 * @returns undefined when the job knows no commit
 */
export function commitOf({ event, sha }: GitHubContext): string | undefined {
  const head = stringField(field(field(event, 'pull_request'), 'head'), 'sha');
  const commit = head ?? headOfWorkflowRun(event)?.sha ?? sha ?? '';
  return /^[0-9a-f]{40,64}$/.test(commit) ? commit : undefined;
}

function eventOf(path: string | null): unknown {
  if (path === null) return null;
  try {
    return parseEmbedded(readFileSync(path, 'utf8')) ?? null;
  } catch {
    return null; // Without an event file, the caller can still pass the number of the pull request.
  }
}
