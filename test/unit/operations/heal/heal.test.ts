import { expect, test, vi } from 'vitest';
import { heal } from '../../../../src/operations/heal/heal.js';
import { keepLastDeploy, readLastDeploy } from '../../../../src/operations/heal/last-deploy.js';
import { readLosses, writeLosses } from '../../../../src/operations/heal/losses.js';
import { verifyRepair } from '../../../../src/operations/heal/verify.js';
import { deployedProject } from '../../../support/cli/project.js';

const RULES = { patienceMs: 0, mostPerHour: 3, window: null };

test.each([
  ['is kept without a later deploy', null, ['a']],
  ['is kept after its own apply', '1', ['a']],
  ["is forgotten after an operator's deploy", '', undefined],
])('an unfinished replacement %s', async (_, isRepair, expected) => {
  const { dir, environment } = await deployedProject();
  await keepLastDeploy(environment, dir);
  const { when } = await readLastDeploy(environment);
  await writeLosses(environment.store, { schema: 1, lost: {}, replaced: [], begun: ['a'], repeats: when });
  await expect.poll(() => new Date().toISOString()).not.toBe(when);
  vi.stubEnv('QUORATE_REPAIR_ONLY', isRepair ?? '');
  if (isRepair !== null) await keepLastDeploy(environment, dir);
  vi.unstubAllEnvs();
  await heal({ cwd: dir, note: () => undefined }, environment, RULES);
  expect((await readLosses(environment.store)).begun).toEqual(expected);
});

test('a repair after which no node serves is not called healthy', async () => {
  const { environment } = await deployedProject();
  const lines: string[] = [];
  const note = (line: string) => void lines.push(line);
  expect(await verifyRepair({ note }, environment, { done: 'replaced a', slots: ['a'], deadlineMs: 0 })).toBe(false);
  expect(lines).toEqual([expect.stringMatching(/^test: not healthy after the repair \(replaced a\): QRT-NO-LEADER/)]);
});
