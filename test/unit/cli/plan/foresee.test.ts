import { expect, test } from 'vitest';
import { foresee, planReportOf } from '../../../../src/cli/plan/report.js';
import { PLAN_EXIT } from '../../../../src/cli/plan.js';
import type { Observed } from '../../../../src/cluster/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { fresh, NOW, running, withNode, withReport } from '../../cluster/builders.js';
import { observationOf } from '../../cluster/status/observation.js';

const [A, , C] = THREE;
const SPEC = spec(THREE);
const confirmed = (observed: Observed): Observed => ({
  ...observed,
  custody: { state: 'confirmed', clusterId: observed.cluster?.clusterId ?? '' },
});
const WELL = confirmed(running(THREE));

test('a cluster that is as declared: nothing to do, exit 0', () => {
  const { outcome, steps, problem } = foresee(SPEC, observationOf({}, WELL), NOW);
  expect({ outcome, steps, problem }).toEqual({ outcome: 'nothing', steps: [], problem: null });
  expect(PLAN_EXIT[outcome]).toBe(0);
});

test('a node whose configuration is outdated is brought up to date: steps, exit 2', () => {
  const { outcome, steps } = foresee(SPEC, observationOf({}, withNode(WELL, C, { configuration: 'outdated' })), NOW);
  expect(outcome).toBe('steps');
  expect(steps[0]).toMatchObject({ step: `configure ${C}`, voters: 3, quorum: 2, tolerance: 1 });
  expect(PLAN_EXIT[outcome]).toBe(2);
});

test('the peer of a machine that is down is removed before its replacement joins', () => {
  const down = withNode(WELL, C, { machine: 'stopped', report: null });
  const { outcome, steps, replaced } = foresee(
    SPEC,
    observationOf({ [C]: { machine: 'stopped', silent: true } }, down),
    NOW,
  );
  expect({ outcome, replaced }).toEqual({ outcome: 'steps', replaced: [C] });
  const names = steps.map(({ step }) => step);
  expect(names.indexOf('remove old c')).toBeGreaterThanOrEqual(0);
  expect(names.indexOf('join new c')).toBeGreaterThan(names.indexOf('remove old c'));
  expect(steps.at(-1)).toMatchObject({ voters: 3, tolerance: 1 });
});

test('if most machines have stopped, none is replaced: only their disks have the data', () => {
  const [, b] = THREE;
  const gone: Observed = {
    ...withNode(withNode(WELL, b, { machine: 'stopped', report: null }), C, { machine: 'stopped', report: null }),
    cluster: null,
  };
  const observed = observationOf(
    { [b]: { machine: 'stopped', silent: true }, [C]: { machine: 'stopped', silent: true } },
    gone,
  );
  expect(foresee(SPEC, observed, NOW).replaced).toEqual([]);
});

test('a sealed node that needs shares of people stops the plan: exit 1, with the fix', () => {
  const people = spec(THREE, { seal: { ...SPEC.seal, type: 'shamir' }, custody: { ...SPEC.custody, type: 'pgp' } });
  const shamir = THREE.reduce((observed, id) => withReport(observed, id, { sealType: 'shamir' }), WELL);
  const sealed = withReport(shamir, C, { sealed: true, healthCode: 503 });
  const { outcome, problem } = foresee(people, observationOf({ [C]: { engine: { sealed: true } } }, sealed), NOW);
  expect(problem).toMatchObject({ code: 'QRT-UNSEAL-NEEDED', fix: expect.stringContaining('quorate unseal test') });
  expect(PLAN_EXIT[outcome]).toBe(1);
});

test('a plan names no step twice in a row, however long it waits', () => {
  const { steps } = foresee(SPEC, observationOf({}, confirmed(fresh(THREE))), NOW);
  const repeated = steps.filter((step, index) => {
    const before = steps[index - 1];
    return before?.step === step.step && before.reason === step.reason && before.voters === step.voters;
  });
  expect(repeated).toEqual([]);
});

test('the report has the desired and the observed state, also of nodes that are not desired', () => {
  const two = spec(THREE.slice(0, 2));
  const report = planReportOf(two, observationOf({}, WELL), NOW);
  expect(report.nodes.map(({ id, desired, observed }) => [id, desired !== null, observed?.state])).toEqual([
    [A, true, 'active'],
    [THREE[1], true, 'standby'],
    [C, false, 'standby'],
  ]);
  expect(report).toMatchObject({ environment: 'test', engine: SPEC.engine });
});
