import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { writeSpec } from '../../../../src/cluster/index.js';
import { type Environment, openEnvironment } from '../../../../src/environment/index.js';
import { takeDown } from '../../../../src/operations/destroy/take-down.js';
import { writeSite } from '../../../../src/platforms/index.js';
import { machineSite } from '../../../../src/schema/index.js';
import { deployedProject, emptyProject } from '../../../support/cli/project.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { MemoryStore } from '../../../support/state/memory-store.js';

const LOCATION = machineSite.parse({ type: 'ec2', region: 'eu-west-1' });

/** A deployed environment whose machines are in a cloud that gives this answer. */
async function inCloud(machines: () => Promise<readonly { id: string }[]>): Promise<Environment> {
  const { environment } = await deployedProject({ deletion_protection: false });
  await writeSite(environment.store, LOCATION);
  const client = await openEnvironment(await emptyProject(), 'test').platformClient();
  return { ...environment, platformClient: async () => ({ ...client, machines: machines as typeof client.machines }) };
}

describe('an environment whose machines are in a cloud', () => {
  test.each([false, true])('is kept with its keys while it has machines (force: %s)', async (force) => {
    const environment = await inCloud(async () => [{ id: 'a-9abcdef0' }]);
    await expect(takeDown(environment, force)).rejects.toMatchObject({
      code: 'QRT-ELSEWHERE',
      message: expect.stringContaining('a-9abcdef0'),
      fix: expect.stringContaining('`quorate destroy test`'),
    });
    expect(await environment.store.get('working/authorities')).toBeDefined();
  });

  test('is kept when the cloud does not answer', async () => {
    const environment = await inCloud(() => Promise.reject(new Error('the session has expired')));
    await expect(takeDown(environment, true)).rejects.toMatchObject({
      code: 'QRT-ELSEWHERE',
      message: expect.stringContaining('the session has expired'),
    });
    expect(existsSync(environment.paths.home)).toBe(true);
  });

  test('is kept while its Terraform state lists other resources, and removed after they were destroyed', async () => {
    const environment = await inCloud(async () => []);
    const state = path.join(environment.paths.home, 'terraform.tfstate');
    const write = (resources: readonly object[]) => writeFileSync(state, JSON.stringify({ resources }));
    write([{ mode: 'managed', type: 'aws_kms_key', name: 'seal' }]);
    await expect(takeDown(environment, true)).rejects.toMatchObject({
      message: expect.stringContaining('aws_kms_key.seal'),
    });
    writeFileSync(state, '{"resources": [');
    await expect(takeDown(environment, true)).rejects.toMatchObject({ code: 'QRT-ELSEWHERE' });
    write([]);
    await takeDown(environment, false);
    expect(existsSync(environment.paths.home)).toBe(false);
  });
});

describe('an environment whose store operators share', () => {
  test('is kept by a project that did not make its machines, unless it is forced', async () => {
    const { environment } = await deployedProject();
    const store = new MemoryStore();
    await writeSpec(store, spec(THREE, { deletion_protection: false }));
    const shared = { ...environment, store };
    await expect(takeDown(shared, false)).rejects.toMatchObject({
      code: 'QRT-ELSEWHERE',
      message: expect.stringContaining(THREE[0]),
    });
    expect(await store.get('cluster/spec')).toBeDefined();
    await takeDown(shared, true);
    expect(await store.list('')).toEqual([]);
  });
});

test('a cluster whose record cannot be read counts as protected, unless it is forced', async () => {
  const { environment } = await deployedProject({ deletion_protection: false });
  mkdirSync(path.join(environment.paths.home, 'cluster'), { recursive: true });
  writeFileSync(path.join(environment.paths.home, 'cluster/spec'), '{');
  await expect(takeDown(environment, false)).rejects.toMatchObject({ code: 'QRT-STORE-CORRUPT' });
  expect(existsSync(environment.paths.home)).toBe(true);
  await takeDown(environment, true);
  expect(existsSync(environment.paths.home)).toBe(false);
});
