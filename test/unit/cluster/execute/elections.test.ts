import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { converge } from '../../../../src/cluster/execute/converge.js';
import { observeToPlan } from '../../../../src/cluster/observe/observe.js';
import { SettingsCheck } from '../../../../src/cluster/settings/check.js';
import type { Convergence } from '../../../../src/cluster/steps/context.js';
import { runStep } from '../../../../src/cluster/steps/run-step.js';
import { EngineError } from '../../../../src/engine/index.js';
import { THREE } from '../../../support/cluster/spec/example.js';
import { NOW, running, withReport } from '../builders.js';
import { observationOf } from '../status/observation.js';
import { context } from '../steps/support/context.js';

// A real election cannot be placed at a chosen second of a step.
vi.mock('../../../../src/cluster/observe/observe.js', { spy: true });
vi.mock('../../../../src/cluster/steps/run-step.js');
beforeEach(() => void vi.useFakeTimers({ now: NOW, toFake: ['Date'] }));
afterEach(() => void vi.useRealTimers());

const NO_LEADER = new EngineError('PUT', 'sys', 500, ['local node not active but active cluster node not found']);

/** Converges a cluster that needs one step. Each attempt fails after its seconds, until there are none left. */
async function convergeAfter(error: Error, seconds: number[]) {
  let observed = withReport(running(THREE), THREE[1], { admitted: false });
  vi.spyOn(SettingsCheck.prototype, 'differences').mockResolvedValue([]);
  vi.mocked(observeToPlan).mockImplementation(async () => observationOf({}, observed));
  vi.mocked(runStep)
    .mockReset()
    .mockImplementation(async () => {
      const duration = seconds.shift();
      if (duration !== undefined) {
        vi.advanceTimersByTime(duration * 1_000);
        throw error;
      }
      observed = running(THREE);
    });
  await converge({ ...context(), progress: vi.fn(), journal: { record: vi.fn() } } as unknown as Convergence);
}

test('a step that meets an election is repeated, however long it had run', async () => {
  await convergeAfter(NO_LEADER, [55, 1]);
  expect(runStep).toHaveBeenCalledTimes(3);
});

test('a deploy fails when its steps have found no leader for 20 s', async () => {
  await expect(convergeAfter(NO_LEADER, [1, 19, 2, 1])).rejects.toBe(NO_LEADER);
  expect(runStep).toHaveBeenCalledTimes(3);
});

test('a step that fails for another reason is not repeated', async () => {
  await expect(convergeAfter(new EngineError('PUT', 'sys', 500, ['disk full']), [1])).rejects.toThrow('disk full');
  expect(runStep).toHaveBeenCalledTimes(1);
});
