import { describe, expect, it } from 'vitest';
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

  it('still blocks such a plan if it was made with -target', () => {
    expect(codes(reviewSynthetic(withoutCluster, {}, { complete: false }))).toContain('QRV-QUORUM-LOST');
  });
});
