import { existsSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { SLOW_DOWN } from '../../support/aws/trouble.js';
import { type BucketStore, startBucketStore } from '../../support/labs/bucket-store.js';
import { Lab } from '../../support/labs/lab.js';

describe('an environment whose store is a bucket', () => {
  let lab: Lab;
  let bucket: BucketStore;
  const keys = () => bucket.keysOf(lab);

  beforeAll(async () => {
    bucket = await startBucketStore();
    lab = Lab.create({ label: 'shared', variables: { QUORATE_LAB_NODES: '1', QUORATE_LAB_SEAL: 'shamir' } });
    bucket.nameIn(lab);
  });
  afterAll(async () => {
    bucket.trouble.mode = 'well';
    await lab.remove();
    await bucket.stop();
  });

  test('creates no machine while the bucket cannot be used', async () => {
    bucket.trouble.mode = SLOW_DOWN;
    const { exitCode, text } = await lab.cdktf(['deploy', lab.environment, '--auto-approve']);
    bucket.trouble.mode = 'well';
    expect(exitCode).not.toBe(0);
    expect(text).toMatch(/QRT-(WORKING-)?STORE/);
    expect(text).not.toContain('answers on 127.');
    expect(text).not.toContain('of-no-use-elsewhere');
  });

  test('keeps custody, keys and journal in the bucket, and none of them in the directory', async () => {
    await lab.deploy();
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 1 });
    const stored = await keys();
    for (const dir of ['custody/', 'working/', 'journal/', 'cluster/']) {
      expect(
        stored.some((key) => key.startsWith(dir)),
        `${dir} of ${stored.join(' ')}`,
      ).toBe(true);
      expect(existsSync(path.join(lab.store, dir))).toBe(false);
    }
  });

  test('finds nothing to do the second time', async () => {
    expect((await lab.deploy()).text).toContain('nothing to do');
  });

  test('is empty when the environment is taken down', async () => {
    const { exitCode, text } = await lab.quorate(['down', lab.environment, '--force']);
    expect(exitCode, text).toBe(0);
    expect(await keys()).toEqual([]);
  });
});
