import { expect, test } from 'vitest';
import type { Observed } from '../../../../src/cluster/model/index.js';
import { planContextOf } from '../../../../src/cluster/plan/index.js';
import { engineCapabilities } from '../../../../src/engine/index.js';
import { lossInWords, lostSite } from '../../../../src/operations/failover/lost-site.js';
import type { AgentStatus } from '../../../../src/schema/index.js';
import { desired, NOW, running, withNode, withReport } from '../../cluster/builders.js';

const VOTERS = ['a-1', 'b-1', 'c-1'];
const NON_VOTERS = ['fa-1', 'fb-1', 'fc-1'];
const ALL = [...VOTERS, ...NON_VOTERS];
const engine = { name: 'openbao', version: '2.7.2' } as const;

/** Three non-voters at entry 500, and no leader. */
function without(ids: readonly string[], machine: 'stopped' | 'gone' | 'unknown'): Observed {
  const whole = NON_VOTERS.reduce((observed, id) => withReport(observed, id, { follows: true }), running(ALL));
  const lastServers = ALL.map((id) => ({ id, address: id, voter: VOTERS.includes(id), healthy: true }));
  const leaderless = { ...whole, cluster: null, opState: { ...whole.opState, lastServers } };
  return ids.reduce<Observed>((observed, id) => withNode(observed, id, { machine, report: null }), leaderless);
}

/** The status of a non-voter that heard of this entry so many seconds ago. */
function heard(leader_index: number, seconds: number): AgentStatus {
  const heard_at = new Date(NOW - seconds * 1_000).toISOString();
  const followed = { leader_index, heard_at, complete_at: heard_at };
  return { followed, agent: { time: new Date(NOW).toISOString() } } as AgentStatus;
}

function judge(observed: Observed, lost: string[] = [], statuses: Record<string, AgentStatus> = {}, ids = ALL) {
  const planContext = planContextOf(desired(ids, { engine }), observed, engineCapabilities(engine), NOW);
  return lostSite(planContext, new Map(Object.entries(statuses)), lost);
}

const refusedWith = (code: string) => expect.objectContaining({ code });

test('the non-voter with the newest log goes on, and what any non-voter heard of beyond it is lost', () => {
  const observed = withReport(without(VOTERS, 'stopped'), 'fb-1', { appliedIndex: 510 });
  const site = judge(observed, [], { 'fa-1': heard(517, 20), 'fb-1': heard(512, 21) });
  expect(site).toMatchObject({ node: 'fb-1', number: 1, stale: [...VOTERS, 'fa-1', 'fc-1'] });
  expect(lossInWords(site)).toContain(
    `At least 7 entries are lost; any write that was acknowledged after ${new Date(NOW - 21_000).toISOString()}`,
  );
});

test('a failover that knows of no lost entry still warns that writes may be missing', () => {
  const observed = withReport(without(VOTERS, 'stopped'), 'fb-1', { appliedIndex: 510 });
  expect(lossInWords(judge(observed, [], { 'fb-1': heard(510, 21) }))).toMatch(
    /up to entry 510\. No non-voter knows of a later entry, but any write .* may be missing/,
  );
});

test('a non-voter that has not passed the trust gate does not go on', () => {
  const observed = withReport(without(VOTERS, 'gone'), 'fb-1', { appliedIndex: 510, follows: false });
  expect(judge(observed).node).toBe('fa-1');
  expect(() => judge(without(ALL, 'gone'))).toThrow(refusedWith('QRT-NO-SURVIVOR'));
});

test('voters that are not known to be off have to be named, each of them', () => {
  const observed = without(VOTERS, 'unknown');
  expect(() => judge(observed, ['a-1', 'b-1'])).toThrow(refusedWith('QRT-NODE-UNREACHABLE'));
  expect(() => judge(observed, [...VOTERS, 'z-1'])).toThrow(refusedWith('QRT-NOT-A-MEMBER'));
  expect(judge(observed, VOTERS).node).toBe('fa-1');
});

test('nobody takes over from a leader that a non-voter hears, or from a quorum that answers', () => {
  const hearing = { 'fc-1': heard(500, 1) };
  expect(() => judge(without(VOTERS, 'unknown'), VOTERS, hearing)).toThrow(refusedWith('QRT-FAILOVER-ALIVE'));
  expect(() => judge(without(['a-1'], 'gone'))).toThrow(refusedWith('QRT-QUORUM-THERE'));
});

test('the log of a voter that is left counts as lost', () => {
  const observed = withReport(without(['a-1', 'b-1'], 'gone'), 'c-1', { appliedIndex: 503 });
  expect(judge(observed)).toMatchObject({ loss: { entries: 3 }, stale: ['c-1', 'fb-1', 'fc-1'] });
});

test('a stack without non-voters is told its other ways', () => {
  expect(() => judge(without(VOTERS, 'gone'), [], {}, VOTERS)).toThrow(refusedWith('QRT-NO-FOLLOWERS'));
});
