import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { NO_OP_STATE, OpStateStore, writeSpec } from '../../../../src/cluster/index.js';
import { SealedStore } from '../../../../src/custody/index.js';
import { seal } from '../../../../src/provider/resources/seal.js';
import { quorateSeal } from '../../../../src/schema/resources/index.js';
import { DiskStore } from '../../../../src/state/index.js';
import { spec } from '../../../support/cluster/spec/example.js';
import { CLUSTER_ID, intent, reply } from '../../../support/custody/initialization.js';
import { DIGEST } from '../../../support/drivers/checkout.js';
import { called } from '../../../support/provider/resources/harness.js';

const SERVER = {
  environment: 'lab',
  kind: 'transit',
  image: DIGEST,
  id: 'seal-1a2b3c4d',
  status: 'running',
  address: 'https://127.64.206.7:8200',
  key_name: 'quorate-lab',
  mount_path: 'transit',
};

/** A project with a deployed cluster whose nodes do not answer, and the resource of its seal server. */
async function project() {
  const dir = await mkdtemp(path.join(tmpdir(), 'seal-'));
  onTestFinished(() => rm(dir, { recursive: true, force: true }));
  const store = new DiskStore(path.join(dir, '.quorate', 'lab'));
  await writeSpec(store, spec(['a-1a2b3c4d']));
  const sealed = new SealedStore(store, 'vault');
  await sealed.apply({ event: 'intend', intent });
  const confirm = async () => {
    await sealed.apply({ event: 'reply', reply });
    await sealed.apply({ event: 'confirm', cluster_id: CLUSTER_ID });
  };
  return { resource: called(quorateSeal, seal, dir), opState: new OpStateStore(store), confirm };
}

test('a seal server that may unseal a cluster is kept, and the message says what to do', async () => {
  const { resource, confirm } = await project();
  await confirm();
  const { state, diagnostics } = await resource.apply(SERVER, null);
  expect(diagnostics).toMatchObject([{ severity: 'ERROR', summary: expect.stringContaining('QRT-SEAL-IN-USE') }]);
  expect(JSON.stringify(diagnostics)).toContain('terraform untaint');
  expect(state).toEqual(SERVER);
});

test('a seal server is deleted if its cluster was dissolved or never initialized', async () => {
  const unborn = await project();
  expect(await unborn.resource.apply(SERVER, null)).toMatchObject({ state: null, diagnostics: [] });
  const ended = await project();
  await ended.confirm();
  await ended.opState.write({ ...NO_OP_STATE, dissolved: true });
  expect(await ended.resource.apply(SERVER, null)).toMatchObject({ state: null, diagnostics: [] });
});
