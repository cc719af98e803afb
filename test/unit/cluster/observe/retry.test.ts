import { expect, test } from 'vitest';
import { observeWithRetry } from '../../../../src/cluster/index.js';
import { THREE } from '../../../support/cluster/spec/example.js';
import { running } from '../builders.js';
import { observationOf } from '../status/observation.js';
import { context } from '../steps/support/context.js';

const [A, B] = THREE;

test.each([
  [A, 0, 1, A],
  [A, 2, 3, A],
  [A, 9, 3, undefined],
  [B, 9, 2, A],
])('%s, which misses %i requests, is asked %i times', async (slow, misses, times, leader) => {
  let asked = 0;
  const agents = observationOf().nodes.map(({ machine: { id }, status: answer }) => {
    const status = async () => {
      if (id === slow && ++asked <= misses) throw new Error('timeout');
      return { ...answer, agent: {}, configuration: { digest: null } };
    };
    return [id, { status }];
  });
  const { access, spec } = context({ agents: Object.fromEntries(agents) });
  const { custody, opState } = running(THREE);
  const platform = { ...access.platform, targets: async () => null };
  const { observed } = await observeWithRetry(
    { ...access, platform, keys: async () => ({ custody, secured: false }) },
    spec,
    opState,
  );
  expect([asked, observed.cluster?.active]).toEqual([times, leader]);
});
