import { readdir } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { ProcessDriver } from '../../../../src/drivers/process/process-driver.js';
import { checkout, eventually } from '../../../support/drivers/checkout.js';
import { processesOf } from '../../../support/drivers/processes-of.js';

/** In milliseconds. Without the abort the call would wait for 60 s. */
const AT_ONCE = 30_000;

test('an aborted create returns, and the next one completes it', async () => {
  const { driver, spec } = await checkout();
  const wanted = await spec();
  const controller = new AbortController();
  const create = driver.create(wanted, controller.signal);
  create.catch(() => {});
  await eventually('the machine is recorded', async () => (await driver.list('lab')).length === 1);
  controller.abort(new Error('Ctrl-C'));
  await expect(create).rejects.toThrow('Ctrl-C');

  const [begun] = await driver.list('lab');
  const machine = await driver.create(wanted);
  expect(machine.id).toBe(begun?.id);
  expect(await driver.state(machine.id)).toBe('running');
});

test('a create that is aborted before it starts makes nothing', async () => {
  const { driver, spec } = await checkout();
  await expect(driver.create(await spec(), AbortSignal.abort(new Error('Ctrl-C')))).rejects.toThrow('Ctrl-C');
  expect(await driver.list('lab')).toEqual([]);
});

test('a sweep removes what an aborted create has begun', async () => {
  const { driver, dir, runtime, spec } = await checkout();
  const controller = new AbortController();
  const create = driver.create(await spec(), controller.signal);
  create.catch(() => {});
  await eventually('the agent is started', () => processesOf(dir).length > 0);
  controller.abort(new Error('Ctrl-C'));
  await expect(create).rejects.toThrow('Ctrl-C');
  await driver.sweep('lab');
  expect(processesOf(dir)).toEqual([]);
  expect(await readdir(`${runtime}/addresses`)).toEqual([]);
});

test('an aborted destroy returns at once, and the next one completes it', async () => {
  const { driver, dir, root, spec } = await checkout({ wipeGraceMs: 60_000 });
  const { id } = await driver.create(await spec('a', 'stubborn'));
  const controller = new AbortController();
  const destroy = driver.destroy(id, controller.signal);
  const since = performance.now();
  setImmediate(() => controller.abort(new Error('Ctrl-C')));
  await expect(destroy).rejects.toThrow('Ctrl-C');
  expect(performance.now() - since).toBeLessThan(AT_ONCE);
  expect(await driver.get(id)).not.toBeNull();
  await new ProcessDriver(root, { wipeGraceMs: 0 }).destroy(id);
  expect(await driver.state(id)).toBe('gone');
  expect(processesOf(dir)).toEqual([]);
});
