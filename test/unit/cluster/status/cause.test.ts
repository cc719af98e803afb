import { expect, test } from 'vitest';
import { renderStatus } from '../../../../src/cli/render/status-text.js';
import {
  type ClusterSpec,
  NO_OP_STATE,
  type Observation,
  type Observed,
  statusOf,
} from '../../../../src/cluster/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { running, withReport } from '../builders.js';
import { observationOf } from './observation.js';

const [A, B, C] = THREE;
const LEADERLESS: Observed = { ...running(THREE), cluster: null };
const EMPTY = Object.fromEntries(THREE.map((id) => [id, { engine: { initialized: false, health_code: 501 } }]));
const STOPPED = { machine: 'stopped', silent: true } as const;

const text = (observed: Observation, change: Partial<ClusterSpec> = {}) =>
  renderStatus(statusOf(spec(THREE, { balancer_address: null, ...change }), observed, null));
const ending = (...args: Parameters<typeof text>) =>
  text(...args)
    .split('\n')
    .slice(-2);

function only({ nodes, observed }: Observation, ...ids: string[]): Observation {
  return {
    nodes: nodes.filter(({ machine }) => ids.includes(machine.id)),
    observed: { ...observed, nodes: observed.nodes.filter(({ id }) => ids.includes(id)) },
  };
}

test('a lost quorum ends with its recovery, and nothing advises a deploy', () => {
  const observed = only(observationOf({}, LEADERLESS), A);
  expect(ending(observed)).toEqual([
    'QRT-QUORUM-LOST the quorum is lost: 1 of 3 voters left, 2 needed',
    '  Run `npx quorate recover quorum test`.',
  ]);
  expect(text(observed)).not.toContain('deploy');
});

test('voters with damaged data do not count as survivors', () => {
  const faults = [{ kind: 'data' as const, since: '2026-01-01T00:00:00Z', reason: 'invalid database' }];
  const damaged = (...ids: string[]) =>
    observationOf(
      Object.fromEntries(ids.map((id) => [id, { faults, engine: { health_code: null } }])),
      ids.reduce((observed, id) => withReport(observed, id, { faults }), LEADERLESS),
    );
  expect(text(damaged(B, C))).toContain('QRT-QUORUM-LOST the quorum is lost: 1 of 3 voters left');
  expect(text(damaged(B, C))).not.toContain('deploy');
  expect(text(damaged(B))).not.toContain('QRT-QUORUM-LOST');
});

test('machines that have only stopped are started first, because that loses nothing', () => {
  expect(ending(observationOf({ [B]: STOPPED, [C]: STOPPED }, LEADERLESS))[1]).toMatch(
    new RegExp(`deploy test.*recover quorum test --lost ${B} ${C}`),
  );
  expect(ending(only(observationOf({ [A]: STOPPED }, LEADERLESS), A))[1]).toMatch(/deploy test.*recover quorum test/);
});

test('machines that do not answer are never called lost (law 9)', () => {
  const silent = Object.fromEntries(THREE.map((id) => [id, { silent: true }]));
  expect(text(observationOf(silent, LEADERLESS))).not.toMatch(/recover|restore/);
});

test('a total loss asks for machines and then the restore, and with machines for the restore alone', () => {
  expect(ending(only(observationOf({}, LEADERLESS)))[1]).toMatch(
    /deploy test` for new machines, then `npx quorate restore test/,
  );
  expect(ending(observationOf(EMPTY, LEADERLESS))[1]).toBe('  Run `npx quorate restore test --snapshot latest`.');
});

test('a standby says for whom it waits, once', () => {
  const said = text(observationOf(EMPTY, { ...LEADERLESS, custody: { state: 'none' }, opState: NO_OP_STATE }), {
    standby_of: 'prod',
  });
  expect(said.match(/QRT-.*/g)).toEqual(['QRT-STANDBY test waits for prod: its machines are ready and empty']);
  expect(said).not.toContain('deploy');
});

test('after a roll-back the old version has to go into the stack', () => {
  const observed = running(THREE);
  const rollback = { nodes: [C], by: 'operator', reason: '' } as unknown as Observed['opState']['rollback'];
  expect(ending(observationOf({}, { ...observed, opState: { ...observed.opState, rollback } }))[1]).toContain(
    '(version 1.21.1) back in the stack',
  );
});

test('a node that migrates to an auto-seal waits for the share holders', () => {
  const custody = { type: 'pgp' as const, shares: 1, threshold: 1, recipients: [] };
  const sealed = (migration: boolean) =>
    observationOf(
      { [B]: { engine: { sealed: true, health_code: 503, migration } } },
      withReport(running(THREE), B, { sealed: true, healthCode: 503, migration }),
    );
  expect(ending(sealed(true), { custody }).join()).toMatch(/^QRT-UNSEAL-NEEDED .*quorate unseal test/);
  expect(text(sealed(false), { custody })).not.toContain('QRT-UNSEAL-NEEDED');
});
