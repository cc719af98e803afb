import { expect, test } from 'vitest';
import { engineObstacle, settingsObstacle } from '../../../../src/operations/adopt/installation/refusals.js';
import { discovered } from '../../../support/platforms/hosts/discovery.js';

const obstacleOf = (version: string) => engineObstacle(undefined, { version, type: 'shamir', migration: false });

test.each(['0.11.6', '1.2.0', '1.9.10', '1.11.12', '1.11.3-1.el8'])(
  'Vault %s is refused with two routes',
  (version) => {
    const [what, fix] = obstacleOf(version) ?? [];
    expect(what).toBe(`it is Vault ${version}, and Quorate needs APIs of Vault 1.12 or newer`);
    expect(fix).toMatch(/quorate rehearse --snapshot FILE --to vault@1\.21\.4.*quorate adopt ENV --snapshot FILE/);
  },
);

test.each(['1.12.0', '1.12.0-1', '1.18.5', '2.0.0', '2.2.2'])('version %s is not too old', (version) => {
  expect(obstacleOf(version)).toBeNull();
});

test('an old Vault that is not initialized is not mistaken for a development build', () => {
  expect(obstacleOf('')?.[0]).toContain('not initialized');
});

test('an old Vault Enterprise is refused for its edition, which no upgrade changes', () => {
  expect(obstacleOf('1.9.4+ent')?.[0]).toContain('Vault Enterprise');
});

test('the route from other storage mentions the oldest release, because the version is read later', async () => {
  const { settings } = await discovered(1, 'storage "file" { path = "/data" }');
  expect(settingsObstacle(settings)?.[1]).toContain('If it is a Vault before 1.12, upgrade it first.');
});
