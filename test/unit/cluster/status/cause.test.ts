import { expect, test } from 'vitest';
import { renderStatus } from '../../../../src/cli/render/status-text.js';
import { type ClusterSpec, type Look, NO_OP_STATE, type Observed, statusOf } from '../../../../src/cluster/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { running, withReport } from '../builders.js';
import { look } from './look.js';

const [A, B, C] = THREE;
const LEADERLESS: Observed = { ...running(THREE), cluster: null };
const EMPTY = Object.fromEntries(THREE.map((id) => [id, { engine: { initialized: false, health_code: 501 } }]));
const STOPPED = { machine: 'stopped', silent: true } as const;

const text = (seen: Look, change: Partial<ClusterSpec> = {}) =>
  renderStatus(statusOf(spec(THREE, { balancer_address: null, ...change }), seen, null));
const ending = (...args: Parameters<typeof text>) =>
  text(...args)
    .split('\n')
    .slice(-2);

function only({ nodes, observed }: Look, ...ids: string[]): Look {
  return {
    nodes: nodes.filter(({ machine }) => ids.includes(machine.id)),
    observed: { ...observed, nodes: observed.nodes.filter(({ id }) => ids.includes(id)) },
  };
}

test('a lost quorum ends with its recovery, and nothing advises a deploy', () => {
  const seen = only(look({}, LEADERLESS), A);
  expect(ending(seen)).toEqual([
    'QRT-QUORUM-LOST the quorum is lost: 1 of 3 voters left, 2 needed',
    '  Run `npx quorate recover quorum test`.',
  ]);
  expect(text(seen)).not.toContain('deploy');
});

test('voters with damaged data do not count as survivors', () => {
  const faults = [{ kind: 'data' as const, since: '2026-01-01T00:00:00Z', reason: 'invalid database' }];
  const damaged = (...ids: string[]) =>
    look(
      Object.fromEntries(ids.map((id) => [id, { faults, engine: { health_code: null } }])),
      ids.reduce((seen, id) => withReport(seen, id, { faults }), LEADERLESS),
    );
  expect(text(damaged(B, C))).toContain('QRT-QUORUM-LOST the quorum is lost: 1 of 3 voters left');
  expect(text(damaged(B, C))).not.toContain('deploy');
  expect(text(damaged(B))).not.toContain('QRT-QUORUM-LOST');
});

test('machines that have only stopped are started first, because that loses nothing', () => {
  expect(ending(look({ [B]: STOPPED, [C]: STOPPED }, LEADERLESS))[1]).toMatch(
    new RegExp(`deploy test.*recover quorum test --lost ${B} ${C}`),
  );
  expect(ending(only(look({ [A]: STOPPED }, LEADERLESS), A))[1]).toMatch(/deploy test.*recover quorum test/);
});

test('machines that do not answer are never called lost (law 9)', () => {
  const silent = Object.fromEntries(THREE.map((id) => [id, { silent: true }]));
  expect(text(look(silent, LEADERLESS))).not.toMatch(/recover|restore/);
});

test('a total loss asks for machines and then the restore, and with machines for the restore alone', () => {
  expect(ending(only(look({}, LEADERLESS)))[1]).toMatch(
    /deploy test` for new machines, then `npx quorate restore test/,
  );
  expect(ending(look(EMPTY, LEADERLESS))[1]).toBe('  Run `npx quorate restore test --snapshot latest`.');
});

test('a standby says for whom it waits, once', () => {
  const said = text(look(EMPTY, { ...LEADERLESS, custody: { state: 'none' }, opState: NO_OP_STATE }), {
    standby_of: 'prod',
  });
  expect(said.match(/QRT-.*/g)).toEqual(['QRT-STANDBY test waits for prod: its machines are ready and empty']);
  expect(said).not.toContain('deploy');
});

test('after a roll-back the old version has to go into the stack', () => {
  const observed = running(THREE);
  const rollback = { nodes: [C], by: 'operator', reason: '' } as unknown as Observed['opState']['rollback'];
  expect(ending(look({}, { ...observed, opState: { ...observed.opState, rollback } }))[1]).toContain(
    '(version 1.21.1) back in the stack',
  );
});
