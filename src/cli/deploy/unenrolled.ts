import { membersOf, OpStateStore, readSpec } from '../../cluster/index.js';
import { environmentOf } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { dissolveCluster } from '../../operations/destroy/dissolve.js';
import { machineAddress } from '../../operations/heal/only-replaces.js';
import { isRemote } from '../../platforms/index.js';
import { environmentName } from '../../schema/index.js';

/**
 * Lets Terraform destroy what an unfinished first deploy has left. Machines that were never enrolled have no
 * `quorate_member` to lift their termination protection, and voters have no `quorate_cluster` to dissolve their cluster.
 *
 * @param plan a confirmed plan to destroy the stack, as JSON
 */
export async function releaseUnfinished(
  { cwd, note }: Pick<CommandIO, 'cwd' | 'note'>,
  name: string,
  plan: unknown,
): Promise<void> {
  // A stack without a cluster may have any name.
  if (!environmentName.safeParse(name).success) return;
  const environment = environmentOf(cwd, name);
  const spec = await readSpec(environment.store);
  const { established } = await new OpStateStore(environment.store).read();
  const isDestroyed = ({ machine_id }: { machine_id: string }) => machineAddress(plan, machine_id) !== undefined;
  if (spec && !spec.deletion_protection && established === null && membersOf(spec).every(isDestroyed)) {
    await dissolveCluster(environment, new AbortController().signal);
  }
  if (!(await isRemote(environment))) return;
  const client = await environment.platformClient();
  const unenrolled = (await client.machines())
    .filter(({ id, claimed }) => !claimed && machineAddress(plan, id) !== undefined)
    .map(({ id }) => id);
  if (unenrolled.length > 0) note(`releasing machines that were never enrolled: ${unenrolled.join(', ')}`);
  await Promise.all(unenrolled.map((id) => client.release(id)));
}
