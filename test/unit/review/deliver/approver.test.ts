import { afterEach, beforeEach, expect, test } from 'vitest';
import { approverOf } from '../../../../src/review/index.js';
import { GitHubStandIn, HEAD } from '../../../support/review/github.js';

let github: GitHubStandIn;
beforeEach(async () => {
  github = await GitHubStandIn.start();
  github.permissions = { ann: 'write', root: 'admin', 'helper[bot]': 'write' };
});
afterEach(() => github.stop());

const OLD = 'a'.repeat(40);

test.each<[string, [login: string, state: string, commit?: string][], string | undefined]>([
  ['nobody has reviewed', [], undefined],
  ['a writer approves', [['ann', 'APPROVED']], 'ann'],
  ['a stranger approves', [['eve', 'APPROVED']], undefined],
  ['a bot approves', [['helper[bot]', 'APPROVED']], undefined],
  ['an earlier commit was approved', [['ann', 'APPROVED', OLD]], undefined],
  ['the approval was dismissed', [['ann', 'DISMISSED']], undefined],
  [
    'the approver requests changes',
    [
      ['ann', 'APPROVED'],
      ['ann', 'CHANGES_REQUESTED'],
    ],
    undefined,
  ],
  [
    'a stranger and an administrator approve, who then comments',
    [
      ['eve', 'APPROVED'],
      ['root', 'APPROVED'],
      ['root', 'COMMENTED'],
    ],
    'root',
  ],
])('when %s', async (_name, reviews, approver) => {
  for (const review of reviews) github.review(...review);
  expect(await approverOf(github.context())).toBe(approver);
});

test('an approval on the second page counts, unless the job may not read it', async () => {
  for (let count = 0; count < 100; count += 1) github.review('eve', 'COMMENTED');
  github.review('ann', 'APPROVED');
  expect(await approverOf(github.context())).toBe('ann');
  github.interfere = () => ({ status: 403 });
  expect(await approverOf(github.context())).toBeUndefined();
});

test("a merge queue has its pull request's approval, and a push has none", async () => {
  github.pulls = [{ number: 7, head: { sha: HEAD } }];
  github.review('ann', 'APPROVED');
  const merge_group = { head_ref: `refs/heads/gh-readonly-queue/release/pr-1/pr-7-${OLD}` };
  expect(await approverOf(github.context({ event: { merge_group } }))).toBe('ann');
  expect(await approverOf(github.context({ event: { after: HEAD } }))).toBeUndefined();
});
