import { expect, test } from 'vitest';
import { healCommand } from '../../../../src/cli/heal.js';
import type { Environment } from '../../../../src/environment/index.js';
import { busyWith, withDeployLock, withServiceLock } from '../../../../src/operations/heal/busy.js';
import { listDocuments } from '../../../../src/state/index.js';
import { call } from '../../../support/cli/called.js';
import { deployedProject } from '../../../support/cli/project.js';

const deploying = <T>(environment: Environment, work: () => Promise<T>, note = (_: string) => {}) =>
  withDeployLock(() => environment, note, work);

test('a deploy keeps the service out from its start to its end, and leaves nothing in the store', async () => {
  const { dir, environment } = await deployedProject();
  const before = await listDocuments(environment.store);
  await deploying(environment, async () => {
    await expect.poll(() => busyWith(environment)).toMatch(/^deploy-\S+ of \S+ is in progress$/);
    expect(await call(healCommand, dir, ['test'])).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('in progress'),
    });
    await expect(withServiceLock(environment, async () => 'repaired')).rejects.toMatchObject({ code: 'QRT-LOCKED' });
  });
  expect([await busyWith(environment), await listDocuments(environment.store)]).toEqual([null, before]);
  expect(await withServiceLock(environment, async () => 'repaired')).toBe('repaired');
});

test("a deploy waits for the service's work, but not for another deploy", async () => {
  const { environment } = await deployedProject();
  const lines: string[] = [];
  const { deployed } = await withServiceLock(environment, async () => {
    const deploy = async () => void lines.push('deployed');
    const deployed = deploying(environment, deploy, (line) => void lines.push(line));
    await expect
      .poll(() => lines, { timeout: 10_000 })
      .toEqual([expect.stringContaining('waiting for `quorate heal`')]);
    return { deployed };
  });
  await deployed;
  expect(lines.at(-1)).toBe('deployed');
  expect(await deploying(environment, () => deploying(environment, async () => 'both'))).toBe('both');
});
