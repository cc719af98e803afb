import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { writeSpec } from '../../../../src/cluster/index.js';
import { SealedStore } from '../../../../src/custody/index.js';
import { openEnvironment } from '../../../../src/environment/index.js';
import { checkStoreIsDurable, stateBackend } from '../../../../src/operations/deploy/store-check.js';
import { writeSite } from '../../../../src/platforms/index.js';
import { spec } from '../../../support/cluster/spec/example.js';
import { intent } from '../../../support/custody/initialization.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const LOCAL = { type: 'local', bucket: null };
const S3 = { type: 's3', bucket: 'acme-terraform-state' };
const AWS = { elsewhere: true, known: false };
const store = (location?: object) =>
  JSON.stringify({ context: { quorate: { stores: location ? { prod: location } : {} } } });

async function environment(configuration = store()) {
  const dir = await temporaryDir();
  writeFileSync(path.join(dir, 'cdktf.json'), configuration);
  return openEnvironment(dir, 'prod');
}

describe('the first deploy', () => {
  test.each([
    ['a runner', LOCAL, { CI: 'true' }],
    ['a computer of HCP Terraform', LOCAL, { TFC_RUN_ID: 'run-1' }],
    ['a computer whose Terraform state is elsewhere', S3, {}],
    ['one whose state is with HCP Terraform', { type: 'cloud', bucket: null }, {}],
  ])('on %s is refused while its store is a directory', async (_, backend, env) => {
    const refused = { code: 'QRT-STORE-FOLDER', fix: expect.stringContaining('quorate store move prod') };
    await expect(checkStoreIsDurable(await environment(), AWS, { backend, env })).rejects.toMatchObject(refused);
  });

  test.each([
    ['machines of this computer', { elsewhere: false, known: false }, S3, { CI: '1' }],
    ['a state and a store that are both here', AWS, LOCAL, { CI: 'false' }],
  ])('with %s is allowed', async (_, who, backend, env) => {
    expect(await checkStoreIsDurable(await environment(), who, { backend, env })).toBeNull();
  });

  test('must not keep keys as objects beside the Terraform state, but may keep them as secrets there', async () => {
    const beside = { bucket: S3.bucket, region: 'eu-west-1' };
    const surroundings = { backend: S3, env: { CI: '1' } };
    const plain = await environment(store(beside));
    expect(await checkStoreIsDurable(plain, { ...AWS, known: true }, surroundings)).toMatchObject({
      code: 'QRT-KEYS-BESIDE-STATE',
    });
    const secret = await environment(store({ ...beside, secrets_prefix: 'quorate/prod/' }));
    expect(await checkStoreIsDurable(secret, AWS, surroundings)).toBeNull();
  });
});

test('an existing cluster only causes a warning, whether the caller or the store knows about it', async () => {
  const surroundings = { backend: S3, env: { CI: '1' } };
  const warned = { code: 'QRT-STORE-FOLDER' };
  const one = await environment();
  expect(await checkStoreIsDurable(one, { ...AWS, known: true }, surroundings)).toMatchObject(warned);
  await writeSite(one.store, { type: 'ec2', region: 'eu-west-1' });
  await writeSpec(one.store, spec(['a-1a2b3c4d']));
  await expect(checkStoreIsDurable(one, { elsewhere: false, known: false }, surroundings)).rejects.toMatchObject(
    warned,
  );
  await new SealedStore(one.store, 'vault').apply({ event: 'intend', intent });
  expect(await checkStoreIsDurable(one, { elsewhere: false, known: false }, surroundings)).toMatchObject(warned);
});

test('the backend is the one that the directory was initialised with', async () => {
  const dir = await temporaryDir();
  expect(stateBackend(dir, {})).toEqual(LOCAL);
  for (const [data, env] of [
    ['.terraform', {}],
    ['elsewhere', { TF_DATA_DIR: 'elsewhere' }],
  ] as const) {
    mkdirSync(path.join(dir, data));
    const backend = { type: 's3', config: { bucket: S3.bucket, key: 'prod', kms_key_id: null }, hash: 1 };
    writeFileSync(path.join(dir, data, 'terraform.tfstate'), JSON.stringify({ version: 3, backend }));
    expect(stateBackend(dir, env)).toEqual(S3);
  }
});
