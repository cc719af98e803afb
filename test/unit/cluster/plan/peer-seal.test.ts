import { describe, expect, test } from 'vitest';
import type { Observed } from '../../../../src/cluster/index.js';
import { type PlanTimeSettings, planAtPlanTime } from '../../../../src/cluster/plan/index.js';
import { engineCapabilities } from '../../../../src/engine/index.js';
import { decided, desired, running, withReport } from '../builders.js';

const IDS = ['a-1', 'b-1', 'c-1'];
const WANTED = desired(IDS, { seal: 'peers' });

function sealed(change: Partial<NonNullable<Observed['peerSeal']>> = {}): Observed {
  const observation = IDS.reduce(
    (observed, id) => withReport(observed, id, { sealType: 'peers', keyRevision: 3 }),
    running(IDS),
  );
  const custody =
    observation.custody.state === 'confirmed'
      ? { ...observation.custody, seal: 'peers' as const }
      : observation.custody;
  return { ...observation, custody, peerSeal: { revision: 3, generation: 1, members: IDS, exposed: false, ...change } };
}

describe('a cluster with a peer seal', () => {
  test('needs nothing while every member has the keys', () => {
    expect(decided(WANTED, sealed())).toBe('nothing');
  });

  test.each([null, 2])('gives the keys to a member with revision %s, also without a leader', (keyRevision) => {
    const observation = withReport(sealed(), 'b-1', { keyRevision });
    expect(decided(WANTED, observation)).toBe('give-seal-key b-1');
    expect(decided(WANTED, { ...observation, cluster: null })).toBe('give-seal-key b-1');
  });

  test.each([{ exposed: true }, { members: [...IDS, 'd-1'] }])('rotates the key after a removal: %j', (change) => {
    expect(decided(WANTED, sealed(change))).toBe('rotate-seal-key a-1 b-1 c-1');
  });

  test('finishes one rotation before the next', () => {
    const observation = sealed({ exposed: true });
    const nodes = observation.nodes.map((node) =>
      node.id === 'b-1' ? { ...node, configuration: 'restart' as const } : node,
    );
    expect(decided(WANTED, { ...observation, nodes })).toBe('restart b-1');
  });
});

describe.each([
  { name: 'vault', version: '1.21.4' },
  { name: 'openbao', version: '2.7.2' },
] as const)("Terraform's plan of a peer seal on $name", (engine) => {
  const settings: PlanTimeSettings = {
    environment: 'prod',
    engine,
    engineBefore: engine.name,
    seal: 'peers',
    sealBefore: 'peers',
    formerSeal: null,
    unattendedUnseal: false,
    allowUnknownVersionPair: false,
    hook: false,
    standby: false,
    balancer: true,
    returnTo: null,
  };
  /** @param hosts the server of each slot, as one letter, before and after */
  const planned = (image: string, hosts = ['', ''], down = '') => {
    const slots = ['a', 'b', 'c'];
    const prior = slots.map((slot, at) => ({
      slot,
      image: 'one',
      version: engine.version,
      machine: slot === down ? ('gone' as const) : ('running' as const),
      host: hosts[0]?.[at],
    }));
    const members = slots.map((slot, at) => ({ slot, image, replaced: false, host: hosts[1]?.[at] }));
    const steps = planAtPlanTime(prior, members, settings, engineCapabilities(engine));
    return steps === 'unknown' ? [steps] : steps.map(({ step, tolerance }) => `${step}: ${tolerance}`);
  };

  test('is empty when nothing changes', () => {
    expect(planned('one')).toEqual([]);
  });

  test('moves leadership once and restarts nothing when every server stays', () => {
    const steps = planned('two', ['xyz', 'xyz']);
    expect(steps.filter((step) => step.startsWith('remove'))).toHaveLength(3);
    expect(steps.filter((step) => /^(rotate|restart|step down)/.test(step))).toEqual([
      expect.stringMatching(/^step down/),
    ]);
  });

  test.each([
    ['a server leaves', 'xyw', ''],
    ['a node was lost', 'xyz', 'c'],
  ])('shows a rotation when %s', (_, after, down) => {
    expect(planned('two', ['xyz', after], down)).toContain('rotate the key of the seal: 1');
  });

  test('shows the rotation after the last removal, with the tolerance during each restart', () => {
    const steps = planned('two');
    const rotation = steps.indexOf('rotate the key of the seal: 1');
    expect(steps[0]).toMatch(/^give the key of the seal to new a new b new c/);
    expect(rotation).toBeGreaterThan(steps.findLastIndex((step) => step.startsWith('remove')));
    expect(steps.slice(rotation + 1, rotation + 4).sort()).toEqual(
      ['a', 'b', 'c'].map((slot) => `restart new ${slot}: 0`),
    );
  });
});
