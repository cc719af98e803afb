import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { HISTORY, PRESENT } from '../../../src/monitoring/panels.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, leaderAndFollower } from '../../support/labs/lab-access.js';
import { loseMachine } from '../../support/labs/machines.js';
import { Watched } from '../../support/labs/watched.js';
import { PROMETHEUS } from '../../support/monitoring/prometheus.js';
import { until } from '../../support/until.js';

const MINUTE_MS = 60_000;

describe.runIf(PROMETHEUS !== undefined)('a Prometheus with what `quorate monitor` wrote', () => {
  let lab: Lab;
  let access: LabAccess;
  let watched: Watched;

  beforeAll(async () => {
    const variables = { QUORATE_LAB_ENGINE: 'openbao@2.7.2', QUORATE_LAB_SNAPSHOTS: '1m' };
    lab = Lab.create({ label: 'monitoring', variables });
    access = new LabAccess(lab);
    await lab.deploy();
    watched = await Watched.start(lab);
  });
  afterAll(async () => {
    await watched?.stop();
    await access.close();
    await lab.remove();
  });

  test('scrapes every node, and no alert about the cluster is pending', () => watched.quiet());

  test('tells, like the status, that the release lacks a security fix', async () => {
    expect(await watched.firing(['QuorateEngineUnsupported'])).toContain('openbao 2.7.2');
    expect(await lab.status()).toMatchObject({ healthy: true, engine_safety: { state: 'unsafe' } });
  });

  test('has data for every panel of the dashboard', async () => {
    const queries = [...PRESENT, ...HISTORY].flatMap(({ series }) => Object.values(series));
    const empty = async (query: string) =>
      (await watched.prometheus.query(query.replaceAll('$environment', lab.environment))).length === 0;
    await until(
      'every query has an answer',
      async () => {
        const answers = await Promise.all(queries.map(async (query) => ((await empty(query)) ? [query] : [])));
        return answers.flat().length === 0 || { not: answers.flat() };
      },
      MINUTE_MS,
    );
  });

  test('tells of a lost machine, and finds the one that replaces it', async () => {
    const [, follower] = leaderAndFollower(await lab.status());
    await loseMachine(access, follower);
    const texts = await watched.firing(['QuorateAgentDown', 'QuorateNoSpareNode', 'QuorateBelowDesign']);
    expect(texts).toContain(`The agent of ${follower} does not answer`);
    expect(texts).toContain('Only 2 nodes serve.');
    await lab.deploy();
    expect((await lab.status()).nodes.map(({ id }) => id)).not.toContain(follower);
    await watched.quiet();
  });

  test('tells of a missing leader', async () => {
    const { nodes, leader } = await lab.status();
    for (const { id } of nodes) if (id !== leader) await loseMachine(access, id);
    expect(await watched.firing(['QuorateNoLeader'])).toContain(`${lab.environment} has no leader`);
  });
});
