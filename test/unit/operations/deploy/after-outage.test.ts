import { cp } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { NO_OP_STATE, OpStateStore } from '../../../../src/cluster/index.js';
import { openEnvironment } from '../../../../src/environment/index.js';
import { imageDir } from '../../../../src/image/index.js';
import { startAfterOutage } from '../../../../src/operations/deploy/converge.js';
import { checkout, DIGEST } from '../../../support/drivers/checkout.js';

/** Three voters, of which so many have stopped. */
async function outage(stopped: number, lost: readonly number[] = [], movedTo: string | null = null) {
  const { root, driver, spec } = await checkout();
  const machines = await Promise.all(['a', 'b', 'c'].map(async (slot) => driver.create(await spec(slot))));
  await cp((await spec()).imagePath, imageDir(join(root, 'images'), DIGEST), { recursive: true });
  const environment = openEnvironment(dirname(root), 'lab');
  const ids = machines.map(({ id }) => id);
  const lastServers = ids.map((id) => ({ id, address: '', voter: true, healthy: null }));
  const declaredLost = lost.map((index) => ids[index] ?? '');
  await new OpStateStore(environment.store).write({ ...NO_OP_STATE, lastServers, declaredLost, movedTo });
  await Promise.all(ids.slice(0, stopped).map((id) => driver.stop(id)));
  const reported: string[] = [];
  await startAfterOutage(environment, (line) => reported.push(line));
  return { told: reported, states: await Promise.all(ids.map((id) => driver.state(id))) };
}

test('machines with the only data are started, also when the deploy replaces them', async () => {
  const { told, states } = await outage(2);
  expect(states).toEqual(['running', 'running', 'running']);
  expect(told).toHaveLength(2);
});

test('one lost machine of three is left to its replacement', async () => {
  expect((await outage(1)).states).toEqual(['stopped', 'running', 'running']);
});

test('machines that a quorum recovery declared lost never run again', async () => {
  expect((await outage(3, [0])).states).toEqual(['stopped', 'running', 'running']);
});

test('machines whose cluster another environment has taken over never run again', async () => {
  expect((await outage(3, [], 'standby')).states).toEqual(['stopped', 'stopped', 'stopped']);
});
