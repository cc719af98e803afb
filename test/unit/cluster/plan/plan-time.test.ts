import { describe, expect, test } from 'vitest';
import {
  type PlannedMember,
  type PlanTimeSettings,
  type PriorMember,
  planAtPlanTime,
  problemAtPlanTime,
} from '../../../../src/cluster/plan/index.js';
import { engineCapabilities } from '../../../../src/engine/index.js';

const SLOTS = ['a', 'b', 'c'];
const SETTINGS: PlanTimeSettings = {
  environment: 'prod',
  engine: { name: 'vault', version: '1.21.1' },
  seal: 'transit',
  formerSeal: null,
  engineBefore: 'vault',
  sealBefore: 'transit',
  unattendedUnseal: true,
  allowUnknownVersionPair: false,
  hook: false,
  standby: false,
  balancer: true,
  returnTo: null,
};

function prior(image: string, version = '1.21.1', slots = SLOTS): readonly PriorMember[] {
  return slots.map((slot) => ({ slot, image, version, machine: 'running' }));
}

function members(image: string, slots = SLOTS): readonly PlannedMember[] {
  return slots.map((slot) => ({ slot, image, replaced: false }));
}

function plan(before: readonly PriorMember[], after: readonly PlannedMember[], settings = SETTINGS) {
  return planAtPlanTime(before, after, settings, engineCapabilities(settings.engine));
}

function steps(before: readonly PriorMember[], after: readonly PlannedMember[]): readonly string[] {
  const planned = plan(before, after);
  return planned === 'unknown' ? [planned] : planned.map(({ step }) => step);
}

describe('the membership plan of a Terraform plan', () => {
  test('is empty when nothing changes', () => {
    expect(plan(prior('one'), members('one'))).toEqual([]);
  });

  test('is refused when the stack forgets the seal of before, unless shares open the cluster by now', () => {
    const refusal = (sealBefore: 'transit' | 'shamir') => {
      const settings = { ...SETTINGS, seal: 'shamir', sealBefore } as const;
      return problemAtPlanTime(prior('one'), members('one'), settings, engineCapabilities(settings.engine))?.code;
    };
    expect(refusal('transit')).toBe('QRT-SEAL-FORMER');
    expect(refusal('shamir')).toBeUndefined();
  });

  test.each([
    ['shamir', 'transit', null],
    ['transit', 'shamir', 'transit'],
  ] as const)('shows all steps from %s to %s, and how long writes stop', (sealBefore, seal, formerSeal) => {
    const planned = plan(prior('one'), members('one'), { ...SETTINGS, sealBefore, seal, formerSeal });
    if (planned === 'unknown') throw new Error('a migration is known beforehand');
    const named = planned.map(({ step }) => step);
    expect(named.filter((step) => step.endsWith(`with the seal ${seal}`))).toHaveLength(3);
    expect(named).toContain('step down a');
    expect(named).toContain(`record that ${seal} is the seal`);
    expect(planned.find(({ step }) => step === 'step down a')?.reason).toContain('writes stop once');
  });

  test.each([
    { sealBefore: 'shamir', seal: 'transit' },
    { sealBefore: 'shamir', seal: 'peers' },
    { sealBefore: 'transit', seal: 'shamir', formerSeal: 'transit' },
    { sealBefore: 'shamir', seal: 'shamir', restarts: true },
    { sealBefore: 'transit', seal: 'transit', restarts: true },
    { sealBefore: 'peers', seal: 'peers', restarts: true },
  ] as const)('counts a voter that restarts as missing once, so that its review passes: %o', (change) => {
    const planned = plan(prior('one'), members('one'), { ...SETTINGS, ...change });
    if (planned === 'unknown') throw new Error('restarts are known beforehand');
    const restarts = planned.filter(({ step }) => /^(re)?start /.test(step));
    expect(restarts.map(({ tolerance }) => tolerance)).toEqual([0, 0, 0]);
  });

  test('shows a rollout by slots, with the figures after each step', () => {
    const planned = plan(prior('one', '1.19.0'), members('two'));
    if (planned === 'unknown') throw new Error('a rollout is known beforehand');
    expect(planned.map(({ step }) => step)).toEqual(
      expect.arrayContaining([
        'join new a',
        'let new nodes become voters',
        'remove old b',
        'step down old a',
        'remove old a',
      ]),
    );
    expect(planned.find(({ step }) => step === 'let new nodes become voters')).toMatchObject({
      voters: 6,
      quorum: 4,
      tolerance: 2,
    });
    expect(planned.at(-1)).toMatchObject({ voters: 3, quorum: 2, tolerance: 1 });
    expect(planned.every(({ reason }) => reason.length > 0)).toBe(true);
  });

  test('is the same value both times that Terraform asks', () => {
    expect(plan(prior('one'), members('two'))).toEqual(plan(prior('one'), members('two')));
  });

  test('contains no id and no figure of the live cluster', () => {
    const text = JSON.stringify(plan(prior('one'), members('two')));
    expect(text).not.toMatch(/-(old|new)\b|future|\d+ s\b/);
  });

  test('bootstraps a cluster where there was none', () => {
    const first = steps([], members('one'));
    expect(first).toContain('initialize a');
    expect(first).toContain('confirm the keys of the new cluster');
  });

  test('drops the highest slots when it scales down', () => {
    const five = ['a', 'b', 'c', 'd', 'e'];
    expect(steps(prior('one', '1.21.1', five), members('one')).filter((step) => step.startsWith('remove'))).toEqual([
      'remove d',
      'remove e',
    ]);
  });

  test('replaces a lost machine: the dead voter is removed before the new node joins', () => {
    const lost = prior('one').map((member) => (member.slot === 'b' ? { ...member, machine: 'gone' as const } : member));
    const repair = steps(lost, members('one'));
    expect(repair.indexOf('remove old b')).toBeGreaterThan(-1);
    expect(repair.indexOf('join new b')).toBeGreaterThan(repair.indexOf('remove old b'));
  });

  test('replaces a tainted machine of the same image', () => {
    const tainted = members('one').map((member) => ({ ...member, replaced: member.slot === 'c' }));
    expect(steps(prior('one'), tainted)).toContain('join new c');
  });

  test('is unknown when a machine’s state is not known', () => {
    const blind = prior('one').map((member) =>
      member.slot === 'b' ? { ...member, machine: 'unknown' as const } : member,
    );
    expect(plan(blind, members('one'))).toBe('unknown');
  });
});

