import { expect, test } from 'vitest';
import { assertFits } from '../../../../src/snapshots/index.js';
import type { RestoreTarget } from '../../../../src/snapshots/verify/compatibility.js';
import { kept, ORIGIN } from '../../../support/snapshots/kept.js';

async function fits(target: Partial<RestoreTarget>): Promise<void> {
  const { manifest } = await kept();
  assertFits(manifest, { ...ORIGIN, ...target });
}

test('a snapshot fits its own cluster, also after an upgrade', async () => {
  await expect(fits({})).resolves.toBeUndefined();
  await expect(fits({ engine: { name: 'vault', version: '1.22.0' } })).resolves.toBeUndefined();
});

test.each<[string, string, Partial<RestoreTarget>]>([
  ['another cluster', 'QRT-SNAPSHOT-OTHER-CLUSTER', { cluster_id: 'another' }],
  ['an older engine', 'QRT-SNAPSHOT-NEWER', { engine: { name: 'vault', version: '1.19.0' } }],
  ['another engine', 'QRT-SNAPSHOT-NEWER', { engine: { name: 'openbao', version: '2.5.5' } }],
  ['another kind of seal', 'QRT-SNAPSHOT-OTHER-SEAL', { seal: { type: 'shamir', key: 'init-1' } }],
  ['another key', 'QRT-SNAPSHOT-OTHER-SEAL', { seal: { type: 'transit', key: 'transit/quorate-prod' } }],
])('%s refuses the snapshot with an error code of its own', async (_, code, target) => {
  await expect(fits(target)).rejects.toMatchObject({ code });
});

test('a snapshot in escrow fits a cluster that is opened by shares, and none whose seal is still there', async () => {
  const seal = { type: 'shamir', key: `shares of ${ORIGIN.cluster_id}` };
  const manifest = { ...(await kept()).manifest, kind: 'escrow', seal } as const;
  expect(() => assertFits(manifest, { ...ORIGIN, seal })).not.toThrow();
  expect(() => assertFits(manifest, ORIGIN)).toThrow(
    expect.objectContaining({ code: 'QRT-SNAPSHOT-OTHER-SEAL', fix: expect.stringContaining('Seal.shamir()') }),
  );
});

test('a multi-region key is the same key in every region, and another key of a region is not', async () => {
  const key = (region: string, id: string) => ({
    type: 'awskms',
    key: `${region}/arn:aws:kms:${region}:111122223333:key/${id}`,
  });
  const manifest = { ...(await kept()).manifest, seal: key('eu-west-1', 'mrk-1234abcd') };
  const given = (seal: RestoreTarget['seal']) => () => assertFits(manifest, { ...ORIGIN, seal });
  expect(given(key('eu-central-1', 'mrk-1234abcd'))).not.toThrow();
  expect(given(key('eu-central-1', 'mrk-1234abce'))).toThrow(/is sealed by awskms/);
});
