import { describe, expect, test } from 'vitest';
import { type PlanTimeSettings, type PriorMember, planAtPlanTime } from '../../../src/cluster/index.js';
import { engineCapabilities } from '../../../src/engine/index.js';
import { hostsWarning, planRolling } from '../../../src/provider/hosts-plan.js';

const SLOTS = ['a', 'b', 'c'];
const before = (down = ''): PriorMember[] =>
  SLOTS.map((slot) => ({
    slot,
    image: 'old',
    version: '2.7.2',
    host: slot,
    machine: slot === down ? 'gone' : 'running',
  }));
const wanted = (prefix = '') => SLOTS.map((slot) => ({ slot, image: 'new', replaced: true, host: prefix + slot }));

describe('blue/green', () => {
  const engine = { name: 'openbao', version: '2.7.2' } as const;
  const settings: PlanTimeSettings = {
    environment: 'prod',
    ...{ engine, engineBefore: 'openbao', seal: 'static', formerSeal: null, sealBefore: 'static', returnTo: null },
    ...{ unattendedUnseal: true, allowUnknownVersionPair: false, hook: false, standby: false, balancer: true },
  };
  function stepsOnto(prefix: string) {
    const steps = planAtPlanTime(before(), wanted(prefix), settings, engineCapabilities(engine));
    if (steps === 'unknown') throw new Error('the plan can be foreseen');
    return steps;
  }

  test('on the same hosts no host may fail while there are four voters, and the plan says so', () => {
    const steps = stepsOnto('');
    const figures = new Set(steps.map(({ voters, tolerance }) => `${voters}: ${tolerance}`));
    expect([...figures].sort()).toEqual(['3: 1', '4: 0', '5: 1', '6: 1']);
    expect(hostsWarning(steps, false)?.[1]).toContain('two of 4 votes');
  });

  test('onto other hosts one may fail at every step', () => {
    const steps = stepsOnto('other ');
    expect(Math.min(...steps.map(({ tolerance }) => tolerance))).toBe(1);
    expect(hostsWarning(steps, false)).toBeNull();
  });
});

describe('one after the other', () => {
  const member = (slot: string) => ({ machine_id: '', address: `${slot}1`, slot, zone: '', image: '', version: '' });
  function stepsWith(addresses: readonly string[], down?: string) {
    const hosts = Object.fromEntries(
      SLOTS.map((slot, index) => [slot, { address: slot, node_addresses: addresses[index]?.split(' ') ?? [] }]),
    );
    const members = Object.fromEntries(SLOTS.map((slot) => [slot, member(slot)]));
    return planRolling({ hosts, members, before: before(down), wanted: wanted() });
  }
  const short = (steps: ReturnType<typeof stepsWith>) =>
    steps?.map(({ step, voters, tolerance }) => `${step} ${voters}/${tolerance}`).join(', ');

  test('is not needed with two addresses, or with one that the old node does not have', () => {
    expect(stepsWith(['a1 a2', 'b1 b2', 'c2'])).toBeNull();
  });

  test('removes each old node first, and says that no further loss can be borne', () => {
    const steps = stepsWith(['a1', 'b1', 'c1']);
    expect(short(steps)).toBe(SLOTS.map((slot) => `remove old ${slot} 2/0, join new ${slot} 3/1`).join(', '));
    expect(hostsWarning(steps ?? [], true)?.[1]).toContain('the cluster cannot survive another failure meanwhile');
  });

  test('begins with the node that is down, and lets a node with a second address join first', () => {
    expect(short(stepsWith(['a1 a2', 'b1', 'c1'], 'c'))).toBe(
      'remove old c 2/0, join new c 3/1, join new a 4/0, remove old a 3/1, remove old b 2/0, join new b 3/1',
    );
  });
});
