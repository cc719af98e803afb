import { counted, type SafeText } from '../../mask/safe-text.js';
import type { Review } from '../../model.js';
import { code, shortCommit } from '../../render/markdown/escape.js';
import { renderMarkdown } from '../../render/markdown/render.js';
import { SUMMARY_LIMITS } from '../../render/markdown/sheet.js';
import { field } from '../../value/json.js';
import { GitHubClient, GitHubRefusal } from './client.js';
import { commitOf, type GitHubContext, headOfWorkflowRun, pullRequestOfEvent } from './context.js';
import { GITHUB, GITLAB } from './forge.js';
import { type MarkerKey, markerOf } from './marker.js';
import { appendSummary } from './step-summary.js';
import { type CommentOutcome, postSticky } from './sticky-comment.js';

/** Result of posting. After `read-only`, `rate-limited` and `no-pull-request`, the report remains as an artifact. */
export interface PostResult {
  readonly comment: CommentOutcome | 'read-only' | 'rate-limited' | 'no-pull-request';
  readonly pullRequest: number | null;
  /** Why no comment was posted, for the log. */
  readonly reason: string | null;
  readonly summary: boolean;
}

/** How to post. */
export interface PostOptions {
  /** @default found from the event */
  readonly pullRequest?: number | undefined;
  /** URL of the whole report. @default the page of the workflow run */
  readonly fullReport?: string | undefined;
  /** Commands that apply what was reviewed. @default not shown */
  readonly next?: readonly SafeText[] | undefined;
  /** Waits between attempts. @default real time */
  readonly wait?: (ms: number) => Promise<unknown>;
}

/** Posts a review: one comment that is kept up to date, and the summary of the step. */
export async function postReview(
  review: Review,
  context: GitHubContext,
  options: PostOptions = {},
): Promise<PostResult> {
  const fullReport = options.fullReport ?? context.runUrl ?? undefined;
  const key: MarkerKey = { kind: 'review', environment: review.environment };
  const marker = markerOf(key, context.run);
  const commit = commitOf(context);
  const empty = review.decision === 'nothing' && review.findings.length === 0 && review.counts.move === 0;
  const body = empty
    ? foldedComment(review, marker, commit)
    : renderMarkdown(review, { fullReport, commit, next: options.next, preface: [marker] });
  const summary = appendSummary(context, (bytes) =>
    renderMarkdown(review, { fullReport, commit, next: options.next, limits: { units: SUMMARY_LIMITS.units, bytes } }),
  );
  return { ...(await postComment(context, { key, body, onlyUpdate: empty }, options)), summary };
}

/** Posts the comment of one key, or returns why it cannot be posted. */
export async function postComment(
  context: GitHubContext,
  comment: { readonly key: MarkerKey; readonly body: string; readonly onlyUpdate: boolean },
  options: PostOptions,
): Promise<Omit<PostResult, 'summary'>> {
  const isGitLab = context.forge === GITLAB;
  const [token, repository] = isGitLab ? ['GITLAB_TOKEN', 'CI_PROJECT_ID'] : ['GITHUB_TOKEN', 'GITHUB_REPOSITORY'];
  if (context.token === null) return { comment: 'read-only', pullRequest: null, reason: `the job has no ${token}` };
  if (context.repository === '')
    return { comment: 'no-pull-request', pullRequest: null, reason: `${repository} is not set` };
  const client = new GitHubClient(context, options.wait);
  let pullRequest = options.pullRequest ?? null;
  try {
    pullRequest ??= await findPullRequest(client, context);
    if (pullRequest === null)
      return { comment: 'no-pull-request', pullRequest, reason: 'the job belongs to no pull request' };
    // GitLab executes lines that begin with a slash as commands.
    const body = isGitLab ? comment.body.replace(/^\/(?=[a-z])/gm, ' /') : comment.body;
    const { repository: location, run } = context;
    const outcome = await postSticky(client, { ...comment, body, repository: location, pullRequest, run });
    return { comment: outcome, pullRequest, reason: null };
  } catch (error) {
    if (!(error instanceof GitHubRefusal)) throw error;
    if (error.readOnly) return { comment: 'read-only', pullRequest, reason: error.message };
    if (error.limited) return { comment: 'rate-limited', pullRequest, reason: error.message };
    throw error;
  }
}

/** The comment for a plan that has become empty: one folded line. */
function foldedComment(review: Review, marker: string, commit?: string): string {
  const where = review.environment === null ? '' : ` · ${review.environment.replace(/[^\w.-]/g, '_')}`;
  const of = commit === undefined ? '' : ` of commit ${shortCommit(commit)}`;
  const same =
    review.plan.base === undefined
      ? `${counted(review.counts.unchanged, 'object is', 'objects are')} as the configuration${of} says`
      : `The configuration${of} changes nothing of ${code(review.plan.base)}`;
  return [
    marker,
    `<details><summary>🟢 Quorate review${where} · nothing to do</summary>`,
    '',
    `${same}. Fingerprint ${code(review.fingerprint)}.`,
    '',
    '</details>',
    '',
  ].join('\n');
}

/**
 * The pull request that a job belongs to; null when there is none.
 *
 * Taken from the event if the event names it, else from the branch of the finished workflow (`workflow_run`), else from
 * the commit: after a merge, only the commit leads from the apply to the pull request.
 */
async function findPullRequest(client: GitHubClient, context: GitHubContext): Promise<number | null> {
  const named = pullRequestOfEvent(context.event);
  if (named !== null) return named;
  const { repository, sha, forge = GITHUB } = context;
  // A GitLab pipeline for a merge request always names it, so there is nothing to search for.
  if (forge !== GITHUB) return null;
  try {
    const head = headOfWorkflowRun(context.event);
    if (head !== null) {
      const { items } = await client.page(
        `/repos/${repository}/pulls?state=open&head=${encodeURIComponent(head.head)}`,
        1,
      );
      return numberOf(items.find((item) => field(field(item, 'head'), 'sha') === head.sha));
    }
    if (sha === null) return null;
    const { items } = await client.page(`/repos/${repository}/commits/${sha}/pulls`, 1);
    return numberOf(items[0]);
  } catch (error) {
    if (error instanceof GitHubRefusal && !error.limited) return null;
    throw error;
  }
}

function numberOf(item: unknown): number | null {
  const number = field(item, 'number');
  return typeof number === 'number' ? number : null;
}
