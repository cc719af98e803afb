import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { openEnvironment } from '../../../src/environment/index.js';
import { takeDown } from '../../../src/operations/destroy/take-down.js';
import { moveStore } from '../../../src/operations/store/move-store.js';
import type { StoreBucket } from '../../../src/schema/index.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';
import { VersionedBucket } from '../../support/state/versioned-bucket.js';

/** What other teams, and Terraform, keep in the bucket. */
const OTHERS = ['env:/prod/terraform.tfstate', 'machines/list', 'reports/2026.csv', 'terraform.tfstate'];

/** A project whose environments have their stores at these places of a bucket that others use as well. */
async function project(locations: Readonly<Record<string, Partial<StoreBucket>>>) {
  const bucket = await VersionedBucket.open();
  bucket.put(...OTHERS);
  const projectDir = await temporaryDir();
  const stores = Object.fromEntries(
    Object.entries(locations).map(([name, location]) => [name, bucket.entry(location)]),
  );
  writeFileSync(path.join(projectDir, 'cdktf.json'), JSON.stringify({ context: { quorate: { stores } } }));
  const move = (name: string, to: StoreBucket) =>
    moveStore({ projectDir, name, to, signal: new AbortController().signal, progress: () => undefined });
  return { bucket, projectDir, move };
}

test('an environment in the root of a bucket is removed, and what others have there stays', async () => {
  const { bucket, projectDir } = await project({ lab: {} });
  const environment = openEnvironment(projectDir, 'lab');
  await environment.signer.prepare();
  expect(bucket.keys).toContain('working/authorities');
  await takeDown(environment, false);
  expect(bucket.keys).toEqual(OTHERS);
});

test('a store is moved out of the root of a bucket, and what others have there stays', async () => {
  const { bucket, projectDir, move } = await project({ prod: {} });
  const { signer } = openEnvironment(projectDir, 'prod');
  await signer.prepare();
  const { client } = await signer.authorities();
  await move('prod', bucket.location({ prefix: 'quorate/prod/' }));
  expect((await openEnvironment(projectDir, 'prod').signer.authorities()).client).toEqual(client);
  expect(bucket.keys.filter((key) => OTHERS.includes(key.replace('quorate/prod/', '')))).toEqual(OTHERS);
});

test('a store is not moved to the place of another environment, even if that one was not deployed yet', async () => {
  const { bucket, projectDir, move } = await project({ prod: { prefix: 'quorate/prod/' } });
  await openEnvironment(projectDir, 'staging').signer.prepare();
  await expect(move('staging', bucket.location({ prefix: 'quorate/prod/' }))).rejects.toMatchObject({
    code: 'QRT-STORE-PLACE',
    message: expect.stringMatching(/^staging and prod /),
  });
  expect(readFileSync(path.join(projectDir, 'cdktf.json'), 'utf8')).not.toContain('staging');
  expect(bucket.keys).toEqual(OTHERS);
});
