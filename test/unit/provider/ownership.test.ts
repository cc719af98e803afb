import { describe, expect, test, vi } from 'vitest';
import { NO_OP_STATE, OpStateStore, writeSpec } from '../../../src/cluster/index.js';
import { openEnvironment } from '../../../src/environment/index.js';
import { takeDown } from '../../../src/operations/destroy/take-down.js';
import { writeSite } from '../../../src/platforms/index.js';
import { Deployment } from '../../../src/provider/deployment.js';
import { checkStateIsCurrent, identify } from '../../../src/provider/lost-state.js';
import { ownership } from '../../../src/provider/ownership.js';
import { ensureIdentity, readIdentity } from '../../../src/state/index.js';
import { emptyProject } from '../../support/cli/project.js';
import { spec, THREE } from '../../support/cluster/spec/example.js';
import { MemoryStore } from '../../support/state/memory-store.js';

const OTHER = '9f0c1c8e-6f53-4d0b-9f57-0d5c3f5f7a11';

/** A project whose environment `prod` was deployed by an earlier release, and so has no identity. */
async function released() {
  const dir = await emptyProject();
  const environment = openEnvironment(dir, 'prod');
  await writeSpec(environment.store, spec(THREE, { environment: 'prod' }));
  const object = (call: 'read' | 'plan' | 'apply', more = {}) => ({
    ...{ provider: new Deployment(dir), type: 'quorate_cluster', call, mark: null },
    ...{ prior: { environment: 'prod', id: 'prod' }, wanted: null, ...more },
  });
  return { dir, environment, object };
}

describe('an environment of an earlier release', () => {
  test('gets no identity from a refresh, a plan or a create, but when its cluster has converged', async () => {
    const { environment, object } = await released();
    const create = { prior: null, wanted: { environment: 'prod' } };
    for (const one of [object('read'), object('plan'), object('apply', create)]) await ownership.check(one);
    expect(await readIdentity(environment.store)).toBeUndefined();
    await identify(environment, spec(THREE), undefined);
    expect(await ownership.mark(object('read'))).toBe((await readIdentity(environment.store))?.id);
  });

  test('is told from another environment by its name', async () => {
    const { object } = await released();
    const renamed = object('plan', { wanted: { environment: 'live' } });
    await expect(ownership.check(renamed)).rejects.toMatchObject({ code: 'QRT-FOREIGN-STATE' });
  });

  test('is not changed through a state whose store is missing', async () => {
    const { object } = await released();
    const elsewhere = object('apply', { provider: new Deployment(await emptyProject()) });
    await expect(ownership.check(elsewhere)).rejects.toMatchObject({ code: 'QRT-STORE-MISSING' });
  });

  test('takes the identity of its state, which another copy of its store has created', async () => {
    const { environment, object } = await released();
    expect(await ownership.check(object('read', { mark: OTHER }))).toBe('keep');
    await identify(environment, spec(THREE), OTHER);
    expect((await readIdentity(environment.store))?.id).toBe(OTHER);
  });
});

test('the state of another environment of the same name is refused', async () => {
  const { environment, object } = await released();
  await ensureIdentity(environment);
  const refusal = { code: 'QRT-FOREIGN-STATE', message: expect.stringContaining(OTHER) };
  await expect(ownership.check(object('read', { mark: OTHER }))).rejects.toMatchObject(refusal);
});

describe("another repository that specifies an environment's bucket and prefix", () => {
  async function sharing(name: string) {
    const store = new MemoryStore();
    await writeSpec(store, spec(THREE, { environment: 'prod' }));
    await new OpStateStore(store).write({ ...NO_OP_STATE, established: THREE });
    await ensureIdentity({ name: 'prod', store });
    const provider = new Deployment(await emptyProject());
    const own = provider.environment(name);
    const platformClient = async () => ({ ...(await own.platformClient()), state: async () => 'running' as const });
    const environment = { ...own, store, platformClient };
    vi.spyOn(provider, 'environment').mockReturnValue(environment);
    return { provider, environment, store };
  }

  test('can neither plan nor erase it under another name', async () => {
    const { provider, environment, store } = await sharing('staging');
    const first = { provider, type: 'quorate_image', call: 'plan', mark: null, prior: null } as const;
    const refusal = { code: 'QRT-FOREIGN-STORE', fix: expect.stringContaining('quorate/staging/') };
    await expect(ownership.check({ ...first, wanted: { environment: 'staging' } })).rejects.toMatchObject(refusal);
    await expect(takeDown(environment, true)).rejects.toMatchObject(refusal);
    expect(await store.get('cluster/spec')).toBeDefined();
  });

  test('does not take its cluster over under the same name, unless the state is said to be lost', async () => {
    const { provider } = await sharing('prod');
    const warn = vi.fn();
    const plan = () =>
      checkStateIsCurrent({ provider, warn, prior: null, config: { environment: 'prod', members: {} } } as never);
    await expect(plan()).rejects.toMatchObject({ code: 'QRT-STATE-OUTDATED' });
    vi.stubEnv('QUORATE_REBUILD_STATE', 'prod');
    await plan().finally(() => vi.unstubAllEnvs());
    expect(warn).toHaveBeenCalledOnce();
  });
});

test('a destroyed environment starts on another platform without the records of the former one', async () => {
  const store = new MemoryStore();
  await writeSite(store, { type: 'hosts' });
  await store.put(`machines/${THREE[0]}`, Buffer.from('{}'));
  await writeSite(store, { type: 'hosts' });
  expect(await store.list('machines/')).toHaveLength(1);
  await writeSite(store, null);
  expect(await store.list('')).toEqual([]);
});
