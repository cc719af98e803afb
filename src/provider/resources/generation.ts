import { OpStateStore, quorumOf, readSpec } from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import { stockMachines } from '../../platforms/index.js';
import { quorateGeneration } from '../../schema/resources/index.js';
import { defineResource } from '../deployment.js';

/** Name and user data of one machine. A new one is the only way in which another provider's server changes. */
export const generation = defineResource(quorateGeneration).handledBy({
  plan: ({ prior, set, replace, warn }) => {
    set('status', 'usable');
    if (prior === null || prior.status === 'usable') return;
    replace('status');
    if (prior.status === 'stopped' || prior.status === 'gone')
      warn(
        `${prior.id} is ${prior.status}`,
        'It is replaced: its peer leaves the cluster once the new machine has joined.',
      );
  },
  create: async ({ provider, config }) => {
    const environment = await provider.usable(config.environment);
    return await (await stockMachines()).issue(environment, config);
  },
  update: async () => ({}),
  read: async ({ provider, prior, warn }) => {
    const environment = provider.environment(prior.environment);
    const { id, name } = prior;
    const { declaredLost, movedTo } = await new OpStateStore(environment.store).read();
    // The cluster was taken over, and must not run beside the new one.
    if (movedTo !== null) return { status: 'usable' };
    if (declaredLost.includes(id)) return { status: 'gone' };
    const condition = await (await stockMachines()).conditionOf(environment, id);
    const { state } = condition;
    if (state === 'unknown') {
      const why = 'failure' in condition ? `${condition.failure}. ` : '';
      warn(
        `${id} does not answer`,
        `${why}It is kept, because it is not known to be down. If ${name} will not come back: quorate node remove ${environment.name} ${id} --lost, then deploy.`,
      );
    }
    if (state === 'stopped' && (await isOutage(environment))) {
      warn(`${id} has stopped, as have most members`, `The quorum needs its data, so it is kept: switch ${name} on.`);
      return { status: 'usable' };
    }
    return { status: state === 'running' || state === 'unknown' ? 'usable' : state };
  },
  delete: async ({ provider, prior }) => {
    await (await stockMachines()).forget(provider.environment(prior.environment), prior.id);
  },
});

/** Whether the members that are known to run are no quorum. */
async function isOutage(environment: Environment): Promise<boolean> {
  const voters = (await new OpStateStore(environment.store).read()).lastServers.filter(({ voter }) => voter);
  // Before the first reading of the membership, the disk of a member may have the only copy of the keys.
  if (voters.length === 0) return (await readSpec(environment.store)) !== null;
  const client = await environment.platformClient();
  const states = await Promise.all(voters.map(({ id }) => client.state(id)));
  return states.filter((state) => state === 'running').length < quorumOf(voters.length);
}
