import { expect, test } from 'vitest';
import { renderStatus } from '../../../../src/cli/render/status-text.js';
import { type ClusterSpec, NO_OP_STATE, type Observation, type Observed } from '../../../../src/cluster/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { clusterOf, statusFrom } from '../../../support/health.js';
import { running, withReport } from '../../cluster/builders.js';
import { observationOf } from '../../cluster/status/observation.js';

const [A, B, C] = THREE;
const LEADERLESS: Observed = { ...running(THREE), cluster: null };
const EMPTY = Object.fromEntries(THREE.map((id) => [id, { engine: { initialized: false, health_code: 501 } }]));
const STOPPED = { machine: 'stopped', silent: true } as const;

const text = async (observed: Observation, change: Partial<ClusterSpec> = {}) =>
  renderStatus(await statusFrom(clusterOf(observed, spec(THREE, { balancer_address: null, ...change }))));

/** The first problem that is printed, and its fix. */
async function cause(...args: Parameters<typeof text>): Promise<string[]> {
  const lines = (await text(...args)).split('\n');
  const first = lines.findIndex((line) => line.startsWith('QRT-'));
  return lines.slice(first, first + 2);
}

function only({ nodes, observed }: Observation, ...ids: string[]): Observation {
  return {
    nodes: nodes.filter(({ machine }) => ids.includes(machine.id)),
    observed: { ...observed, nodes: observed.nodes.filter(({ id }) => ids.includes(id)) },
  };
}

test('a lost quorum begins with its recovery, and nothing advises a deploy', async () => {
  const observed = only(observationOf({}, LEADERLESS), A);
  expect(await cause(observed)).toEqual([
    'QRT-QUORUM-LOST the quorum is lost: 1 of 3 voters left, 2 needed',
    '  Run `npx quorate recover quorum test`.',
  ]);
  expect(await text(observed)).not.toContain('deploy');
});

test('voters with damaged data do not count as survivors', async () => {
  const faults = [{ kind: 'data' as const, since: '2026-01-01T00:00:00Z', reason: 'invalid database' }];
  const damaged = (...ids: string[]) =>
    observationOf(
      Object.fromEntries(ids.map((id) => [id, { faults, engine: { health_code: null } }])),
      ids.reduce((observed, id) => withReport(observed, id, { faults }), LEADERLESS),
    );
  expect(await text(damaged(B, C))).toContain('QRT-QUORUM-LOST the quorum is lost: 1 of 3 voters left');
  expect(await text(damaged(B, C))).not.toContain('deploy');
  expect(await text(damaged(B))).not.toContain('QRT-QUORUM-LOST');
});

test.for(['log', 'data', 'disk', 'unwritable'] as const)(
  'the fix of the fault `%s` offers a new or rejoining node only while there is a leader',
  async (kind) => {
    const faults = [{ kind, since: '2026-01-01T00:00:00Z', reason: 'a reason' }];
    const sickIn = (observed: Observed) =>
      text(observationOf({ [B]: { faults } }, withReport(observed, B, { faults })));
    expect(await sickIn(running(THREE))).toMatch(/node rejoin|quorate heal/);
    expect(await sickIn(LEADERLESS)).not.toMatch(/node rejoin|quorate heal/);
  },
);

test('sick servers explain a missing leader only if too few others are left', async () => {
  const faults = [{ kind: 'unwritable' as const, since: '2026-01-01T00:00:00Z', reason: 'it is full' }];
  const problemsWith = async (...sick: string[]) => {
    const observed = observationOf(Object.fromEntries(sick.map((id) => [id, { faults }])), LEADERLESS);
    return (await statusFrom(clusterOf(observed))).problems;
  };
  const noLeader = async (...sick: string[]) =>
    (await problemsWith(...sick)).find(({ code }) => code === 'QRT-NO-LEADER');
  expect(await noLeader(B)).toEqual(expect.not.objectContaining({ explained_by: expect.anything() }));
  expect(await noLeader(B, C)).toMatchObject({ explained_by: 'QRT-DISK-UNWRITABLE' });
  expect((await problemsWith(B, C))[0]).toMatchObject({ code: 'QRT-DISK-UNWRITABLE', severity: 'critical' });
});

