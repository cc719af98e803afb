import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Review } from '../../../../src/review/model.js';
import { plansIn } from '../../../../src/review/plan/documents.js';
import { toPlan } from '../../../../src/review/plan/parse.js';
import { joinReviews, projectsOf } from '../../../../src/review/projects/join.js';
import { copyable } from '../../../../src/review/render/commands.js';
import { render } from '../../../../src/review/render/index.js';
import { reviewPlan } from '../../../../src/review/review.js';
import { problemsOf, readableText } from '../../../support/review/gfm.js';
import { create, destroy, NOW, reviewReal, reviewSynthetic, update } from '../../../support/review/review.js';

const queue = () => reviewSynthetic([update('aws_sqs_queue.a', { delay_seconds: 0 }, { delay_seconds: 5 })]);
const lost = () => reviewSynthetic([destroy('aws_s3_bucket.a', { bucket: 'invoices' })]);
const idle = () => reviewSynthetic([]);
const topic = () => reviewSynthetic([create('aws_sns_topic.a', { name: 'alerts' })]);

const PROJECTS = [
  { name: 'queue', review: queue() },
  { name: 'store', review: lost() },
  { name: 'idle', review: idle() },
  { name: 'cluster', review: reviewReal('lab-upgrade') },
];
const JOINED = joinReviews(PROJECTS);

describe('the review of several plans', () => {
  it('has the gravest verdict, and names the project that it is about', () => {
    expect(JOINED).toMatchObject({ decision: 'approval', exit_code: 3 });
    expect(JOINED.headline).toMatch(/^store: /);
    expect(JOINED.projects?.map(({ name }) => name)).toEqual(['store', 'queue', 'cluster', 'idle']);
    expect(joinReviews([{ name: 'a', review: idle() }]).decision).toBe('nothing');
  });

  it('adds up what all plans do', () => {
    const sum = (key: 'create' | 'update' | 'destroy') =>
      PROJECTS.reduce((total, { review }) => total + review.counts[key], 0);
    for (const key of ['create', 'update', 'destroy'] as const) expect(JOINED.counts[key]).toBe(sum(key));
    expect(JOINED.changes).toHaveLength(PROJECTS.reduce((total, { review }) => total + review.changes.length, 0));
  });

  it('can be taken apart again', () => {
    const parts = new Map(projectsOf(JOINED)?.map(({ name, review }) => [String(name), review]));
    for (const { name, review } of PROJECTS)
      expect(plain(parts.get(name))).toEqual({ ...(plain(review) as object), environment: name });
  });

  it('numbers projects of one name', () => {
    const same = joinReviews([
      { name: 'a', review: queue() },
      { name: 'a', review: topic() },
    ]);
    expect(same.changes.map(({ project }) => project)).toEqual(['a', 'a (2)']);
  });

  it('has a fingerprint that depends on what the plans do and on their names, not on their order', () => {
    expect(joinReviews([...PROJECTS].reverse()).fingerprint).toBe(JOINED.fingerprint);
    expect(joinReviews(PROJECTS.slice(1)).fingerprint).not.toBe(JOINED.fingerprint);
    const renamed = PROJECTS.map(({ name, review }) => ({ name: `${name}-2`, review }));
    expect(joinReviews(renamed).fingerprint).not.toBe(JOINED.fingerprint);
  });

  it('is a comment of one line for each project, with the next commands', async () => {
    const next = copyable(['terraform -chdir=queue apply tfplan', 'terraform -chdir=store apply tfplan']);
    const comment = await render(JOINED, 'markdown', { next });
    expect(problemsOf(comment)).toEqual([]);
    expect(comment.match(/^<details><summary>.*<code>(?:queue|store|cluster)<\/code>/gm)).toHaveLength(3);
    const text = readableText(comment);
    expect(text).toContain('nothing to do: idle');
    expect(text).toMatch(/cluster changes — vault .* · 3 machines replaced, quorum kept: lowest tolerance 1/);
    for (const command of next) expect(text).toContain(command);
  });

  it('shows names and commands as they are, whatever characters they have', async () => {
    const name = 'a`</summary></details><img src=x> @team #1 [x](https://evil.example) |\n## b\u001b[2J';
    const joined = joinReviews([
      { name, review: lost() },
      { name: `${name}2`, review: idle() },
    ]);
    const next = copyable([`terraform -chdir='${name}' apply tfplan`, 'terraform apply `x````']);
    expect(next).toHaveLength(1);
    expect(problemsOf(await render(joined, 'markdown', { next }))).toEqual([]);
    expect(await render(joined, 'html')).not.toContain('<img src=x>');
    expect(await render(joined, 'terminal', { next })).not.toContain('\u001b[2J');
  });

  it('has one address for each part of the page', async () => {
    const page = await render(JOINED, 'html');
    const ids = [...page.matchAll(/\sid="([^"]*)"/g)].map(([, id]) => id);
    expect(new Set(ids).size).toBe(ids.length);
    const links = [...page.matchAll(/\shref="#([^"]*)"/g)].map(([, id]) => id);
    expect(links.filter((id) => !ids.includes(id))).toEqual([]);
  });

  it('keeps findings of two projects apart in SARIF and code quality reports', async () => {
    const twice = joinReviews([
      { name: 'one', review: lost() },
      { name: 'two', review: lost() },
    ]);
    const { runs } = JSON.parse(await render(twice, 'sarif')) as {
      runs: { results: { partialFingerprints: object }[] }[];
    };
    const found = runs[0]?.results.map(({ partialFingerprints }) => JSON.stringify(partialFingerprints)) ?? [];
    expect(found.length).toBeGreaterThan(1);
    expect(new Set(found).size).toBe(found.length);
  });
});

describe('plans that `terragrunt run-all show -json` writes', () => {
  it('are reviewed together', () => {
    const text = readFileSync(
      join(import.meta.dirname, '../../../support/review/fixtures/misjudged/run-all-refused.json'),
      'utf8',
    );
    const plans = plansIn(text);
    expect(plans).toHaveLength(2);
    const reviews = plans.map(({ json }, index) => ({
      name: `plan ${index + 1}`,
      review: reviewPlan(toPlan(json), { now: NOW }),
    }));
    const review = joinReviews(reviews);
    expect(review.decision).toBe('changes');
    expect(review.headline).toBe('2 projects: 2 to create');
  });
});

/** Without fields that are there and have no value: JSON does not know them. */
function plain(review: Review | undefined): unknown {
  return review === undefined ? undefined : JSON.parse(JSON.stringify(review));
}
