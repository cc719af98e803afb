import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Observation, Observed } from '../../../../src/cluster/index.js';
import type { AnyCheck } from '../../../../src/operations/health/check.js';
import { problemsOf } from '../../../../src/operations/health/explain.js';
import { CLUSTER, type Finding, isProblem } from '../../../../src/operations/health/finding.js';
import { CHECKS } from '../../../../src/operations/health/list.js';
import { runChecks } from '../../../../src/operations/health/run.js';
import { type OpenProblem, type ProblemEvent, track } from '../../../../src/operations/routine/events.js';
import { Incidents } from '../../../../src/operations/routine/incidents.js';
import { adviceTopic, nodesTopic, outageTopic, statusTopic } from '../../../../src/operations/routine/topics.js';
import type { AgentStatus } from '../../../../src/schema/index.js';
import { THREE } from '../../../support/cluster/spec/example.js';
import { clusterOf } from '../../../support/health.js';
import { running } from '../../cluster/builders.js';
import { observationOf } from '../../cluster/status/observation.js';

const [A, B, C] = THREE;
const LEADERLESS: Observed = { ...running(THREE), cluster: null };
const STOPPED = { machine: 'stopped', silent: true } as const;

function withStatus(id: string, change: Partial<AgentStatus>): Observation {
  const { observed, nodes } = observationOf();
  const changed = nodes.map((node) =>
    node.machine.id === id && node.status ? { ...node, status: { ...node.status, ...change } } : node,
  );
  return { observed, nodes: changed };
}

const HEALTHY = observationOf();
const FULL_DISK = observationOf({ [C]: { disk: { free_bytes: 0, size_bytes: 2 ** 30 } } });
const ONE_DOWN = observationOf({ [C]: STOPPED });
const TWO_DOWN = observationOf({ [B]: STOPPED, [C]: STOPPED }, LEADERLESS);
const CUT_OFF = observationOf({ [B]: { faults: [{ kind: 'log', since: '2030-01-01T00:00:00Z', reason: 'behind' }] } });
const WRONG_CLOCK = observationOf({ [A]: { skewMs: 60_000 }, [C]: { engine: { sealed: true, health_code: 503 } } });
const REBOOT = withStatus(B, { system: { name: 'linux', runtime: '99', packages_of: null, reboot_pending: true } });

const HISTORY = [
  FULL_DISK,
  ONE_DOWN,
  FULL_DISK,
  HEALTHY,
  TWO_DOWN,
  HEALTHY,
  CUT_OFF,
  HEALTHY,
  WRONG_CLOCK,
  REBOOT,
  HEALTHY,
];

/** The posts of a service that sees each state twice, and whose checks report their findings with this change. */
async function postsOf(change: (finding: Finding) => Finding): Promise<ProblemEvent[]> {
  const checks = CHECKS.map((check) => ({
    ...check,
    run: async (input: never) => (await check.run(input)).map(change),
  }));
  const incidents = new Incidents({ recoveryMs: 4, intervalMs: 1 });
  const posts: ProblemEvent[] = [];
  let open: OpenProblem[] = [];
  for (const [at, observation] of HISTORY.flatMap((one) => [one, one]).entries()) {
    const cluster = clusterOf(observation);
    const problems = problemsOf(await runChecks({ cluster }, checks as AnyCheck[]));
    const state = {
      report: cluster.report,
      problems,
      unanswered: null,
      voters: THREE,
      isChanging: false,
      expectedAway: [],
    };
    const outage = outageTopic(state, at, 1);
    const others = [
      nodesTopic(state, at, 1),
      statusTopic(state, { isChanging: false, open }, at, 1),
      adviceTopic(state, { reboots: false, open }, at, 1),
    ];
    const tracked = track(
      open,
      incidents.combine([outage, ...(outage.verdict === 'good' ? others : [])], [], open, at),
      at,
    );
    open = tracked.open;
    posts.push(...tracked.events);
  }
  return posts;
}

const withoutWords = (posts: readonly ProblemEvent[]) => posts.map(({ message, fix, ...incident }) => incident);

test('the service posts each trouble once, by its cause, and advice as a warning', async () => {
  const posts = await postsOf((finding) => finding);
  const begun = posts.filter(({ event }) => event === 'problem');
  expect(begun.map(({ severity, code }) => `${severity} ${code}`)).toEqual([
    'error QRT-NODE-DISK',
    'error QRT-DOWN',
    'critical QRT-NO-LEADER',
    'error QRT-CUT-OFF',
    'error QRT-SEALED',
    'error QRT-CLOCK-SKEW',
    'warning QRT-REBOOT-PENDING',
  ]);
  expect(posts).toHaveLength(2 * begun.length);
});

test('the service posts the same incidents however every message and fix is worded', async () => {
  const original = await postsOf((finding) => finding);
  const wording = fc.oneof(fc.string(), fc.constantFrom(...THREE, THREE.join(' ')));
  const property = fc.asyncProperty(fc.infiniteStream(wording), async (words) => {
    const next = () => `reworded ${words.next().value}`;
    const reworded = await postsOf((finding) =>
      isProblem(finding) ? { ...finding, message: next(), fix: next() } : { ...finding, message: next() },
    );
    expect(reworded.filter(({ message }) => !message.startsWith('reworded'))).toEqual([]);
    expect(withoutWords(reworded)).toEqual(withoutWords(original));
  });
  await fc.assert(property, { seed: 1, numRuns: 10 });
});

test('it posts other incidents if the subjects change', async () => {
  const timeline = (posts: readonly ProblemEvent[]) => posts.map(({ time, event, code }) => `${time} ${event} ${code}`);
  const changed = await postsOf((finding) => (isProblem(finding) ? { ...finding, subject: CLUSTER } : finding));
  expect(timeline(changed)).not.toEqual(timeline(await postsOf((finding) => finding)));
});
