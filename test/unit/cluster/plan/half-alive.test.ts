import { describe, expect, test } from 'vitest';
import type { NodeReport, Observed } from '../../../../src/cluster/model/index.js';
import type { FaultKind } from '../../../../src/schema/index.js';
import { decided, desired, EMPTY, NOW, running, started, withReport, withServers } from '../builders.js';

const IDS = ['a-1', 'b-1', 'c-1'];
const WANTED = desired(IDS);

const fault = (kind: FaultKind) => ({ faults: [{ kind, since: '2026-12-22T10:00:00.000Z', reason: 'seen' }] });

/** The leader's autopilot finds these voters unhealthy. */
const unhealthy = (observed: Observed, ...ids: readonly string[]): Observed =>
  withServers(observed, (all) => all.map((one) => ({ ...one, healthy: !ids.includes(one.id) })));

/** The same observation after the plan has waited for these nodes for so many seconds. */
const waited = (observed: Observed, seconds: number, ...ids: readonly string[]): Observed => {
  const waiting = { key: `live ${ids.join(' ')}`, since: NOW - seconds * 1_000 };
  return { ...observed, opState: { ...observed.opState, waiting } };
};

describe('a standby that answers and gets no log', () => {
  const deaf = unhealthy(running(IDS), 'b-1');

  test('is started again once, at once if its agent knows why, else after ten seconds', () => {
    expect(decided(WANTED, unhealthy(withReport(running(IDS), 'b-1', fault('port')), 'b-1'))).toBe('wake b-1');
    expect(decided(WANTED, deaf)).toBe('wait live b-1');
    expect(decided(WANTED, waited(deaf, 11, 'b-1'))).toBe('wake b-1');
    expect(decided(WANTED, waited(started(deaf, 'b-1'), 11, 'b-1'))).toBe('wait live b-1');
  });

  test('is held with a person while another program has its port, because no restart helps', () => {
    const taken = unhealthy(withReport(running(IDS), 'b-1', fault('port-taken')), 'b-1');
    expect(decided(WANTED, taken)).toBe('held QRT-NODE-DOWN');
  });

  test('does not count as live, even if the leader finds it healthy', () => {
    expect(decided(WANTED, withReport(running(IDS), 'b-1', fault('log')))).toBe('wait live b-1');
  });
});

describe('a leader without a cluster port', () => {
  const all = unhealthy(running(IDS), 'b-1', 'c-1');

  test('is started again, and not the others, which it takes for unhealthy because they do not reach it', () => {
    expect(decided(WANTED, withReport(all, 'a-1', fault('port')))).toBe('restart a-1');
  });

  test('gives up the lead while another program has the port', () => {
    expect(decided(WANTED, withReport(all, 'a-1', fault('port-taken')))).toBe('step-down a-1');
  });
});

describe('a voter without usable data', () => {
  const crashed: Partial<NodeReport> = { process: 'backing-off', healthCode: null, sealed: null, ...fault('data') };
  const damaged = withReport(running(IDS), 'c-1', crashed);

  test('leaves and joins again, whether its data is damaged or gone', () => {
    expect(decided(WANTED, damaged)).toBe('reset c-1 member');
    expect(decided(WANTED, withReport(running(IDS), 'c-1', EMPTY))).toBe('reset c-1 member');
  });

  test.each([
    ['one of the others does not serve', unhealthy(damaged, 'b-1')],
    ['one of the others is far behind', withReport(damaged, 'b-1', { appliedIndex: 1 })],
    ['two have lost their data', withReport(damaged, 'b-1', crashed)],
  ])('keeps what it has while %s', (_, observed) => {
    expect(decided(WANTED, observed)).toBe('held QRT-NODE-SPENT');
  });

  test('is wiped once an operation: a disk that breaks everything is a matter for a person', () => {
    const { opState } = damaged;
    const before = opState.nodes['c-1'];
    const nodes = { ...opState.nodes, ...(before && { 'c-1': { ...before, resetAskedAt: NOW } }) };
    expect(decided(WANTED, { ...damaged, opState: { ...opState, nodes } })).toBe('held QRT-NODE-SPENT');
  });

  test('keeps it if its engine ends for another reason', () => {
    const other = withReport(running(IDS), 'c-1', { ...crashed, faults: [] });
    expect(decided(WANTED, started(other, 'c-1'))).toBe('wait unsealed c-1');
  });
});
