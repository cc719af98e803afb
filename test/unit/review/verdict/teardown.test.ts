import { describe, expect, it } from 'vitest';
import { render } from '../../../../src/review/index.js';
import { blueGreen } from '../../../support/review/clusters.js';
import { codes, destroy, reviewSynthetic } from '../../../support/review/review.js';

const everything = blueGreen().map(({ address, before }) => destroy(address, before));
const withoutCluster = everything.filter(({ address }) => !address.startsWith('quorate_cluster.'));

describe('the review of a destroy', () => {
  it('loses no more votes than there are when a failed upgrade has left further machines', () => {
    const machines = everything.filter(({ address }) => address.startsWith('quorate_machine.'));
    const [verdict] = reviewSynthetic([
      ...everything,
      ...machines.map((one) => ({ ...one, deposed: '1234abcd' })),
    ]).quorum;
    expect(verdict?.moments.at(-1)).toMatchObject({ voters: 3, quorum: 2, tolerance: 0, shortfall: 2 });
  });

  it('asks for approval after a failed first deploy, and counts no voters', () => {
    const review = reviewSynthetic(withoutCluster);
    expect([review.decision, codes(review)]).toEqual(['approval', ['QRV-DATA-DESTROYED']]);
    expect(review.quorum).toMatchObject([{ verdict: 'destroyed', voters: { before: 0 } }]);
  });

  it.each([
    [{ cluster_id: 'an-id' }, 3],
    [{ cluster_id: '', standby_of: 'prod' }, 3],
    [{ cluster_id: '' }, 0],
  ])('warns of lost secrets and clients only if the nodes may have a cluster: %j', async (values, warnings) => {
    const review = reviewSynthetic(
      blueGreen().map(({ address, before }) => destroy(address, { ...(before as object), hosts: {}, ...values })),
    );
    const text = await render(review, 'terminal');
    expect(text.match(/all secrets of the|every client loses|all data on the nodes/g) ?? []).toHaveLength(warnings);
    expect(review.decision).toBe('approval');
  });

  it('still blocks such a plan if it was made with -target', () => {
    expect(codes(reviewSynthetic(withoutCluster, {}, { complete: false }))).toContain('QRV-QUORUM-LOST');
  });
});
