import { buffer } from 'node:stream/consumers';
import { describe, expect, test } from 'vitest';
import { storeCommand } from '../../../../src/cli/store.js';
import { locationsOf, openEnvironment } from '../../../../src/environment/index.js';
import { STORAGE_TOKENS } from '../../../../src/environment/open-store.js';
import { openBucket } from '../../../../src/object-storage/index.js';
import { cloudBucketAt, storeBucket } from '../../../../src/schema/index.js';
import { BucketStore } from '../../../../src/state/index.js';
import { call } from '../../../support/cli/called.js';
import { deployedProject } from '../../../support/cli/project.js';
import { playAzure } from '../../../support/clouds/azure/azure.js';
import { ROOT } from '../../../support/clouds/azure/world.js';
import { playGoogle } from '../../../support/clouds/google/google.js';
import { TYPED } from '../../../support/clouds/guide.js';
import { reachedHere } from '../../../support/clouds/here.js';
import { bucketContract, randomFile } from '../../../support/object-storage/bucket-contract.js';
import { storeContract } from '../../../support/state/store-contract.js';

const [azure, google] = [playAzure(), playGoogle()];
let count = 0;

/** `make` returns the URL of a new bucket, and `kept` all that it still has of its objects. */
const SERVICES = [
  {
    name: 'Blob Storage',
    cloud: azure,
    make(isVersioningEnabled: boolean) {
      const { id, name } = azure.world.add(
        `${ROOT}/resourceGroups/hub/providers/Microsoft.Storage/storageAccounts/acme${++count}`,
        {},
      );
      azure.world.add(`${id}/blobServices/default`, { properties: { isVersioningEnabled } });
      const container = azure.world.add(`${id}/blobServices/default/containers/quorate`, {});
      return { url: `https://${name}.blob.core.windows.net/quorate`, kept: () => azure.world.blobs.get(container.id) };
    },
  },
  {
    name: 'Cloud Storage',
    cloud: google,
    make(enabled: boolean) {
      const name = `acme-${++count}`;
      google.world.objects.set(`b/${name}`, { versioning: { enabled } });
      return { url: `gs://${name}`, kept: () => google.world.stored.get(name) };
    },
  },
];

const locationAt = (url: string) => storeBucket.parse({ ...cloudBucketAt(url), prefix: 'prod/' });
const tokenFor = (url: string) => STORAGE_TOKENS[locationAt(url).service ?? 'azure'];
const bucketAt = (url: string) => openBucket(locationAt(url), 1, tokenFor(url));
const storeAt = (url: string) => new BucketStore(locationAt(url), tokenFor(url));

// The contracts write to one name without a pause, and would take minutes.
google.world.writeMs = 0;

describe.each(SERVICES)('$name', ({ name, cloud, make }) => {
  reachedHere(cloud);
  bucketContract(name, async () => bucketAt(make(false).url));
  bucketContract(`${name} with versions`, async () => bucketAt(make(true).url));
  storeContract(name, async () => storeAt(make(true).url));

  test('takes a file in pieces, and none that has another checksum', async () => {
    const [bucket, file] = [bucketAt(make(false).url), await randomFile(11_000)];
    await expect(bucket.upload('a b/c&d', { ...file, sha256: '0'.repeat(64) })).rejects.toThrow('checksum');
    expect(await bucket.list('')).toEqual([]);
    await bucket.upload('a b/c&d', { ...file, largestRequest: 1_000 });
    expect(await bucket.list('a b/')).toEqual(['a b/c&d']);
    expect((await buffer((await bucket.get('a b/c&d')).body)).equals(file.bytes)).toBe(true);
  });

  test('never takes a missing bucket for an empty store', async () => {
    await expect(storeAt(`${make(false).url}-missing`).get('lock')).rejects.toMatchObject({ code: 'QRT-STORE' });
  });

  test('forgets the earlier versions of a key, and erases all', async () => {
    const { url, kept } = make(true);
    const store = storeAt(url);
    for (const text of ['1', '2', '3']) await store.put('working/authorities', Buffer.from(text));
    await store.forgetEarlier('working/authorities');
    expect(kept()?.map(({ body }) => String(body))).toEqual(['3']);
    await store.erase('working/authorities');
    expect(kept()).toEqual([]);
  });

  test('becomes the store of an environment by quorate store move', async () => {
    const [{ dir, environment }, { url }] = [await deployedProject(), make(true)];
    const authorities = await environment.signer.authorities();
    const refused = await call(storeCommand, dir, ['move', 'test', '--bucket', url, '--kms-key', 'alias/a']);
    expect(refused.stderr).toContain('none of the settings for AWS');
    const line = TYPED.find((words) => cloudBucketAt(words.at(-1) ?? '')?.service === locationAt(url).service) ?? [];
    const typed = [...line.slice(1, -1).map((word) => word.replace('prod', 'test')), url];
    expect(await call(storeCommand, dir, typed)).toMatchObject({ exitCode: 0 });
    expect(locationsOf(dir).stores['test']).toMatchObject({ ...cloudBucketAt(url), prefix: 'quorate/test/' });
    expect(await openEnvironment(dir, 'test').signer.authorities()).toEqual(authorities);
    expect((await call(storeCommand, dir, ['move', 'test'])).stdout).toContain('already');
  });

  test.runIf(cloud === google)('waits when a name is written more than once a second', async () => {
    google.world.writeMs = 1_000;
    const store = storeAt(make(false).url);
    const etag = await store.put('lock', Buffer.from('1'), { absent: true });
    await store.put('lock', Buffer.from('2'), { etag });
    expect(Buffer.from((await store.get('lock'))?.body ?? []).toString()).toBe('2');
  });
});
