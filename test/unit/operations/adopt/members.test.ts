import { expect, test } from 'vitest';
import { bringIn, REMOVED } from '../../../../src/operations/adopt/members.js';
import { THREE } from '../../../support/cluster/spec/example.js';
import { context } from '../../cluster/steps/support/context.js';

const [NODE] = THREE;

/** A Vault that loses the race against its own removal check in its first joins. A test cannot time that race. */
function joiner(lostRaces: number, open: (isRemoved: boolean) => void = () => undefined) {
  const calls: string[] = [];
  const record = (call: string) => async () => void calls.push(call);
  const joins = () => calls.filter((call) => call === 'join').length;
  const isRemoved = () => joins() > 0 && joins() <= lostRaces;
  const agent = {
    status: async () => ({
      engine: { has_data: joins() > 0, health_code: isRemoved() ? REMOVED : 429, sealed: isRemoved() },
    }),
    join: record('join'),
    wipe: record('wipe'),
    open: async () => open(isRemoved()),
  };
  const own = { withToken: () => own, token: { create: async () => ({}), revokeSelf: record('verify') } };
  const leader = {
    address: 'https://127.0.0.1:8200',
    autopilot: { configure: record('hold') },
    raft: { removePeer: record('remove') },
  };
  const cluster = {
    oldServers: [],
    alongside: () => undefined,
    observe: async () => ({ engine: leader, ledFor: 60_000, appliedIndex: 1, members: joins() ? [{ id: NODE }] : [] }),
  };
  const ctx = { ...context({ agents: { [NODE]: agent }, engines: { [NODE]: own } }), progress: () => undefined };
  return { calls, joins, run: () => bringIn(ctx as never, { cluster, joining: {} } as never, NODE, []) };
}

test('a joiner that concludes that it was removed is wiped, removed and joined again, under a renewed hold', async () => {
  const { calls, run } = joiner(1);
  await run();
  expect(calls).toEqual(['hold', 'join', 'hold', 'wipe', 'remove', 'join', 'verify']);
});

test('it also joins again if its shutdown fails a request', async () => {
  const { joins, run } = joiner(2, (isRemoved) => {
    if (isRemoved) throw new Error('node was removed from a HA cluster');
  });
  await run();
  expect(joins()).toBe(3);
});

test('the eighth failed join ends the command', async () => {
  const { joins, run } = joiner(Infinity);
  await expect(run()).rejects.toMatchObject({ code: 'QRT-NOT-REACHED' });
  expect(joins()).toBe(8);
});

test('another failure wipes nothing', async () => {
  const { calls, run } = joiner(0, () => {
    throw new Error('no space left');
  });
  await expect(run()).rejects.toThrow('no space left');
  expect(calls).toEqual(['hold', 'join']);
});
