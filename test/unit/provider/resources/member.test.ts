import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { writePause, writeSpec } from '../../../../src/cluster/index.js';
import { SealedStore } from '../../../../src/custody/index.js';
import type { PlatformClient } from '../../../../src/platforms/index.js';
import { local } from '../../../../src/platforms/local/platform.js';
import { member } from '../../../../src/provider/resources/member.js';
import { quorateMember } from '../../../../src/schema/resources/index.js';
import { DiskStore } from '../../../../src/state/index.js';
import { spec } from '../../../support/cluster/spec/example.js';
import { CLUSTER_ID, intent, reply } from '../../../support/custody/initialization.js';
import { DIGEST } from '../../../support/drivers/checkout.js';
import { called } from '../../../support/provider/resources/harness.js';

const WANTED = 'a-1a2b3c4d';
const LEFT = 'a-5e6f7a8b';

const enrolment = (machine_id: string) => ({
  environment: 'lab',
  machine_id,
  address: '127.64.206.7',
  slot: 'a',
  zone: 'zone-1',
  image: DIGEST,
  engine_version: '1.21.1',
  cluster_name: 'vault',
  balancer_address: '127.64.206.8',
  names: null,
  networks: null,
  id: machine_id,
  enrolled: true,
});

/** A deployed cluster whose nodes do not answer, and the resource that enrols its members. */
async function deployed() {
  const dir = await mkdtemp(path.join(tmpdir(), 'member-'));
  onTestFinished(() => rm(dir, { recursive: true, force: true }));
  const store = new DiskStore(path.join(dir, '.quorate', 'lab'));
  await writeSpec(store, spec([WANTED]));
  const sealed = new SealedStore(store, 'vault');
  await sealed.apply({ event: 'intend', intent });
  await sealed.apply({ event: 'reply', reply });
  await sealed.apply({ event: 'confirm', cluster_id: CLUSTER_ID });
  return { ...called(quorateMember, member, dir), store };
}

/** Has the machines be on a site that starts stopped ones, and notes what is asked of it. */
function elsewhere(change: Partial<PlatformClient> = {}): readonly string[] {
  const asked: string[] = [];
  const note = (what: string) => async () => void asked.push(what);
  const client = {
    machine: async () => null,
    state: async () => 'stopped' as const,
    start: note('start'),
    claim: note('claim'),
    abandon: note('abandon'),
  };
  const found = vi.spyOn(local, 'client').mockResolvedValue({ ...client, ...change } as unknown as PlatformClient);
  onTestFinished(() => found.mockRestore());
  return asked;
}

test('a machine on AWS that has stopped is to be started, but not while people hold the cluster', async () => {
  const { store, ...resource } = await deployed();
  elsewhere();
  const seen = await resource.read(enrolment(WANTED));
  expect(seen.state).toEqual({ ...enrolment(WANTED), enrolled: false });
  expect(seen.diagnostics).toMatchObject([{ severity: 'WARNING', summary: expect.stringContaining('has stopped') }]);
  await writePause(store, { by: 'somebody', since: new Date().toISOString() });
  expect((await resource.read(enrolment(WANTED))).state).toEqual(enrolment(WANTED));
});

test('a deploy starts such a machine, and says why if it does not start', async () => {
  const resource = await deployed();
  elsewhere({ start: async (id) => Promise.reject(new Error(`no capacity for ${id}`)) });
  const stopped = { ...enrolment(WANTED), enrolled: false };
  const { state, diagnostics } = await resource.apply(stopped, enrolment(WANTED));
  expect(diagnostics).toMatchObject([
    { severity: 'ERROR', summary: expect.stringContaining(`capacity for ${WANTED}`) },
  ]);
  expect(state).toEqual(stopped);
});

test('a machine that cannot be enrolled is left for Terraform to end, and counts as nobody’s', async () => {
  const resource = await deployed();
  const asked = elsewhere({ meet: async () => Promise.reject(new Error('no answer')) });
  const { state, diagnostics } = await resource.apply(null, enrolment(LEFT));
  expect({ state, asked }).toEqual({ state: null, asked: ['abandon'] });
  expect(diagnostics).toMatchObject([{ severity: 'ERROR', summary: expect.stringContaining('no answer') }]);
});

test('the older of two enrolments of a wanted machine can be deleted: the machine stays a member', async () => {
  const resource = await deployed();
  expect(await resource.apply(enrolment(WANTED), null)).toMatchObject({ state: null, diagnostics: [] });
});

test('the enrolment of a machine that is no longer wanted is kept until its removal is proven', async () => {
  const resource = await deployed();
  const { state, diagnostics } = await resource.apply(enrolment(LEFT), null);
  expect(diagnostics).toMatchObject([
    { severity: 'ERROR', summary: expect.stringContaining('QRT-MEMBERSHIP-UNREADABLE') },
  ]);
  expect(state).toEqual(enrolment(LEFT));
});
