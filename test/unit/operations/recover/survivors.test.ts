import { expect, test } from 'vitest';
import type { Observed } from '../../../../src/cluster/model/index.js';
import { planContextOf } from '../../../../src/cluster/plan/index.js';
import { engineCapabilities } from '../../../../src/engine/index.js';
import { haltingOrder } from '../../../../src/operations/recover/start.js';
import { lostQuorum } from '../../../../src/operations/recover/survivors.js';
import { desired, NOW, running, withNode, withReport } from '../../cluster/builders.js';

const FIVE = ['a-1', 'b-1', 'c-1', 'd-1', 'e-1'];
const LOST = ['a-1', 'b-1', 'c-1'];

const without = (ids: readonly string[], machine: 'stopped' | 'gone' | 'running'): Observed =>
  ids.reduce<Observed>((observed, id) => withNode(observed, id, { machine, report: null }), {
    ...running(FIVE),
    cluster: null,
  });

function judge(observed: Observed, declaredLost: readonly string[] = []) {
  const what = desired(FIVE);
  return lostQuorum(planContextOf(what, observed, engineCapabilities(what.engine), NOW), declaredLost);
}

function refusal(observed: Observed, declaredLost: readonly string[] = []): string {
  try {
    judge(observed, declaredLost);
    return 'none';
  } catch (error) {
    return error instanceof Error && 'code' in error ? String(error.code) : String(error);
  }
}

test('a quorum is not lost while a node leads, or while a majority has its data', () => {
  expect(refusal(running(FIVE))).toBe('QRT-QUORUM-THERE');
  expect(refusal(without(['a-1', 'b-1'], 'gone'))).toBe('QRT-QUORUM-THERE');
  expect(refusal(without(LOST, 'gone'))).toBe('none');
});

test('a machine that may come back with its data is given up only if the operator names it', () => {
  expect(refusal(without(LOST, 'running'))).toBe('QRT-NODE-UNREACHABLE');
  expect(refusal(without(LOST, 'stopped'))).toBe('QRT-NODE-UNREACHABLE');
  expect(refusal(without(LOST, 'stopped'), ['a-1', 'b-1'])).toBe('QRT-NODE-UNREACHABLE');
  expect(refusal(without(LOST, 'stopped'), LOST)).toBe('none');
});

test('the survivor with the newest log goes on, the others are wiped, and the plan says what is lost', () => {
  const observed = withReport(without(LOST, 'gone'), 'e-1', { appliedIndex: 501 });
  const { node, others, lost, text } = judge(observed);
  expect({ node, others, lost }).toEqual({ node: 'e-1', others: ['d-1'], lost: LOST });
  expect(text).toMatch(/e-1 continues alone with its log up to entry 501\. Lost permanently: .* a-1, b-1 and c-1/);
});

test('voters with damaged data do not count, and are wiped', () => {
  const faults = [{ kind: 'data', since: '', reason: 'invalid database' }] as const;
  const damaged = (ids: readonly string[]) =>
    ids.reduce((observed, id) => withReport(observed, id, { faults, appliedIndex: null }), without([], 'gone'));
  expect(refusal(damaged(['a-1', 'b-1']))).toBe('QRT-QUORUM-THERE');
  const { text, ...loss } = judge(damaged(LOST));
  expect(loss).toEqual({ node: 'd-1', others: [...LOST, 'e-1'], lost: [] });
  expect(text).toMatch(/acknowledged by a-1, b-1 and c-1 .* joins again\.$/);
});

test('nodes that answer can be declared lost only if they run Vault beside OpenBao', () => {
  const vault = without([], 'gone');
  expect(refusal(vault, LOST)).toBe('QRT-QUORUM-THERE');
  const release = { name: 'openbao', version: '2.7.2' } as const;
  const mixed = ['d-1', 'e-1'].reduce((observed, id) => withReport(observed, id, { release }), vault);
  expect(refusal(mixed)).toBe('QRT-QUORUM-THERE');
  expect(refusal(mixed, ['c-1', 'd-1', 'e-1'])).toBe('QRT-QUORUM-THERE');
  expect(judge(mixed, LOST)).toMatchObject({ node: 'd-1', others: [...LOST, 'e-1'], lost: [] });
  const lastServers = mixed.opState.lastServers.map((server) => ({ ...server, voter: LOST.includes(server.id) }));
  expect(judge({ ...mixed, opState: { ...mixed.opState, lastServers } }, LOST).node).toBe('d-1');
});

test('failed joiners count as voters once they are declared lost, and the others are unsealed', () => {
  const observed = withReport(without(LOST, 'gone'), 'e-1', { appliedIndex: 501 });
  const lastServers = observed.opState.lastServers.map((server) => ({ ...server, voter: server.id === 'd-1' }));
  const joining = { ...observed, opState: { ...observed.opState, lastServers } };
  expect(refusal(joining)).toBe('QRT-QUORUM-THERE');
  expect(refusal(withReport(joining, 'd-1', { sealed: true }), LOST)).toBe('QRT-QUORUM-THERE');
  expect(judge(joining, LOST)).toMatchObject({ node: 'e-1', others: ['d-1'], lost: LOST });
});

test('no survivor is chosen when no engine tells how far its log goes', () => {
  const sealed = ['d-1', 'e-1'].reduce(
    (observed, id) => withReport(observed, id, { appliedIndex: null, sealed: true }),
    without(LOST, 'gone'),
  );
  expect(refusal(sealed)).toBe('QRT-NO-SURVIVOR');
});

test('the leader stops last, and the recovered node not at all', () => {
  expect(haltingOrder(['a-1', 'b-1', 'c-1'], 'a-1', 'b-1')).toEqual(['c-1', 'a-1']);
  expect(haltingOrder(['a-1', 'b-1', 'c-1'], 'a-1', 'a-1')).toEqual(['b-1', 'c-1']);
  expect(haltingOrder(['a-1', 'b-1'], null, 'b-1')).toEqual(['a-1']);
});
