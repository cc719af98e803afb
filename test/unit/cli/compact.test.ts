import { expect, test } from 'vitest';
import { compactCommand } from '../../../src/cli/compact.js';
import { call } from '../../support/cli/called.js';
import { deployedProject, emptyProject } from '../../support/cli/project.js';

test('shows what it would replace without changing anything, also where no agent tells a size', async () => {
  const { dir } = await deployedProject();
  const { exitCode, stdout } = await call(compactCommand, dir, ['test', '--plan']);
  expect({ exitCode, stdout }).toEqual({
    exitCode: 0,
    stdout: expect.stringMatching(/^1\. replace a-\S+: the free space in its file is unknown\n2\. replace b-/),
  });
});

test('replaces nothing when no deploy has left its configuration, or nothing was deployed', async () => {
  const { dir } = await deployedProject();
  const refused = await call(compactCommand, dir, ['test']);
  expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('QRT-HEAL-NOTHING-KEPT') });
  const missing = await call(compactCommand, await emptyProject(), ['test']);
  expect(missing).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('QRT-NOT-DEPLOYED') });
});
