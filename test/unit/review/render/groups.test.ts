import { describe, expect, it } from 'vitest';
import { rowsOf } from '../../../../src/review/render/groups.js';
import { reviewSynthetic } from '../../../support/review/review.js';

/** Changes of a plan that creates so many objects of one block, with another resource in between. */
function changesOf(count: number) {
  const made = Array.from({ length: count }, (_, index) => ({
    address: `aws_s3_object.page[${index}]`,
    actions: ['create'] as const,
    after: { key: `page-${index}` },
  }));
  const other = { address: 'aws_sns_topic.alarms', actions: ['create'] as const, after: { name: 'alarms' } };
  return reviewSynthetic([...made.slice(0, 3), other, ...made.slice(3)]).changes;
}

describe('the rows of the list of changes', () => {
  it('has one row for ten objects or more that change alike, at the place of the first', () => {
    const changes = changesOf(300);
    const rows = rowsOf(changes);
    expect(rows).toHaveLength(2);
    const [folded] = rows.filter((row) => typeof row !== 'number');
    expect(folded).toMatchObject({ name: 'aws_s3_object.page', count: 300 });
    expect(changes[Number(rows.find((row) => typeof row === 'number'))]?.address).toBe('aws_sns_topic.alarms');
  });

  it('shows fewer than ten one by one', () => {
    const changes = changesOf(9);
    expect(rowsOf(changes)).toEqual(changes.map((_, index) => index));
  });
});
