import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { postReview } from '../../../../src/review/deliver/github/post.js';
import { render } from '../../../../src/review/index.js';
import { problemsOf } from '../../../support/review/gfm.js';
import { GitHubStandIn } from '../../../support/review/github.js';
import { reviewReal } from '../../../support/review/review.js';

const ROOT = join(import.meta.dirname, '../../../..');

/** The comment without the full list of steps, and with the attributes of only one resource. */
function abridged(body: string): string {
  const resources = /<details><summary>[^<]*<code>.*?<\/details>\n\n<\/details>\n\n/gs;
  const excerpt = body
    .replace(/<details><summary>All \d+ steps.*?<\/details>\n\n/s, '')
    .replaceAll(resources, (block) => (block.includes('<code>quorate_image.') ? block : ''));
  return `*This example is abridged: a real comment also lists every step, and the attributes of every resource.*\n\n${excerpt}`;
}

describe('the comment that the documentation shows', () => {
  let github: GitHubStandIn;
  let body: string;

  beforeAll(async () => {
    github = await GitHubStandIn.start();
    await postReview(reviewReal('lab-upgrade', { environment: 'lab' }), github.context(), {});
    body = github.comments[0]?.body ?? '';
  });
  afterAll(() => github.stop());

  it('is the comment that is posted for an upgrade of the lab', async () => {
    expect(problemsOf(body)).toEqual([]);
    await expect(abridged(body)).toMatchFileSnapshot(join(ROOT, 'docs/examples/comment.md'));
  });

  it('has its terminal form in the guide', async () => {
    const guide = readFileSync(join(ROOT, 'docs/guides/reviews.md'), 'utf8');
    expect(guide).toContain(await render(reviewReal('lab-upgrade'), 'terminal'));
  });

  it('is quoted in the guide word for word', () => {
    const guide = readFileSync(join(ROOT, 'docs/guides/reviews.md'), 'utf8');
    const quoted = [...guide.matchAll(/^> ?(.*)$/gm)].map(([, line]) => line ?? '').filter((line) => line !== '');
    const posted = new Set(body.split('\n'));
    expect(quoted.length).toBeGreaterThan(5);
    expect(quoted.filter((line) => !posted.has(line))).toEqual([]);
  });
});
