import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { environmentOf } from '../../../../src/environment/project.js';
import { ReachabilityCache } from '../../../../src/platforms/hosts/reachability.js';
import { MachineRegistry } from '../../../../src/platforms/machine-registry.js';
import { dir } from '../../../support/agent/directory.js';
import { ENROLLED } from '../../../support/platforms/aws/client/fake-ec2.js';

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date', 'performance'] }));
afterEach(() => void vi.useRealTimers());

test('a listing of machines is reused for a second, unless this process changes one', async () => {
  const { store } = environmentOf(dir(), 'prod');
  const registry = new MachineRegistry(store);
  const recent = () => registry.recent(({ id }) => id === ENROLLED.id);
  await registry.add(ENROLLED);
  await registry.all();
  expect(recent()).toEqual(ENROLLED);

  await new MachineRegistry(store).change(ENROLLED.id, { released: true });
  expect(recent()).toBeUndefined();

  await registry.all();
  expect(recent()?.released).toBe(true);
  vi.advanceTimersByTime(1_000);
  expect(recent()).toBeUndefined();
});

test('a running machine is polled again after two seconds, and a stopped one at once', async () => {
  const cache = new ReachabilityCache();
  const seenWhen = (state: 'running' | 'stopped') => cache.of('a', async () => [state, false]);
  expect(await seenWhen('stopped')).toBe('stopped');
  expect(await seenWhen('running')).toBe('running');
  expect(await seenWhen('stopped')).toBe('running');
  vi.advanceTimersByTime(2_000);
  expect(await seenWhen('stopped')).toBe('stopped');
});
