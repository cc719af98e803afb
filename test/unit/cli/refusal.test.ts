import { expect, test } from 'vitest';
import { statusCommand } from '../../../src/cli/status.js';
import { watchCommand } from '../../../src/cli/watch.js';
import { Deployment } from '../../../src/provider/deployment.js';
import { Journal } from '../../../src/state/index.js';
import { call } from '../../support/cli/called.js';
import { deployedProject, emptyProject } from '../../support/cli/project.js';

const REASON = 'QRT-VERSION-PAIR-UNKNOWN: nobody has tried both\nTry it in a rehearsal first.';

test('status and watch show why a deploy was refused before it began, until the same call succeeds', async () => {
  const dir = await emptyProject();
  const deployment = new Deployment(dir);
  deployment.environment('lab');
  deployment.heard('planning quorate_cluster', REASON);
  for (const command of [statusCommand, watchCommand]) {
    const { exitCode, stderr } = await call(command, dir, ['lab']);
    expect(exitCode).toBe(2);
    expect(stderr).toMatch(
      /last refusal .*planning quorate_cluster.*:\n {2}QRT-VERSION-PAIR-UNKNOWN: nobody.*\n {2}Try it/,
    );
  }
  deployment.heard('planning quorate_image', null);
  expect((await call(watchCommand, dir, ['lab'])).stderr).toContain('last refusal');
  deployment.heard('planning quorate_cluster', null);
  expect((await call(watchCommand, dir, ['lab'])).stderr).not.toContain('last refusal');
});

test('status reads from the journal why the last operation failed, also one of another computer', async () => {
  const { dir, environment } = await deployedProject();
  const journal = new Journal(environment.store, { id: 'deploy-1', kind: 'deploy', token: 1 });
  await journal.record({ step: 'operation', state: 'started' });
  await journal.record({ step: 'operation', state: 'failed', result: 'QRT-GATE-FAILED: no start' });
  const { stdout } = await call(statusCommand, dir, ['test', '--json']);
  expect(JSON.parse(stdout).last_refusal).toMatchObject({ what: 'deploy', reason: 'QRT-GATE-FAILED: no start' });
  const later = new Journal(environment.store, { id: 'deploy-2', kind: 'deploy', token: 2 });
  await later.record({ step: 'operation', state: 'done' });
  expect(JSON.parse((await call(statusCommand, dir, ['test', '--json'])).stdout).last_refusal).toBeNull();
});
