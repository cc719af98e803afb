import fc from 'fast-check';
import { expect, test } from 'vitest';
import { type LeaseRecord, LeaseWatch, stateOf } from '../../../src/state/lease.js';

function lease(ttl_ms: number, renewals = 0, renewed = '2030-01-01T00:00:00.000Z'): LeaseRecord {
  // The boot id is unknown here, as if the process were on another computer.
  const process = { pid: 7, startTime: 1, bootId: 'boot', pidNamespace: 'pid:[1]' };
  const holder = { nonce: 'n', who: 'a@b', host: 'b', pid: 7, since: renewed, operation: 'deploy-1', process };
  return { schema: 1, token: 4, renewals, renewed, ttl_ms, holder };
}

const ttl = fc.integer({ min: 1, max: 600_000 });
const unchanged = fc.integer({ min: 0, max: 1_200_000 });

test('no record and a released record are free, however long they have been so', () => {
  expect(stateOf(undefined, 0, 'running')).toBe('free');
  expect(stateOf({ ...lease(1), holder: null }, 99, 'gone')).toBe('free');
});

test('a lease is dead at once when its holder’s process is gone, and otherwise expires without a renewal', () => {
  fc.assert(
    fc.property(ttl, unchanged, fc.constantFrom('running' as const, 'elsewhere' as const), (ms, since, process) => {
      expect(stateOf(lease(ms), since, 'gone')).toBe('dead');
      expect(stateOf(lease(ms), since, process)).toBe(since > ms ? 'expired' : 'held');
    }),
  );
});

test('whatever the clocks say, a lease is taken over only after it was not renewed in time', async () => {
  const polls = fc.array(fc.record({ after: fc.integer({ min: 1, max: 9_000 }), renewal: fc.boolean() }), {
    minLength: 1,
  });
  const time = fc.date({ min: new Date(0), max: new Date('2200-01-01'), noInvalidDate: true });
  await fc.assert(
    fc.asyncProperty(polls, time, async (all, renewed) => {
      let [now, since, renewals] = [0, 0, 0];
      const watch = new LeaseWatch(() => now);
      const judge = () =>
        watch.judge({ record: lease(30_000, renewals, renewed.toISOString()), etag: String(renewals) });
      expect(await judge()).toBe('held');
      for (const { after, renewal } of all) {
        now += after;
        if (renewal) [renewals, since] = [renewals + 1, now];
        expect(await judge()).toBe(now - since > 30_000 ? 'expired' : 'held');
      }
    }),
    { seed: 3 },
  );
});
