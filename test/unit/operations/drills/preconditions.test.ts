import { expect, test } from 'vitest';
import type { Desired, Observed } from '../../../../src/cluster/model/index.js';
import { planContextOf } from '../../../../src/cluster/plan/index.js';
import { engineCapabilities } from '../../../../src/engine/index.js';
import { assertHealthy, assertQuorumOutside } from '../../../../src/operations/drills/drills.js';
import { desired, NOW, running, withNode, withReport } from '../../cluster/builders.js';

const IDS = ['a-1', 'b-1', 'c-1'];
const planContext = (observed: Observed, change: Partial<Desired> = {}) => {
  const what = desired(IDS, change);
  return planContextOf(what, observed, engineCapabilities(what.engine), NOW);
};

test('a drill needs a healthy cluster, and is told its leader', () => {
  expect(assertHealthy(planContext(running(IDS)))).toBe('a-1');
});

test.each([
  ['a voter that does not serve', withNode(running(IDS), 'c-1', { machine: 'stopped', report: null })],
  ['a voter that lags', withReport(running(IDS), 'c-1', { appliedIndex: 10 })],
])('a drill is refused with %s', (_, observed) => {
  expect(() => assertHealthy(planContext(observed))).toThrow(expect.objectContaining({ code: 'QRT-NOT-WHOLE' }));
});

test('a drill is refused where restarted nodes would wait for people with shares', () => {
  const shamir = (unattendedUnseal: boolean) => planContext(running(IDS), { seal: 'shamir', unattendedUnseal });
  expect(() => assertHealthy(shamir(false))).toThrow(expect.objectContaining({ code: 'QRT-UNATTENDED' }));
  expect(assertHealthy(shamir(true))).toBe('a-1');
});

test('a drill has to leave a majority of the voters alone', () => {
  expect(() => assertQuorumOutside(planContext(running(IDS)), ['a-1'])).not.toThrow();
  expect(() => assertQuorumOutside(planContext(running(IDS)), ['a-1', 'b-1'])).toThrow(
    /hold 2 of 3 votes.*quorum of 2/,
  );
});
