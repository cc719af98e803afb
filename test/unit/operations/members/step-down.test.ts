import { expect, test, vi } from 'vitest';
import { contextOnceLed, contextOnceSettled } from '../../../../src/cluster/index.js';
import type { Observed } from '../../../../src/cluster/model/index.js';
import { planContextOf } from '../../../../src/cluster/plan/index.js';
import { engineCapabilities } from '../../../../src/engine/index.js';
import { stepDownJob } from '../../../../src/operations/members/step-down.js';
import { desired, NOW, running, withNode } from '../../cluster/builders.js';

// A real engine cannot be made to misjudge its voters at the moment of an observation.
vi.mock('../../../../src/cluster/index.js', async (original) => ({
  ...(await original<object>()),
  contextOnceLed: vi.fn(),
  contextOnceSettled: vi.fn(),
}));

const THREE = ['a-1', 'b-1', 'c-1'];
const healthy = running(THREE);
const leaderAlone = withNode(withNode(healthy, 'b-1', { report: null }), 'c-1', { report: null });

function prepare(first: Observed, settled: Observed) {
  const what = desired(THREE);
  const contextOf = (observed: Observed) => planContextOf(what, observed, engineCapabilities(what.engine), NOW);
  vi.mocked(contextOnceLed).mockReset().mockResolvedValue(contextOf(first));
  vi.mocked(contextOnceSettled).mockReset().mockResolvedValue(contextOf(settled));
  return (stepDownJob as (context: object) => ReturnType<typeof stepDownJob>)({});
}

test('a step-down is planned if a successor appears once the cluster has settled', async () => {
  expect(await prepare(leaderAlone, healthy)).toMatchObject({ steps: [{ step: { type: 'step-down', node: 'a-1' } }] });
  expect(contextOnceSettled).toHaveBeenCalledOnce();
});

test('a step-down is refused if no successor appears', async () => {
  await expect(prepare(leaderAlone, leaderAlone)).rejects.toMatchObject({ code: 'QRT-NO-SUCCESSOR' });
});

test('a step-down does not wait again if there is a successor, or no leader', async () => {
  await prepare(healthy, leaderAlone);
  expect(contextOnceSettled).not.toHaveBeenCalled();
  const leaderless = { ...withNode(leaderAlone, 'a-1', { machine: 'stopped', report: null }), cluster: null };
  await expect(prepare(leaderless, healthy)).rejects.toMatchObject({ code: expect.stringContaining('LEADER') });
  expect(contextOnceSettled).not.toHaveBeenCalled();
});
