import { describe, expect, onTestFinished, test } from 'vitest';
import { assertConditionalWrites, BucketStore, StoreConflict } from '../../../src/state/index.js';
import { type Handler, Trouble } from '../../support/aws/trouble.js';
import {
  oneWritePerSecond,
  s3Error,
  unquotedEtags,
  withoutEncryption,
} from '../../support/object-storage/s3-dialects.js';
import { VersionedBucket } from '../../support/state/versioned-bucket.js';

const [A, B] = [Buffer.from('a'), Buffer.from('b')];
const SOON = { 'retry-after': '0.001' };
const THROTTLED = [s3Error(429, 'TooManyRequests', '', SOON), s3Error(503, 'SlowDown', '', SOON)];
const GATEWAY = { status: 503, headers: SOON, body: 'upstream connect error' };

async function behind(handler: Handler, more = {}) {
  const bucket = await VersionedBucket.open();
  const proxy = new Trouble(bucket.entry().endpoint ?? '', handler);
  onTestFinished(() => proxy.close());
  return { bucket, proxy, store: new BucketStore({ ...bucket.location({ endpoint: await proxy.listen() }), ...more }) };
}

describe('ETags', () => {
  test('lose their quotes where the storage needs that, which is found out once', async () => {
    const { store, proxy } = await behind(unquotedEtags);
    await assertConditionalWrites(store);
    const etag = await store.put('lock', A);
    proxy.requests = 0;
    await store.put('lock', B, { etag });
    await expect(store.put('lock', A, { etag })).rejects.toThrow(StoreConflict);
    // Each write follows a check that the object exists.
    expect(proxy.requests).toBe(4);
  });

  test('keep their quotes after a real conflict, since a server may ignore a malformed condition', async () => {
    const { store, bucket } = await behind((question, pass) => {
      const { 'if-match': etag, ...headers } = question.headers;
      return pass(etag?.startsWith('"') ? question : { ...question, headers });
    });
    const etag = await store.put('lock', A);
    await store.put('lock', B, { etag });
    await expect(store.put('lock', A, { etag })).rejects.toThrow(StoreConflict);
    expect(bucket.valuesOf('lock')).toEqual(['b', 'a']);
  });
});

test('a deleted key is not brought back by storage that ignores If-Match for it, as MinIO did', async () => {
  const { store, bucket } = await behind(({ headers: { 'if-match': _, ...headers }, ...question }, pass) =>
    pass({ ...question, headers }),
  );
  const etag = await store.put('lock', B, { etag: await store.put('lock', A) });
  await store.delete('lock');
  await expect(store.put('lock', A, { etag })).rejects.toThrow(StoreConflict);
  expect(bucket.valuesOf('lock')).toEqual(['b', 'a']);
});

describe('throttling', () => {
  test('a write waits for a limit of one per second and key', async () => {
    const { store, bucket } = await behind(oneWritePerSecond());
    await store.put('lock', B, { etag: await store.put('lock', A) });
    expect(bucket.valuesOf('lock')).toEqual(['b', 'a']);
  });

  test.each([...THROTTLED, GATEWAY])('every kind of request is repeated after $status $body', async (answer) => {
    const counts = new Map<string, number>();
    const { store, bucket } = await behind(async (question, pass) => {
      const request = question.method + question.path;
      counts.set(request, (counts.get(request) ?? 0) + 1);
      return (counts.get(request) ?? 0) <= 2 ? answer : await pass(question);
    });
    const etag = await store.put('lock', A, { absent: true });
    expect([(await store.get('lock'))?.etag, await store.list('')]).toEqual([etag, ['lock']]);
    await store.erase('lock');
    expect(bucket.keys).toEqual([]);
  });

  test.each(THROTTLED)('a lasting $status is reported after six attempts', async (answer) => {
    const { store, proxy } = await behind(async () => answer);
    const failure = {
      code: 'QRT-STORE',
      message: expect.stringContaining(`: ${answer.status} `),
      fix: expect.stringContaining('rate'),
    };
    await expect(store.put('lock', A, { absent: true })).rejects.toMatchObject(failure);
    await expect(store.get('lock')).rejects.toMatchObject(failure);
    expect(proxy.requests).toBe(12);
  });

  test.each([
    [false, expect.stringMatching(/^".+"$/)],
    [true, expect.objectContaining({ code: 'QRT-STORE' })],
  ])('a write that was applied despite a 503 is no conflict; overwritten since: %s', async (isOverwritten, result) => {
    let requests = 0;
    const { store, bucket } = await behind(async (question, pass) => {
      const answer = await pass(question);
      if (requests++ > 0) return answer;
      if (isOverwritten) bucket.put('lock');
      return GATEWAY;
    });
    expect(await store.put('lock', A, { absent: true }).catch((error: unknown) => error)).toEqual(result);
  });

  test.each(THROTTLED)('a conflict after $status stays one', async (answer) => {
    let requests = 0;
    const { store, bucket } = await behind(async (question, pass) => (requests++ > 0 ? await pass(question) : answer));
    bucket.put('lock');
    await expect(store.put('lock', Buffer.from('lock'), { absent: true })).rejects.toThrow(StoreConflict);
  });
});

describe('--no-server-side-encryption', () => {
  const OPTION = '--no-server-side-encryption';

  test.each([
    s3Error(400, 'InvalidRequest'),
    s3Error(400, 'InvalidArgument', 'The encryption method specified is not supported'),
    s3Error(501, 'NotImplemented'),
  ])('is the fix for $status $body', async (answer) => {
    const { store } = await behind(withoutEncryption(answer));
    await expect(store.put('lock', A)).rejects.toMatchObject({ fix: expect.stringContaining(OPTION) });
    await (await behind(withoutEncryption(answer), { server_side_encryption: false })).store.put('lock', A);
  });

  test.each([
    ['ExpiredToken', {}],
    ['InvalidRequest', { server_side_encryption: false }],
  ])('is not suggested for %s with %o', async (code, more) => {
    const { store } = await behind(async () => s3Error(400, code), more);
    await expect(store.put('lock', A)).rejects.toMatchObject({ fix: expect.not.stringContaining(OPTION) });
  });
});
