import { FactsStore } from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import { isElsewhere } from '../../platforms/index.js';

/**
 * Starts the machines of the last voters when most of them have stopped, because only their disks have the cluster's
 * data. Terraform does that itself, except for machines that the same deploy replaces: after a power cut and an upgrade
 * of Quorate it would make new ones that find no cluster to join.
 */
export async function startAfterOutage(environment: Environment, progress: (line: string) => void): Promise<void> {
  const { store } = environment;
  // Elsewhere `quorate_member` starts machines.
  if (await isElsewhere(environment)) return;
  const { lastServers, declaredLost, movedTo, stale } = await new FactsStore(store).read();
  // The cluster goes on in another environment, and must not run twice.
  if (movedTo !== null) return;
  const voters = lastServers.filter(({ voter }) => voter).map(({ id }) => id);
  const site = await environment.site();
  const states = await Promise.all(voters.map((id) => site.state(id)));
  const stopped = voters.filter((_, index) => states[index] === 'stopped');
  if (stopped.length <= voters.length / 2) return;
  const data = stopped.filter((id) => !declaredLost.includes(id) && !stale.includes(id));
  await Promise.all(
    data.map(async (id) => {
      await site.faults.start(id);
      progress(`machine ${id} had stopped, and runs again with the cluster's data`);
    }),
  );
}
