import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { SecretsCheck } from '../../../../src/cluster/steps/unsaved-secrets.js';
import { SnapshotDir } from '../../../../src/snapshots/index.js';
import { THREE } from '../../../support/cluster/spec/example.js';
import { archiveOf } from '../../../support/snapshots/archive.js';
import { dir } from '../../../support/snapshots/kept.js';
import { stateOf } from '../../../support/snapshots/storage.js';
import { context, engine } from './support/context.js';

const uuidOf = (name: string) => `${name.repeat(8)}-0000-0000-0000-000000000000`;
const USED = ['salt', 'policy/metadata', 'versions/1'];

/** A leader whose pre-upgrade snapshot has these KV mounts, with their entries. */
async function afterSnapshot(mounts: Record<string, string[]>, namespaces = 404) {
  const leader = { mounts, snapshots: 0 };
  const snapshot = async () => {
    const keys = Object.entries(mounts).flatMap(([name, all]) =>
      all.map((key) => [`logical/${uuidOf(name)}/${uuidOf('0')}/${key}`, 'x']),
    );
    return Readable.from([await archiveOf(++leader.snapshots, stateOf(Object.fromEntries(keys)).toString())]);
  };
  const mountOf = (name: string) => [`${name}/`, { type: 'kv', uuid: uuidOf(name), options: { version: '2' } }];
  const client = engine(200, {
    sealStatus: async () => ({ cluster_id: 'the-cluster', version: '2.7.2', type: 'shamir' }),
    answer: async () => ({ status: namespaces }),
    mounts: { list: async () => Object.fromEntries(Object.keys(mounts).map(mountOf)) },
    raft: { snapshot },
  });
  const status = async () => ({ engine: { release: { name: 'openbao', version: '2.7.2' } } });
  const base = context({ engines: { [THREE[0]]: client }, agents: { [THREE[0]]: { status } } });
  const steps = { ...base, access: { ...base.access, snapshots: new SnapshotDir(dir()) }, progress: () => undefined };
  const check = new SecretsCheck();
  await check.snapshot(steps, 'a test');
  return { leader, steps, check };
}

test.each([
  ['every mount has been used', { a: USED }, 404, 1],
  ['a mount is empty', { a: USED, b: [] }, 404, 2],
  ['there are namespaces', { a: USED }, 200, 2],
  ['namespaces cannot be listed', { a: USED }, 403, 2],
])('snapshots up to the step-down when %s', async (_, mounts, namespaces, expected) => {
  const { leader, steps, check } = await afterSnapshot(mounts, namespaces);
  await check.prepare(steps);
  await check.assertSaved(steps);
  expect(leader.snapshots).toBe(expected);

  await check.assertSaved(steps);
  expect(leader.snapshots, 'the next leader is checked again').toBe(expected + 1);
});

test.each([[USED], [[]]])('a new mount without its salt stops a prepared step-down, beside one with %j', async (a) => {
  const { leader, steps, check } = await afterSnapshot({ a });
  await check.prepare(steps);
  leader.mounts['b'] = ['versions/1'];
  await expect(check.assertSaved(steps)).rejects.toMatchObject({ code: 'QRT-SECRETS-UNSAVED' });
});
