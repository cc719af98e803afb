import { describe, expect, test } from 'vitest';
import { BucketStore, listDocuments } from '../../../src/state/index.js';
import { VersionedBucket } from '../../support/state/versioned-bucket.js';

const DOCUMENTS = ['cluster/spec', 'custody/sealed/vault/entry', 'journal/00000001/000001', 'lock'];
const OTHERS = ['env:/prod/terraform.tfstate', 'cluster/notes', 'quorate/staging/lock', 'reports/2026.csv', 'locks/1'];

describe.each(['', 'quorate/prod/'])('a store in a bucket that others use, with the prefix %j', (prefix) => {
  const open = async () => {
    const bucket = await VersionedBucket.open();
    const others = OTHERS.map((key) => `${prefix}${key}`);
    bucket.put(...others, ...DOCUMENTS.map((key) => `${prefix}${key}`));
    return { bucket, others, store: new BucketStore(bucket.location({ prefix })) };
  };

  test('lists its own documents', async () => {
    expect([...(await listDocuments((await open()).store))].sort()).toEqual(DOCUMENTS);
  });

  test('erases its own documents in all versions, deleted ones as well, and nothing else', async () => {
    const { bucket, others, store } = await open();
    await store.put('working/authorities', Buffer.from('replaced'));
    await store.delete('working/authorities');
    await store.erase('');
    expect(bucket.keys).toEqual([...others].sort());
  });

  test('erases what is its own below a directory', async () => {
    const { bucket, store } = await open();
    await store.erase('cluster/');
    expect(bucket.keys).toContain(`${prefix}cluster/notes`);
    expect(bucket.keys).not.toContain(`${prefix}cluster/spec`);
    expect(bucket.keys).toContain(`${prefix}lock`);
  });
});
