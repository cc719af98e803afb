import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { HISTORY, PRESENT } from '../../../src/monitoring/panels.js';
import { Authority } from '../../support/engine/authority.js';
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

  test('tells, like the status, of an auth method whose API server is gone', async () => {
    const address = await access.balancer();
    const [admin, client] = await Promise.all([access.admin(address), access.plain(address)]);
    await admin.write('sys/auth/pods', { type: 'kubernetes' });
    await admin.write('auth/pods/config', {
      kubernetes_host: 'https://127.0.0.1:1',
      kubernetes_ca_cert: (await Authority.create('Kubernetes')).pem,
      disable_local_ca_jwt: true,
    });
    await admin.write('auth/pods/role/app', {
      bound_service_account_names: '*',
      bound_service_account_namespaces: '*',
    });
    const claims = { 'kubernetes.io': { namespace: 'shop', serviceaccount: { name: 'app', uid: '1' } } };
    const jwt = [{ alg: 'RS256' }, claims, ''].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'));
    for (let count = 0; count < 5; count += 1)
      await expect(client.write('auth/pods/login', { role: 'app', jwt: jwt.join('.') })).rejects.toThrow();

    await watched.firing(['QuorateLoginsRefused']);
    expect((await lab.status()).problems).toMatchObject([
      { code: 'QRT-LOGINS-REFUSED', message: expect.stringMatching(/^auth\/pods\/ has refused all 5 logins/) },
    ]);
    expect(
      await watched.prometheus.query('quorate_logins_total{type="kubernetes",result="refused"} == 5'),
    ).toHaveLength(1);
    // The next leader begins its own count.
    expect((await lab.quorate(['node', 'step-down', lab.environment])).exitCode).toBe(0);
    await watched.quiet();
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
