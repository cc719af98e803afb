import { describe, expect, test } from 'vitest';
import { decided, desired, running, started, withReport } from '../builders.js';

const IDS = ['a-1', 'b-1', 'c-1'];
const FALLEN = { process: 'backing-off', healthCode: null, sealed: null, sealType: null } as const;

describe('a member whose engine ends whenever it is started', () => {
  const fallen = withReport(running(IDS), 'b-1', FALLEN);
  const outdated = {
    ...fallen,
    nodes: fallen.nodes.map((node) => (node.id === 'b-1' ? { ...node, configuration: 'outdated' as const } : node)),
  };

  test('gets its new configuration, if there is one, before anything waits for it', () => {
    expect(decided(desired(IDS), outdated)).toBe('configure b-1');
    const shamir = desired(IDS, { seal: 'shamir', formerSeal: 'transit', unattendedUnseal: true });
    expect(decided(shamir, outdated)).toBe('configure b-1');
  });

  test('does not get the configuration of a stack that is refused', () => {
    expect(decided(desired(IDS, { seal: 'shamir', unattendedUnseal: true }), outdated)).toBe('refused QRT-SEAL-FORMER');
  });

  test('gets it without a leader, too: it may be the only node that could lead', () => {
    expect(decided(desired(IDS), { ...outdated, cluster: null })).toBe('configure b-1');
  });

  test('is started once with a new token for its seal if its configuration is up to date, and then waited for', () => {
    expect(decided(desired(IDS), fallen)).toBe('start b-1');
    expect(decided(desired(IDS), { ...fallen, cluster: null })).toBe('start b-1');
    expect(decided(desired(IDS), started(fallen, 'b-1'))).toBe('wait unsealed b-1');
  });
});
