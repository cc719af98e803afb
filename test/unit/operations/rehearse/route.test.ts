import { expect, test } from 'vitest';
import { parseRelease, releaseName } from '../../../../src/engine/index.js';
import { foreseenBreaks } from '../../../../src/operations/rehearse/report.js';
import { programAt, routeOf } from '../../../../src/operations/rehearse/route.js';

const route = (from: string, to: string, ...via: string[]) =>
  routeOf(parseRelease(from), parseRelease(to), via.map(parseRelease)).map(releaseName).join(' ');

test.each([
  ['vault@1.15.6', 'vault@2.0.1', 'vault@1.15.6 vault@1.21.4 vault@2.0.1'],
  ['vault@1.21.1', 'vault@2.0.1', 'vault@1.21.1 vault@2.0.1'],
  ['vault@1.12.0', 'openbao@2.7.2', 'vault@1.12.0 vault@1.14.1 openbao@2.7.2'],
  ['openbao@2.7.2', 'openbao@2.7.2', 'openbao@2.7.2'],
])('the way from %s to %s is %s', (from, to, expected) => {
  expect(route(from, to)).toBe(expected);
});

test('releases that the user names replace the known stops, and have to lead forward', () => {
  expect(route('vault@1.19.0', 'vault@2.0.1', 'vault@1.20.4')).toBe('vault@1.19.0 vault@1.20.4 vault@2.0.1');
  expect(() => route('vault@1.19.0', 'vault@1.21.4', 'vault@2.0.1')).toThrow(
    'vault@2.0.1 to vault@1.21.4 is not an upgrade',
  );
  expect(() => route('openbao@2.0.0', 'vault@2.0.1')).toThrow('Vault cannot read what OpenBao writes');
});

test('a program that is no engine is refused', async () => {
  await expect(programAt('/bin/true')).rejects.toMatchObject({ code: 'QRT-REHEARSE' });
});

test("what one node cannot show is foreseen: the servers' configuration, and releases that cannot run together", () => {
  const subjects = (from: string, to: string, nodes: number) =>
    foreseenBreaks(parseRelease(from), parseRelease(to), { lacksMlock: true, setTwice: 'ui' }, nodes).map(
      ({ subject }) => subject,
    );
  expect(subjects('vault@1.19.0', 'vault@1.21.4', 3)).toEqual(['disable_mlock', 'ui']);
  expect(subjects('vault@1.21.4', 'vault@2.0.1', 3)).toEqual([]);
  expect(subjects('openbao@2.5.5', 'openbao@2.6.2', 3)).toEqual(['3 nodes']);
  expect(subjects('openbao@2.5.5', 'openbao@2.6.2', 1)).toEqual([]);
});
