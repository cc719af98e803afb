import { afterAll, type RunnerTestSuite } from 'vitest';
import { table } from '../../../src/cli/render/table.js';

/** Has a suite end with one table of its tests: what each has shown, how long it took, and the figures that it annotated. */
export function endWithSummary(): void {
  // biome-ignore lint/correctness/noEmptyPattern: the test runner wants a pattern here, to see what a hook uses
  afterAll(({}, suite) => console.log(`${summaryOf(suite)}\n`));
}

function summaryOf({ tasks }: Readonly<Pick<RunnerTestSuite, 'tasks'>>): string {
  const rows = tasks.flatMap((task) => {
    if (task.type !== 'test' || task.mode !== 'run') return [];
    const { state = 'not run', duration = 0 } = task.result ?? {};
    const figures = task.annotations.map(({ message }) => message).join('; ');
    return [[state === 'pass' ? 'passed' : state, `${(duration / 1_000).toFixed(0)} s`, task.name, figures]];
  });
  return table(['RESULT', 'TOOK', 'TEST', 'FIGURES'], rows, (_colour, text) => text).join('\n');
}
