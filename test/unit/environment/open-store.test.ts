import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { storeOf } from '../../../src/environment/open-store.js';
import { environmentPaths } from '../../../src/environment/paths.js';
import type { QuorateError } from '../../../src/schema/index.js';
import { BucketStore, DiskStore } from '../../../src/state/index.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';
import { VersionedBucket } from '../../support/state/versioned-bucket.js';

async function storeWith(configuration?: string) {
  const dir = await temporaryDir();
  if (configuration !== undefined) writeFileSync(path.join(dir, 'cdktf.json'), configuration);
  return storeOf(dir, 'prod', environmentPaths(dir, 'prod'));
}
const stores = (value: unknown) => JSON.stringify({ language: 'typescript', context: { quorate: { stores: value } } });

describe('the store of an environment', () => {
  it.each([undefined, '{}', '{"context":{}}', stores({}), stores({ lab: { bucket: 'acme', region: 'r' } })])(
    'is its directory unless the project names another location: %s',
    async (configuration) => {
      expect(await storeWith(configuration)).toBeInstanceOf(DiskStore);
    },
  );

  it('is the bucket that the project names', async () => {
    const store = await storeWith(stores({ prod: { bucket: 'acme-quorate', region: 'eu-west-1', prefix: 'prod/' } }));
    expect(store).toBeInstanceOf(BucketStore);
    expect(store.location).toBe('s3://acme-quorate/prod/');
  });

  it('is the root of the bucket if an entry has no prefix, as entries of earlier releases may', async () => {
    const bucket = await VersionedBucket.open();
    bucket.put('cluster/spec');
    const { bucket: name, region, endpoint, credentials_file } = bucket.entry();
    const store = await storeWith(stores({ prod: { bucket: name, region, endpoint, credentials_file } }));
    expect(store.location).toBe('s3://acme/');
    expect(Buffer.from((await store.get('cluster/spec'))?.body ?? []).toString()).toBe('cluster/spec');
  });

  it.each([
    ['the same objects', {}, {}],
    ['the same objects, and secrets of their own', { secrets_prefix: 'a/' }, { secrets_prefix: 'b/' }],
    ['the same secrets', { prefix: 'a/', secrets_prefix: 'a/' }, { prefix: 'b/', secrets_prefix: 'a/' }],
  ])('is refused, by name, if that of another environment has %s', async (_, one, other) => {
    const location = { bucket: 'acme', region: 'eu-west-1' };
    const both = { prod: { ...location, ...one }, staging: { ...location, ...other } };
    await expect(storeWith(stores(both))).rejects.toMatchObject({
      code: 'QRT-STORE-PLACE',
      message: expect.stringMatching(/^prod and staging /),
      fix: expect.stringContaining('"quorate/prod/"'),
    });
    expect(await storeWith(stores({ ...both, prod: { ...location, prefix: 'prod/' } }))).toBeInstanceOf(BucketStore);
  });

  it('has a prefix and a secrets store of its own in the example of the message', async () => {
    const { fix } = (await storeWith('not json').catch((error: unknown) => error)) as QuorateError;
    const example: unknown = JSON.parse(/\{.*\}/.exec(fix)?.[0] ?? '');
    const location = { prefix: 'quorate/prod/', secrets_prefix: 'quorate/prod/' };
    expect(example).toMatchObject({ context: { quorate: { stores: { prod: location } } } });
  });

  it.each(['not json', stores({ prod: { bucket: 'acme' } }), '{"context":{"quorate":{"store":{}}}}'])(
    'is never guessed when the project file is invalid: %s',
    async (configuration) => {
      await expect(storeWith(configuration)).rejects.toMatchObject({ code: 'QRT-STORE-PLACE' });
    },
  );
});
