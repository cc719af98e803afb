import { describe, expect, test } from 'vitest';
import { sharesNeeded } from '../../../../src/cluster/plan/stages/unseal.js';
import { decided, desired, running, withReport } from '../builders.js';

const IDS = ['a-1', 'b-1', 'c-1'];
const SEALED = { sealed: true, healthCode: 503, sealType: 'shamir' };

describe('a sealed node of a Shamir cluster', () => {
  const sealed = withReport(running(IDS, { sealType: 'shamir' }), 'c-1', SEALED);

  test('is unsealed where the environment keeps its own key', () => {
    expect(decided(desired(IDS, { seal: 'shamir', unattendedUnseal: true }), sealed)).toBe('unseal c-1');
  });

  test('holds the plan where the shares are with people', () => {
    expect(decided(desired(IDS, { seal: 'shamir' }), sealed)).toBe('held QRT-UNSEAL-NEEDED');
  });

  test('needs gpg only if custody has encrypted shares', () => {
    const custody = { state: 'confirmed', clusterId: 'adopted', hasPlainShares: true } as const;
    const [encrypted, plain] = [sealed, { ...sealed, custody }].map((one) => sharesNeeded(desired(IDS), one, ['c-1']));
    expect(encrypted?.fix).toContain('`gpg --decrypt SHARE | npx quorate unseal');
    expect(plain?.fix).toMatch(/^Each share holder runs `npx quorate unseal \w+` and enters their share/);
  });

  test('is unsealed without a leader, too: the majority may be waiting for it', () => {
    const down = { ...withReport(sealed, 'b-1', SEALED), cluster: null };
    expect(decided(desired(IDS, { seal: 'shamir', unattendedUnseal: true }), down)).toBe('unseal b-1, unseal c-1');
  });
});

describe('a stopped engine of a member', () => {
  const stopped = withReport(running(IDS), 'b-1', { process: 'stopped', healthCode: null, sealed: null });

  test('is started', () => {
    expect(decided(desired(IDS), stopped)).toBe('start b-1');
  });

  test('is started once; then a person has to look', () => {
    const record = stopped.opState.nodes['b-1'];
    if (record === undefined) throw new Error('no facts of b-1');
    const nodes = { ...stopped.opState.nodes, 'b-1': { ...record, startAskedAt: 1 } };
    expect(decided(desired(IDS), { ...stopped, opState: { ...stopped.opState, nodes } })).toBe('wait unsealed b-1');
  });
});
