import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Deployment } from '../../../src/provider/deployment.js';

test('resources wait for the first one, in whatever order Terraform asks, and also start if it fails', async () => {
  const deployment = new Deployment('/nowhere');
  const order: string[] = [];
  const machine = deployment.afterTheFirst().then(() => order.push('machine'));
  const failing = delay(100).then(() => Promise.reject(new Error('no address is free')));
  const seal = deployment.first(failing).finally(() => order.push('seal'));
  const other = deployment.afterTheFirst().then(() => order.push('other machine'));
  await expect(seal).rejects.toThrow('no address is free');
  await Promise.all([machine, other]);
  expect(order).toEqual(['seal', 'machine', 'other machine']);
});