test('machines that have only stopped are started first, because that loses nothing', async () => {
  expect((await cause(observationOf({ [B]: STOPPED, [C]: STOPPED }, LEADERLESS)))[1]).toMatch(
    new RegExp(`deploy test.*recover quorum test --lost ${B} ${C}`),
  );
  expect((await cause(only(observationOf({ [A]: STOPPED }, LEADERLESS), A)))[1]).toMatch(
    /deploy test.*recover quorum test/,
  );
});

test('machines that do not answer are never called lost (law 9)', async () => {
  const silent = Object.fromEntries(THREE.map((id) => [id, { silent: true }]));
  expect(await text(observationOf(silent, LEADERLESS))).not.toMatch(/recover|restore/);
});

test('a total loss asks for machines and then the restore, and with machines for the restore alone', async () => {
  expect((await cause(only(observationOf({}, LEADERLESS))))[1]).toMatch(
    /deploy test` for new machines, then `npx quorate restore test/,
  );
  expect((await cause(observationOf(EMPTY, LEADERLESS)))[1]).toBe(
    '  Run `npx quorate restore test --snapshot latest`.',
  );
});

test('a standby says for whom it waits, once', async () => {
  const said = await text(observationOf(EMPTY, { ...LEADERLESS, custody: { state: 'none' }, opState: NO_OP_STATE }), {
    standby_of: 'prod',
  });
  expect(said.match(/QRT-.*/g)).toEqual(['QRT-STANDBY test waits for prod: its machines are ready and empty']);
  expect(said).not.toContain('deploy');
});

test('after a roll-back the old version has to go into the stack', async () => {
  const observed = running(THREE);
  const rollback = { nodes: [C], by: 'operator', reason: '' } as unknown as Observed['opState']['rollback'];
  expect((await cause(observationOf({}, { ...observed, opState: { ...observed.opState, rollback } })))[1]).toContain(
    '(version 1.21.1) back in the stack',
  );
});

test('a node that migrates to an auto-seal waits for the share holders', async () => {
  const custody = { type: 'pgp' as const, shares: 1, threshold: 1, recipients: [] };
  const sealed = (migration: boolean) =>
    observationOf(
      { [B]: { engine: { sealed: true, health_code: 503, migration } } },
      withReport(running(THREE), B, { sealed: true, healthCode: 503, migration }),
    );
  expect((await cause(sealed(true), { custody })).join()).toMatch(/^QRT-UNSEAL-NEEDED .*quorate unseal test/);
  expect(await text(sealed(false), { custody })).not.toContain('QRT-UNSEAL-NEEDED');
});

test('with two of three voters stopped, one problem comes first, and nothing blames a firewall', async () => {
  const faults = [{ kind: 'log' as const, since: '2026-01-01T00:00:00Z', reason: 'it is behind' }];
  const observed = observationOf(
    { [A]: { faults, engine: { health_code: 429 } }, [B]: STOPPED, [C]: STOPPED },
    LEADERLESS,
  );
  const [first, ...symptoms] = (await statusFrom(clusterOf(observed))).problems;
  expect(first).toMatchObject({ code: 'QRT-NO-LEADER', severity: 'critical' });
  expect(symptoms).toMatchObject(
    ['QRT-DOWN', 'QRT-DOWN', 'QRT-CUT-OFF', 'QRT-TOLERANCE'].map((code) => ({ code, explained_by: 'QRT-NO-LEADER' })),
  );
  expect((await cause(observed))[0]).toMatch(/^QRT-NO-LEADER/);
  expect(await text(observed)).not.toContain('firewall');
  expect(await text(observationOf({ [B]: { faults } }))).toContain('firewall');
});

test('of machines elsewhere, a total loss is doubted first', async () => {
  const lost = { ...clusterOf(only(observationOf({}, LEADERLESS))), isRemote: true };
  expect((await statusFrom(lost)).problems[0]?.fix).toMatch(/^First check that you are connected.*restore test/);
});
