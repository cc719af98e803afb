import { readFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { decryptMessage, HolderKeys, readPersonalKey } from '../../../src/custody/index.js';
import { readSealedSnapshot, verifyShares } from '../../../src/operations/backup/verify-shares.js';
import { unpackKit } from '../../../src/operations/kits/format.js';
import { chooseShares, extractOf } from '../../../src/operations/kits/verify.js';
import { SnapshotDir } from '../../../src/snapshots/index.js';
import { Frozen, HOLDERS, isSince, RELEASES, THRESHOLD } from '../../support/frozen/releases.js';

/** Decrypts every exported share with the key that fits it. */
async function sharesOf(frozen: Frozen): Promise<string[]> {
  const keys = await Promise.all(frozen.files('keys').map(readPersonalKey));
  const messages = frozen.files('shares', /\.pgp$/).map((file) => readFileSync(file, 'base64'));
  return await Promise.all(messages.map((message) => Promise.any(keys.map((key) => decryptMessage(message, key)))));
}

const FROZEN = RELEASES.map((release) => new Frozen(release));
afterAll(() => {
  for (const frozen of FROZEN) frozen.remove();
});

describe.each(FROZEN)('the snapshot of $release.commit', (frozen) => {
  const { release } = frozen;
  const pulled = new SnapshotDir(path.dirname(frozen.snapshot));
  const manifest = () => pulled.find(path.basename(frozen.snapshot, '.snap'));
  const sealed = () => readSealedSnapshot(frozen.snapshot, path.join(frozen.store, 'working/keys/seal'));

  test('is intact, and is what its manifest describes', async () => {
    const found = await manifest();
    await pulled.verify(found);
    expect(found).toMatchObject({ cluster_id: frozen.clusterId, engine: release.engine });
    // What was pulled from a lab with a transit seal is an escrow snapshot.
    const seal = release.seal === 'transit' ? 'shamir' : release.seal;
    expect(await sealed()).toMatchObject({ index: found.index, seal, threshold: THRESHOLD });
  });

  test('opens with the exported shares, but not with one alone', async () => {
    const shares = await sharesOf(frozen);
    const seal_shares = release.seal === 'peers' ? HOLDERS.length : 0;
    expect(await verifyShares(await sealed(), shares)).toEqual({ shares: HOLDERS.length, seal_shares });
    await expect(verifyShares(await sealed(), shares.slice(0, 1))).rejects.toMatchObject({ code: 'QRT-WRONG-SHARE' });
  });

  if (release.custody === 'pgp' && isSince(release, 'c09ae0f5')) {
    test('opens with the recovery kits', async () => {
      const keys = await HolderKeys.open({ XDG_CONFIG_HOME: frozen.dir }, frozen.files('keys'));
      const files = frozen.files('shares', /^kit-/);
      const kits = await Promise.all(files.map((file) => unpackKit(file, readFileSync(file), keys)));
      expect(kits).toMatchObject(HOLDERS.map((name) => ({ holder: { name }, cluster_id: frozen.clusterId })));

      const extract = await extractOf(kits.slice(0, THRESHOLD));
      expect(extract.entry).toMatchObject(frozen.raw('custody/sealed/vault/entry'));
      const { shares, verified } = await chooseShares(kits, extract, await manifest(), frozen.snapshot);
      expect(verified).toMatchObject({ seal: release.seal });
      expect(await sharesOf(frozen)).toEqual(expect.arrayContaining([...shares]));
      expect(shares).toHaveLength(THRESHOLD);
    });
  }
});
