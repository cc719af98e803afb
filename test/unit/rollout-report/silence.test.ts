import { describe, expect, test } from 'vitest';
import {
  type MembershipSighting,
  type NodeSighting,
  renderReport,
  rolloutReport,
  summaryLine,
} from '../../../src/rollout-report/index.js';
import { BEGIN, upgrade } from './builders.js';

type Reported = boolean | null;
const NAMES = ['a-new', 'b-new', 'c-new', 'd-old'];

/** The voters at one moment, each with what it told: live, not live, or nothing (null). */
function poll(seconds: number, ...reported: Reported[]): MembershipSighting {
  const nodes = reported.map((live, index): NodeSighting => {
    return { id: NAMES[index] ?? 'e-old', member: 'voter', live, version: '1.21.1' };
  });
  return { at: BEGIN + seconds * 1_000, leader: 'a-new', nodes };
}

/** The report of an operation of twenty seconds with these sightings. */
function seen(...membership: MembershipSighting[]) {
  return rolloutReport(upgrade({ membership, ended: BEGIN + 20_000 }));
}

describe('a voter that does not tell its state', () => {
  test('keeps its last known state during a short silence, and the report says for how long', () => {
    const report = seen(
      poll(0, true, true, true, true),
      poll(5, true, null, null, true),
      poll(7, true, true, true, true),
    );
    expect(report).toMatchObject({ lowest_tolerance: 1, unheard_ms: 2_000 });
    expect(renderReport(report)).toContain('For up to 2.00 s a voter did not report its state');
    expect(report.membership[1]?.nodes.map(({ live, told }) => [live, told])).toEqual([
      [true, true],
      [true, false],
      [true, false],
      [true, true],
    ]);
  });

  test('makes the tolerance unknown when the silence lasts as long as autopilot waits', () => {
    const report = seen(
      poll(0, true, true, true, true),
      poll(5, true, null, true, true),
      poll(9, true, null, null, true),
      poll(15, true, true, true, true),
    );
    expect(report).toMatchObject({ lowest_tolerance: null, unheard_ms: 10_000 });
    expect(renderReport(report)).toContain('lowest tolerance unknown (a voter did not answer for 10.00 s)');
  });

  test('is no outage when the record ends in a long silence', () => {
    expect(seen(poll(0, true, true, true, true), poll(10, null, null, null, null)).lowest_tolerance).toBeNull();
    expect(seen(poll(0, true, true, true, true), poll(11, true, true, true, null)).lowest_tolerance).toBe(1);
  });

  test('counts by the first state that it tells when no earlier state is known', () => {
    expect(seen(poll(0, true, null, true, true), poll(2, true, true, true, true)).lowest_tolerance).toBe(1);
    expect(seen(poll(0, true, null, true, true), poll(2, true, false, true, true)).lowest_tolerance).toBe(0);
  });
});

describe('the time without tolerance after a long silence', () => {
  const lineOf = (...membership: MembershipSighting[]) =>
    summaryLine(rolloutReport(upgrade({ membership, ended: BEGIN + 300_000 })));
  const down = [poll(0, true, false, true), poll(27, true, true, true)];

  test('is a range, whose upper end counts the silent voter as down', () => {
    expect(lineOf(...down, poll(30, true, null, true), poll(198, true, true, true))).toMatch(
      /lowest tolerance 0 for 27.00 s to 195.00 s \(a voter did not answer for 168.00 s\)$/,
    );
  });

  test('includes every long silence, but no short one', () => {
    const silences = [30, 100].flatMap((at) => [poll(at, true, null, true), poll(at + 20, true, true, true)]);
    expect(lineOf(...down, ...silences, poll(295, null, true, true))).toContain('0 for 27.00 s to 67.00 s');
  });

  test('stays exact if the cluster could afford to lose that voter', () => {
    const five = poll(30, true, null, true, true, true);
    expect(lineOf(...down, five)).toContain('0 for 27.00 s (a voter did not answer for 270.00 s)');
  });

  test('includes a period without any observation', () => {
    expect(lineOf(...down, poll(200, null, null, null))).toContain(
      '0 for 27.00 s to 127.00 s (no voter was observed for 100.00 s)',
    );
  });
});

test('a voter that reports that it is down counts as lost at once, even for a moment', () => {
  const report = seen(
    poll(0, true, true, true, true),
    poll(5, true, false, false, true),
    poll(5.2, true, true, true, true),
  );
  expect(report).toMatchObject({ lowest_tolerance: 0, unheard_ms: 0 });
  expect(renderReport(report)).toContain('lowest tolerance 0 (no quorum)');
});

test('the moments in which one server has two of four votes are added up', () => {
  const on = (seconds: number, hosts: string): MembershipSighting => {
    const { nodes, ...moment } = poll(seconds, ...Array.from(hosts, () => true));
    return { ...moment, nodes: nodes.map((node, index) => ({ ...node, host: hosts[index] })) };
  };
  const report = seen(on(0, 'xyz'), on(2, 'xyzx'), on(2.5, 'xyzxy'), on(8, 'xyzx'), on(9, 'xyz'));
  expect(report).toMatchObject({ lowest_tolerance: 0, no_tolerance_ms: 1_500 });
  expect(renderReport(report)).toContain('lowest tolerance 0 for 1.50 s');
  expect(seen(on(0, 'xyzw'))).toMatchObject({ lowest_tolerance: 1, no_tolerance_ms: 0 });
});
