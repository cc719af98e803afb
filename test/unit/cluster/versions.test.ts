import { describe, expect, test } from 'vitest';
import { judgePair } from '../../../src/cluster/versions.js';
import { compareVersions, type EngineName, parseVersion } from '../../../src/schema/index.js';

function verdict(from: string, to: string, engine: EngineName = 'vault'): string {
  return judgePair({ name: engine, version: from }, { name: engine, version: to }).verdict;
}

describe('a version pair', () => {
  test.each([
    ['1.19.0', '1.21.1'],
    ['1.21.0', '1.21.1'],
    ['1.21.1', '1.21.1'],
    ['1.21.1', '1.21.1+ent'],
    ['1.21.1', '2.0.0'],
    ['1.20.4', '2.0.0'],
    ['1.21.1', '2.1.0'],
  ])('%s → %s is allowed', (from, to) => {
    expect(verdict(from, to)).toBe('allowed');
  });

  test.each([
    ['1.18.0', '1.21.1'],
    ['1.19.0', '2.0.0'],
    ['1.21.1', '2.2.2'],
    ['2.0.0', '3.0.0'],
  ])('%s → %s is unknown: too far apart to have been tried', (from, to) => {
    expect(verdict(from, to)).toBe('unknown');
  });

  test('that is a downgrade is refused, and a restore is suggested', () => {
    const pair = judgePair({ name: 'vault', version: '1.21.1' }, { name: 'vault', version: '1.19.0' });
    expect(pair).toMatchObject({ verdict: 'refused', wayRound: expect.stringContaining('--restore') });
  });

  test.each(['2.6.0', '2.6.1', '2.6.2'])('OpenBao 2.5.5 → %s is refused: its standbys cannot forward', (to) => {
    expect(verdict('2.5.5', to, 'openbao')).toBe('refused');
  });

  test.each([
    ['2.4.4', '2.5.5'],
    ['2.5.5', '2.6.3'],
    ['2.5.5', '2.7.2'],
    ['2.6.2', '2.7.2'],
  ])('OpenBao %s → %s is allowed', (from, to) => {
    expect(verdict(from, to, 'openbao')).toBe('allowed');
  });

  test.each([
    ['vault', '1.21.1', 'openbao', '2.7.2', 'unknown', 'depends on its mounts'],
    ['vault', '1.21.1', 'openbao', '2.6.1', 'refused', 'moves to OpenBao 2.7.0 or newer'],
    ['openbao', '2.7.2', 'vault', '1.21.1', 'refused', 'Vault cannot read what OpenBao writes'],
  ] as const)('of two engines, %s %s → %s %s, is %s: %s', (before, from, after, to, expected, why) => {
    const pair = judgePair({ name: before, version: from }, { name: after, version: to });
    expect(pair).toMatchObject({ verdict: expected, reason: expect.stringContaining(why) });
  });
});

describe('versions', () => {
  test('compare by number, not by letter', () => {
    expect(compareVersions('1.9.0', '1.21.0')).toBeLessThan(0);
    expect(compareVersions('v1.21.1', '1.21.1+ent')).toBe(0);
  });

  test('that cannot be read are named in the error', () => {
    expect(() => parseVersion('1.21')).toThrow('expected three numbers');
    expect(() => parseVersion('latest')).toThrow('"latest" is not a version');
  });
});
