import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parsePlan } from '../../../../src/review/plan/parse.js';
import { reviewPlan } from '../../../../src/review/review.js';
import { NOW } from '../../../support/review/review.js';

const FILE = join(import.meta.dirname, '../../../support/review/fixtures/misjudged/old-drift-refused.json');

const object = (key: number | undefined, before: object, after: object) => ({
  mode: 'managed',
  type: 'aws_sqs_queue',
  name: 'events',
  provider_name: 'registry.terraform.io/hashicorp/aws',
  ...(key === undefined ? {} : { address: `aws_sqs_queue.events[${key}]`, index: key }),
  change: { actions: ['update'], before, after, after_unknown: {} },
});

function reviewWith(drift: readonly object[], changes: readonly object[]) {
  const plan = JSON.parse(readFileSync(FILE, 'utf8')) as object;
  return reviewPlan(parsePlan(JSON.stringify({ ...plan, resource_drift: drift, resource_changes: changes })), {
    now: NOW,
  });
}

describe('the drift of Terraform 0.15 to 1.0, which has no addresses', () => {
  it('is reviewed, without the objects that are as they were', () => {
    const review = reviewPlan(parsePlan(readFileSync(FILE, 'utf8')), { now: NOW });
    expect(review).toMatchObject({ decision: 'changes', headline: '1 to update', drift: [], irrelevant_drift: 0 });
  });

  it('gets the address of the planned change that starts from its values', () => {
    const [first, second] = [
      { id: 'a', delay_seconds: 1 },
      { id: 'b', delay_seconds: 2 },
    ];
    const planned = [object(0, first, { ...first, tags: {} }), object(1, second, { ...second, delay_seconds: 0 })];
    const review = reviewWith([object(undefined, { ...second, delay_seconds: 0 }, second)], planned);
    expect(review.drift.map(({ address }) => address)).toEqual(['aws_sqs_queue.events[1]']);
  });

  it('gets the address of its block where nothing is planned for it', () => {
    const review = reviewWith([object(undefined, { id: 'a', delay_seconds: 0 }, { id: 'a', delay_seconds: 2 })], []);
    expect(review.drift.length + review.irrelevant_drift).toBe(1);
    expect(review.drift.every(({ address }) => address === 'aws_sqs_queue.events')).toBe(true);
  });
});
