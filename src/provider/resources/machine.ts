import { isNonVoter, OpStateStore, readSpec } from '../../cluster/index.js';
import { drain, type Environment, noteImage } from '../../environment/index.js';
import { assertSamePlatform } from '../../operations/deploy/unchangeable.js';
import { concludeDissolution, isInitializing } from '../../operations/destroy/dissolve.js';
import { DEFAULT_LIMITS } from '../../schema/index.js';
import { quorateMachine } from '../../schema/resources/index.js';
import { bootable } from '../bootable.js';
import { defineResource } from '../deployment.js';
import { assertMayStop } from '../stop-guard.js';
import { tellMonitoring } from '../tell-monitoring.js';

/** A machine of the local platform. One that stopped is replaced; one that does not answer is kept (law 9). */
export const machine = defineResource(quorateMachine).handledBy({
  plan: async ({ prior, provider, config, set, replace, warn }) => {
    if (prior === null) {
      if (typeof config.environment === 'string')
        await assertSamePlatform(provider.environment(config.environment), null);
      return set('status', 'running');
    }
    const { store } = provider.environment(prior.environment);
    if (prior.status === 'running') return;
    const { movedTo } = await new OpStateStore(store).read();
    if (movedTo !== null && prior.role === 'member')
      return warn(
        `${prior.id} stays as it is`,
        `Its cluster was taken over by ${movedTo}, and must not run at the same time.`,
      );
    if (prior.status === 'halted') return set('status', 'running');
    if (prior.status === 'unknown') {
      return warn(
        `${prior.id} does not answer`,
        `It runs, so it is kept: a machine that cannot be reached is not known to be down. Check \`quorate logs ${prior.environment} ${prior.id}\`.`,
      );
    }
    set('status', 'running');
    replace('status');
    if (config.role === 'member')
      warn(`${prior.id} has stopped`, 'It is replaced: its peer leaves the cluster once the new machine has joined.');
  },
  create: async ({ provider, config, signal, progress, warn }) => {
    const environment = await provider.usableHere(config.environment);
    const { driver, paths } = environment;
    await provider.afterTheFirst();
    await provider.once(`claims of ${config.environment}`, () => claimEstablished(environment));
    const { id, address } = await driver.create(
      {
        ...config,
        limits: config.limits ?? DEFAULT_LIMITS,
        ...(await bootable(paths.images, config.image)),
        assets: provider.assets,
      },
      signal,
    );
    provider.run.created.add(id);
    if (config.role === 'member') await noteImage(paths, config.image);
    await tellMonitoring(environment, warn);
    progress(`machine ${id} answers on ${address}`);
    return { id, address };
  },
  update: async ({ provider, prior, signal }) => {
    const { driver, paths } = provider.environment(prior.environment);
    await driver.start(prior.id, (await bootable(paths.images, prior.image)).imagePath, signal);
    return { status: 'running' };
  },
  read: async ({ provider, prior, signal }) => {
    const environment = provider.environment(prior.environment);
    const { driver } = environment;
    const state = await driver.state(prior.id, signal);
    if (state === 'gone') return null;
    return { status: state === 'stopped' && (await isWorthStarting(environment, prior.id)) ? 'halted' : state };
  },
  delete: async ({ provider, prior, signal, progress, warn }) => {
    const environment = provider.environment(prior.environment);
    // The replacement has adopted this very machine, because no deploy had claimed it yet.
    if (provider.run.created.has(prior.id)) return;
    if (prior.role === 'member') await assertMayStop(environment, prior.id);
    if (prior.role === 'member') await drain(environment, prior.id);
    await environment.driver.destroy(prior.id, signal);
    if (prior.role === 'member') await concludeDissolution(environment, signal);
    await tellMonitoring(environment, warn);
    progress(`machine ${prior.id} is gone`);
  },
});

/** Earlier releases left the machines of a finished deploy unclaimed until the next plan. */
async function claimEstablished({ driver, store }: Environment): Promise<void> {
  const { established } = await new OpStateStore(store).read();
  await Promise.all((established ?? []).map((id) => driver.claim(id)));
}

/** Whether to start a stopped machine again, because its disk may have the only copy of the cluster or of its keys. */
async function isWorthStarting(environment: Environment, id: string): Promise<boolean> {
  // The cluster has gone on without this machine, which must never run again with its old data.
  const { declaredLost, established } = await new OpStateStore(environment.store).read();
  if (declaredLost.includes(id)) return false;
  const record = await environment.driver.get(id);
  // An nspawn machine that is off is intact and is switched on again; a process may have ended because of a fault.
  if (record?.driver === 'nspawn') return true;
  // Its deploy was killed. A replacement would only adopt it.
  if (record?.claimed === false && !established?.includes(id)) return true;
  return (await isInitializing(environment, id)) || (await isOutage(environment));
}

/** Whether most voters have stopped or are gone. Then the quorum needs the stopped ones: none may be replaced. */
async function isOutage({ driver, store }: Environment): Promise<boolean> {
  const opState = await new OpStateStore(store).read();
  const members = Object.values((await readSpec(store))?.members ?? {}).filter(
    ({ slot }) => !isNonVoter(slot, opState),
  );
  const states = await Promise.all(members.map(({ machine_id }) => driver.state(machine_id)));
  return states.filter((state) => state === 'stopped' || state === 'gone').length > members.length / 2;
}
