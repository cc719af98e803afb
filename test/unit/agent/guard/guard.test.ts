import { describe, expect, test } from 'vitest';
import { haveSuccessor, LeaderGuard } from '../../../../src/agent/guard/guard.js';
import type { GuardedNode, Sickness } from '../../../../src/agent/guard/guarded-node.js';
import type { Fitness } from '../../../../src/agent/guard/members.js';
import { isUnreached, skewAgainst } from '../../../../src/agent/watch/peer-watch.js';

const VOTERS = ['a', 'b', 'c'];
const LEADER: GuardedNode = { engine: null, address: 'a', index: 500, electorates: [VOTERS], ca: '', sickness: null };

function standby(address: string, change: Partial<Fitness> = {}): Fitness {
  return { address, fit: true, gave_way: [], leader: 'a', index: 500, time: 0, ...change };
}

interface Story {
  readonly silent?: boolean;
  readonly refusal?: string;
  readonly sickness?: Sickness;
  readonly standbys?: (now: number) => Partial<Fitness>;
}

/** When and how the engine is first ended within a minute. */
async function firstEnd({ silent, refusal, sickness, standbys = () => ({}) }: Story) {
  const ends: { at: number; atOnce: boolean }[] = [];
  let now = 0;
  const probe = { ask: async () => undefined, silentFor: (at: number) => (silent ? at : 0), refusal };
  const guard = new LeaderGuard(probe, {
    ask: async (addresses) => addresses.map((address) => standby(address, standbys(now))),
    end: async (_, atOnce) => void ends.push({ at: now, atOnce }),
  });
  for (; now < 60_000; now += 500) await guard.poll({ ...LEADER, sickness: sickness ?? null }, now);
  return ends[0];
}

describe('the engine of a leader', () => {
  test('is left alone while it serves', async () => {
    expect(await firstEnd({})).toBeUndefined();
  });

  test('is killed after five seconds if its disk hangs', async () => {
    expect(await firstEnd({ silent: true })).toEqual({ at: 5_000, atOnce: true });
  });

  test('is left alone while its disk is slow, and the cluster commits writes', async () => {
    const standbys = (now: number) => ({ index: 500 + Math.floor(now / 4_000) });
    expect(await firstEnd({ silent: true, standbys })).toBeUndefined();
  });

  test('may transfer leadership if its disk rejects writes, once standbys would have noticed the same', async () => {
    expect(await firstEnd({ refusal: 'is full' })).toEqual({ at: 1_500, atOnce: false });
    expect(await firstEnd({ refusal: 'is full', standbys: (now) => ({ fit: now < 1_200 }) })).toBeUndefined();
  });

  test('is ended as soon as the others could lead', async () => {
    expect(await firstEnd({ sickness: 'audit', standbys: (now) => ({ fit: now >= 30_000 }) })).toMatchObject({
      at: 30_000,
    });
  });
});

describe('a successor', () => {
  test.for<[string, Partial<Fitness>]>([
    ['is sick too', { fit: false }],
    ['is far behind', { index: 399 }],
    ['follows another leader', { leader: 'b' }],
    ['has just given way for the same cause', { gave_way: ['audit'] }],
  ])('is missing if one of two standbys %s', ([, change]) => {
    expect(haveSuccessor(LEADER, [standby('b'), standby('c')], 'audit')).toBe(true);
    expect(haveSuccessor(LEADER, [standby('b'), standby('c', change)], 'audit')).toBe(false);
  });

  test('may have given way for another cause, or for one that it can rule out', () => {
    const heard = [standby('b'), standby('c', { gave_way: ['local', 'audit'] })];
    expect([haveSuccessor(LEADER, heard, 'local'), haveSuccessor(LEADER, heard, 'unreached')]).toEqual([true, true]);
  });

  test.for([3, 5, 7])('is missing after a few moves if every one of %i nodes fails as the leader', (size) => {
    const voters = [...'abcdefg'].slice(0, size);
    const gaveWay: string[] = [];
    for (const address of voters) {
      const others = voters.filter((one) => one !== address);
      const heard = others.map((one) =>
        standby(one, { leader: address, gave_way: gaveWay.includes(one) ? ['audit'] : [] }),
      );
      if (!haveSuccessor({ ...LEADER, address, electorates: [voters] }, heard, 'audit')) break;
      gaveWay.push(address);
    }
    expect(gaveWay).toHaveLength((size - 1) / 2);
  });
});

test.for<[string, number, number, string | null]>([
  ['agrees with both', 1_000, -29_000, null],
  ['agrees with one', 0, 600_000, null],
  ['is between both', -600_000, 600_000, null],
  ['is later than both', -600_000, -601_000, 'its clock is 600 s ahead of those of the other nodes'],
  ['is earlier than both', 31_000, 40_000, 'its clock is 31 s behind those of the other nodes'],
])('a clock that %s is judged by the majority', ([, b, c, expected]) => {
  expect(skewAgainst([standby('b', { time: b }), standby('c', { time: c })], VOTERS, 0)).toBe(expected);
});

test.for<[string, Partial<Fitness>, boolean]>([
  ['reach only each other', { reaches: ['b', 'c'] }, true],
  ['reach nobody', { reaches: [] }, false],
  ['reach a leader that is only slow', { reaches: VOTERS }, false],
  ['forward their requests', {}, false],
])('a leader is unreached only if a successor would not be: its standbys %s', ([, change, expected]) => {
  expect(isUnreached('a', [standby('b', change), standby('c', change)], VOTERS)).toBe(expected);
});
