import { OpStateStore, readPause } from '../../cluster/index.js';
import { drain, type Environment, enrol } from '../../environment/index.js';
import { concludeDissolution } from '../../operations/destroy/dissolve.js';
import { isRemote } from '../../platforms/index.js';
import { type ConfigOf, quorateMember } from '../../schema/resources/index.js';
import { defineResource } from '../deployment.js';
import { checkStateHasSlot } from '../lost-state.js';
import { assertMayStop, isStillWanted } from '../stop-guard.js';
import { waitUntilSaveIsDue } from '../unsaved-machine.js';

type Config = ConfigOf<(typeof quorateMember)['attributes']>;

/** The enrollment of a machine: our signer certifies the machine's own key for what the machine is. */
export const member = defineResource(quorateMember).handledBy({
  plan: async (ctx) => {
    const { prior, set } = ctx;
    await checkStateHasSlot(ctx);
    if (prior === null || !prior.enrolled) set('enrolled', true);
  },
  create: async ({ provider, config, signal, progress }) => {
    const environment = provider.environment(config.environment);
    const client = await environment.platformClient();
    // The cluster starts and enrols it when it is its turn.
    if ((await client.machine(config.machine_id))?.waits) return { id: config.machine_id };
    try {
      await client.meet(config.machine_id, signal);
      await enrol(environment, config);
      await admit(environment, config);
    } catch (error) {
      // Terraform keeps nothing of a failed enrollment, so nobody would release the machine before its end.
      await client.abandon(config.machine_id).catch(() => undefined);
      throw error;
    }
    await client.claim(config.machine_id);
    const isReused = client.hosting && provider.run.created.has(config.machine_id);
    if (isReused) await waitUntilSaveIsDue(config.machine_id, signal, progress);
    return { id: config.machine_id };
  },
  update: async ({ provider, config, signal }) => {
    const environment = provider.environment(config.environment);
    const client = await environment.platformClient();
    if ((await client.machine(config.machine_id))?.waits) return {};
    if (client.start !== null && (await mayStart(environment, config.machine_id))) {
      await client.start(config.machine_id, signal);
    }
    await enrol(environment, config);
    await admit(environment, config);
    return {};
  },
  read: async ({ provider, prior, warn }) => {
    const environment = provider.environment(prior.environment);
    const client = await environment.platformClient();
    const state = await client.state(prior.machine_id);
    if (state === 'stopped' && client.start !== null && (await mayStart(environment, prior.machine_id))) {
      warn(`${prior.machine_id} has stopped`, 'The next deploy starts it again.');
      return { enrolled: false };
    }
    if (state !== 'running') return {};
    // Agents on other computers accept only the operator's key, which plans never read.
    if (await isRemote(environment)) return {};
    try {
      return { enrolled: (await (await environment.agent(prior.machine_id)).status()).enrolled };
    } catch {
      warn(`the agent of ${prior.machine_id} did not answer`, 'Its enrollment is assumed to be unchanged.');
      return {};
    }
  },
  delete: async ({ provider, prior, signal, progress }) => {
    const environment = provider.environment(prior.environment);
    if (await isStillWanted(environment, prior.machine_id)) return;
    await assertMayStop(environment, prior.machine_id);
    await drain(environment, prior.machine_id, { signal, progress });
    await (await environment.platformClient()).release(prior.machine_id);
    await concludeDissolution(environment, signal);
  },
});

async function admit(environment: Environment, { machine_id, networks }: Config): Promise<void> {
  if (networks) await (await environment.agent(machine_id)).admit(networks);
}

/** Whether a machine that has stopped may run again: not while people hold the cluster, or when it has gone on without it. */
async function mayStart({ store }: Environment, id: string): Promise<boolean> {
  const { declaredLost, movedTo } = await new OpStateStore(store).read();
  return !declaredLost.includes(id) && movedTo === null && (await readPause(store)) === null;
}
