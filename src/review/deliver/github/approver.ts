// Whether a person has approved the pull request that a GitHub job runs for (decision 093).
import { field, stringField } from '../../value/json.js';
import { GitHubClient, GitHubRefusal } from './client.js';
import { type GitHubContext, pullRequestOfEvent } from './context.js';

/**
 * The login of a person with write access whose latest verdict approves the pull request's head commit. Undefined if there is
 * none, or if the job may not ask.
 *
 * @throws QuorateError `QRT-REVIEW-GITHUB` when the API cannot be reached
 */
export async function approverOf(context: GitHubContext): Promise<string | undefined> {
  const { event, token, repository } = context;
  const queued = /\/pr-(\d+)-\w+$/.exec(stringField(field(event, 'merge_group'), 'head_ref') ?? '')?.[1];
  const number = queued ?? pullRequestOfEvent(event);
  if (number === null || token === null) return undefined;
  const client = new GitHubClient(context);
  const path = `/repos/${repository}/pulls/${number}`;
  try {
    const head = stringField(field(field(event, 'pull_request') ?? (await client.get(path)), 'head'), 'sha');
    if (head === undefined) return undefined;
    for (const [login, verdict] of await latestVerdicts(client, path)) {
      if (field(verdict, 'state') !== 'APPROVED' || field(verdict, 'commit_id') !== head) continue;
      // Whoever can read a repository can approve its pull requests.
      const access = await client.get(`/repos/${repository}/collaborators/${encodeURIComponent(login)}/permission`);
      if (['admin', 'write'].includes(stringField(access, 'permission') ?? '')) return login;
    }
    return undefined;
  } catch (error) {
    if (error instanceof GitHubRefusal) return undefined;
    throw error;
  }
}

/** GitHub lists reviews from the oldest to the newest. A comment does not withdraw an approval. */
async function latestVerdicts(client: GitHubClient, pullRequest: string): Promise<Map<string, unknown>> {
  const verdicts = new Map<string, unknown>();
  for (let page = 1; ; page += 1) {
    const { items, more } = await client.page(`${pullRequest}/reviews`, page);
    for (const review of items) {
      const user = field(review, 'user');
      const login = stringField(user, 'login');
      const isVerdict = !['COMMENTED', 'PENDING'].includes(stringField(review, 'state') ?? '');
      if (login !== undefined && isVerdict && field(user, 'type') === 'User') verdicts.set(login, review);
    }
    if (!more) return verdicts;
  }
}