describe('a problem that would stop the deploy', () => {
  test('is known at plan time', () => {
    const found = problemAtPlanTime(
      prior('one', '1.22.0'),
      members('two'),
      SETTINGS,
      engineCapabilities(SETTINGS.engine),
    );
    expect(found?.code).toBe('QRT-DOWNGRADE');
    expect(plan(prior('one', '1.22.0'), members('two'))).toBe('unknown');
  });

  describe.for(['peers', 'transit', 'shamir'] as const)('with the seal %s', (seal) => {
    const gone = prior('one').map((member) => ({ ...member, machine: 'gone' as const }));
    test.each([
      ['QRT-DOWNGRADE', prior('one', '1.22.0'), {}],
      ['QRT-DOWNGRADE', prior('one', '1.22.0'), { sealBefore: 'shamir' }],
      ['QRT-VERSION-PAIR', prior('one', '2.4.1'), { engineBefore: 'openbao' }],
      [seal === 'shamir' ? 'QRT-SEAL-FORMER' : 'QRT-SEAL-ROUTE', prior('one'), { sealBefore: 'awskms' }],
      ['QRT-KEYS-WITHOUT-CLUSTER', gone, {}],
      [undefined, prior('one'), {}],
    ] as const)('is %s, whatever steps would come first (%#)', (code, before, change) => {
      const settings = { ...SETTINGS, unattendedUnseal: false, seal, sealBefore: seal, ...change };
      expect(problemAtPlanTime(before, members('two'), settings, engineCapabilities(settings.engine))?.code).toBe(code);
    });
  });

  test('is null if there is none', () => {
    expect(problemAtPlanTime(prior('one'), members('two'), SETTINGS, engineCapabilities(SETTINGS.engine))).toBeNull();
  });
});

describe.for([true, false])('a change in place of a healthy cluster, unattended unseal: %s', (unattendedUnseal) => {
  const CHANGES: readonly (readonly [string, Partial<PlanTimeSettings>])[] = [
    ['a restart with the Shamir seal', { seal: 'shamir', sealBefore: 'shamir', restarts: true }],
    ['a restart with an auto-seal', { restarts: true }],
    ['a migration to an auto-seal', { sealBefore: 'shamir' }],
    ['a migration to Shamir', { seal: 'shamir', formerSeal: 'transit' }],
  ];

  test.for(CHANGES)('%s counts one voter as away, never two', ([, change]) => {
    for (const slots of [SLOTS, [...SLOTS, 'd', 'e']]) {
      const settings = { ...SETTINGS, ...change, unattendedUnseal };
      const planned = plan(prior('one', '1.21.1', slots), members('one', slots), settings);
      const lowest = planned === 'unknown' ? planned : Math.min(...planned.map(({ tolerance }) => tolerance));
      expect(lowest).toBe((slots.length - 1) / 2 - 1);
    }
  });
});
