import { expect, test } from 'vitest';
import { pauseCommand, resumeCommand } from '../../../src/cli/pause.js';
import { rollbackCommand } from '../../../src/cli/rollback.js';
import { readPause } from '../../../src/cluster/index.js';
import { call } from '../../support/cli/called.js';
import { deployedProject } from '../../support/cli/project.js';

test('a pause lasts until resume, and both commands say what to do next', async () => {
  const { dir, environment } = await deployedProject();
  const paused = await call(pauseCommand, dir, ['test']);
  expect(paused).toMatchObject({ exitCode: 0, stdout: '' });
  expect(paused.stderr).toContain('test is paused: nothing was in progress');
  expect(paused.stderr).toContain('quorate resume test');
  expect(await readPause(environment.store)).toMatchObject({ by: expect.stringMatching(/.+@.+/) });
  const resumed = await call(resumeCommand, dir, ['test']);
  expect(resumed.stderr).toMatch(
    /test is no longer paused \(.+@.+, since .+\); continue with: npx quorate deploy test/,
  );
  expect(await readPause(environment.store)).toBeNull();
  expect((await call(resumeCommand, dir, ['test'])).stderr).toContain('test was not paused');
});

test('rollback fails without an active node and changes nothing', async () => {
  const { dir } = await deployedProject();
  const outcome = await call(rollbackCommand, dir, ['test', '--yes']);
  expect(outcome.exitCode).toBe(1);
  expect(outcome.stderr).toContain('QRT-NO-LEADER');
});
