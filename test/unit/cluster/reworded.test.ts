import { beforeEach, describe, expect, test, vi } from 'vitest';
import { renderReport, rolloutReport } from '../../../src/rollout-report/index.js';
import { type AnyStep, describeStep } from '../../../src/schema/index.js';
import { interruptedSteps, Journal } from '../../../src/state/index.js';
import { MemoryStore } from '../../support/state/memory-store.js';
import { BEGIN, upgrade } from '../rollout-report/builders.js';

let words = 0;

/** Other words for every step, and other ones each time: whatever compares them comes to another result. */
vi.mock(import('../../../src/schema/steps/words.js'), async (original) => ({
  ...(await original()),
  describeStep: () => `something else ${++words}`,
}));

beforeEach(() => {
  words = 0;
});

describe('when every step has other words', () => {
  test('the words are really others', () => {
    expect(describeStep({ type: 'release' })).toBe('something else 1');
  });

  test('an interrupted command still finds what it had begun', async () => {
    const store = new MemoryStore();
    const begun: readonly AnyStep[] = [
      { type: 'remove', node: 'b' },
      { type: 'wipe', nodes: ['b'] },
      { type: 'let-join', node: 'b' },
    ];
    for (const token of [1, 2]) {
      const journal = new Journal(store, { id: `rejoin-${token}`, kind: 'rejoin', token });
      for (const step of begun) await journal.record({ step, state: 'started' });
    }
    expect(await interruptedSteps(store, 'rejoin')).toEqual(begun);
  });

  test('a report measures the same, and draws the same rows', () => {
    const report = rolloutReport(upgrade());
    expect(report.steps[0]?.step).toMatch(/^something else/);
    expect(report.risk_window).toEqual({ from: BEGIN + 1_400, to: BEGIN + 4_100 });
    expect(report.steps.map(({ state }) => state)).toEqual(report.steps.map(() => 'done'));
    const page = renderReport(report);
    for (const row of ['snapshot', 'delay promotions', 'let them become voters', 'move leadership', 'remove']) {
      expect(page).toContain(`>${row}</text>`);
    }
  });
});
