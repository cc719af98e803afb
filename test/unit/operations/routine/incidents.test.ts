import { expect, test } from 'vitest';
import { CLUSTER, node } from '../../../../src/operations/health/finding.js';
import { type OpenProblem, track } from '../../../../src/operations/routine/events.js';
import { Incidents } from '../../../../src/operations/routine/incidents.js';
import {
  type ClusterState,
  failedTopic,
  nodesTopic,
  outageTopic,
  statusTopic,
} from '../../../../src/operations/routine/topics.js';
import type { StatusReport } from '../../../../src/schema/index.js';

const VOTERS = ['a-1', 'b-1', 'c-1'];

const CRITICAL = ['NO-LEADER', 'LEADER-UNKNOWN', 'BALANCER-DOWN', 'HOST-FIREWALL'];

/** @param words its code, and its node if it has one */
function problemOf(words: string): ClusterState['problems'][number] {
  const [code = '', id] = words.split(' ');
  const severity = CRITICAL.includes(code) ? 'critical' : 'error';
  const problem = { check: 'test', code: `QRT-${code}`, message: '', fix: 'Fix it.' };
  return { ...problem, severity, subject: id ? node(id) : CLUSTER, isNormalInOperations: code === 'UNFINISHED' };
}

/** A cluster whose nodes serve, except those that are away. */
function cluster(away: readonly string[], problems: readonly string[], more: Partial<ClusterState> = {}): ClusterState {
  const nodes = [...new Set([...VOTERS, ...away])].map((id) => ({
    id,
    host: `host-${id[0]}`,
    state: away.includes(id) ? 'unknown' : 'standby',
    voter: VOTERS.includes(id),
  }));
  const report = {
    environment: 'prod',
    leader: VOTERS.filter((id) => away.includes(id)).length > 1 ? null : 'a-1',
    nodes,
  } as StatusReport;
  return {
    report,
    problems: problems.map(problemOf),
    unanswered: null,
    voters: VOTERS,
    isChanging: false,
    expectedAway: [],
    ...more,
  };
}

const HEALTHY = cluster([], []);
const DEAD = cluster(['c-1'], ['HOST-UNREACHABLE c-1', 'TOLERANCE c-1', 'NEW-SYMPTOM c-1']);
const DARK = cluster(VOTERS, ['LEADER-UNKNOWN', 'HOST-UNREACHABLE a-1']);
const KEYLESS = cluster(VOTERS, ['SEAL-KEY-NEEDED', 'NO-LEADER', 'SEALED a-1']);
const RETURNING = cluster(['c-1'], ['SEALED c-1', 'SNAPSHOT-STALE']);
const JOINING = cluster(['c-2'], ['NOT-JOINED c-2', 'UNFINISHED'], { isChanging: true });
const FULL = cluster([], ['NODE-DISK c-1']);
const NEW_NODES = HEALTHY.report.nodes.map((one) => ({ ...one, id: one.id.replace('c-1', 'c-2') }));
const REPLACED = { ...HEALTHY, report: { ...HEALTHY.report, nodes: NEW_NODES } };

/** The posts about rounds that are one millisecond apart. Repairs fail while a voter is away. */
function postsOf(rounds: readonly ClusterState[]): string[] {
  const incidents = new Incidents({ recoveryMs: 4, intervalMs: 1 });
  let open: OpenProblem[] = [];
  return rounds.flatMap((state, at) => {
    const outage = outageTopic(state, at, 1);
    const others = [nodesTopic(state, at, 1), statusTopic(state, { ...state, open }, at, 1)];
    const isRefused =
      state.expectedAway.length === 0 && state.report.nodes.some((one) => one.voter && one.state !== 'standby');
    const ofWork = isRefused ? [failedTopic('repairs', at, new Error('no answer'), 1)] : [];
    const checks = incidents.combine([outage, ...(outage.verdict === 'good' ? others : [])], ofWork, open, at);
    const tracked = track(open, checks, at);
    open = tracked.open;
    return tracked.events.map(({ event, code }) => `${at} ${event} ${code.slice(4)}`);
  });
}

const times = (count: number, state: ClusterState) => Array<ClusterState>(count).fill(state);
const changing = (state: ClusterState, ...expectedAway: string[]) => ({ ...state, isChanging: true, expectedAway });

test.each([
  [
    'a power loss is one incident, from the first server to the last symptom',
    [DEAD, DARK, DARK, KEYLESS, KEYLESS, ...times(3, RETURNING), HEALTHY],
    ['2 problem LEADER-UNKNOWN', '8 resolved LEADER-UNKNOWN'],
  ],
  [
    'a server that stays dead after an outage is an incident of its own',
    [DARK, DARK, ...times(6, DEAD)],
    ['1 problem LEADER-UNKNOWN', '6 resolved LEADER-UNKNOWN', '7 problem HOST-UNREACHABLE'],
  ],
  [
    'a dead server does not hide the outage that follows',
    [DEAD, DEAD, DARK, DARK],
    ['1 problem HOST-UNREACHABLE', '3 problem LEADER-UNKNOWN'],
  ],
  [
    'a dead server is one incident, which ends after the deploy that replaces it',
    [DEAD, DEAD, JOINING, JOINING, HEALTHY],
    ['1 problem HOST-UNREACHABLE', '4 resolved HOST-UNREACHABLE'],
  ],
  ['the new nodes of a deploy are no incident', [...times(5, JOINING), HEALTHY], []],
  ['nor is a server that is being rebooted', [...times(5, changing(DEAD, 'c-1')), HEALTHY], []],
  ['an operation does not hide a dead voter', times(2, changing(DEAD, 'b-1')), ['1 problem HOST-UNREACHABLE']],
  ['an operation does not hide an outage', times(2, changing(KEYLESS, ...VOTERS)), ['1 problem SEAL-KEY-NEEDED']],
  ['an operation does not hide other problems', times(2, changing(FULL)), ['1 problem NODE-DISK']],
  [
    'a problem does not end because a check fails',
    [FULL, FULL, { ...HEALTHY, isPartial: true }, HEALTHY],
    ['1 problem NODE-DISK', '3 resolved NODE-DISK'],
  ],
  [
    'the problem of a node does not end because that node falls silent',
    [FULL, FULL, DEAD, FULL, HEALTHY],
    ['1 problem NODE-DISK', '4 resolved NODE-DISK'],
  ],
  ['it ends when that node is replaced', [FULL, FULL, REPLACED], ['1 problem NODE-DISK', '2 resolved NODE-DISK']],
  [
    'a leader that fails requests is no evidence of health',
    times(2, { ...HEALTHY, unanswered: 'the leader fails a login' }),
    ['1 problem CHECK-FAILED'],
  ],
  [
    'a symptom stays quiet',
    times(2, {
      ...HEALTHY,
      problems: [problemOf('LOCKED'), { ...problemOf('UNFINISHED'), explained_by: 'QRT-LOCKED' }],
    }),
    ['1 problem LOCKED'],
  ],
  [
    'firewalls that shut out all clients are an outage',
    times(2, changing(cluster([], ['HOST-FIREWALL a-1']))),
    ['1 problem HOST-FIREWALL'],
  ],
  ['an endpoint that is down is an outage', times(2, cluster([], ['BALANCER-DOWN'])), ['1 problem BALANCER-DOWN']],
])('%s', (_, rounds, expected) => {
  expect(postsOf(rounds)).toEqual(expected);
});
