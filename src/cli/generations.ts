import * as z from 'zod';
import type { Shell } from './shell.js';

const change = z.object({
  address: z.string(),
  type: z.string(),
  deposed: z.string().optional(),
  change: z.object({ actions: z.array(z.string()), before: z.unknown() }),
});
const plan = z.object({ resource_changes: z.array(change).default([]), resource_drift: z.array(change).default([]) });

const generation = z.object({
  id: z.string(),
  environment: z.string(),
  name: z.string(),
  slot: z.string(),
  resources: z.array(z.string()).nullable(),
});

/**
 * The present generations of machines that another provider creates, each with the addresses of its resources.
 *
 * @param json - the plan as JSON
 */
export function generationsIn(json: unknown) {
  return (plan.safeParse(json).data?.resource_changes ?? []).flatMap(({ address, type, deposed, change }) => {
    const known = type === 'quorate_generation' && deposed === undefined && generation.safeParse(change.before).data;
    return known ? [{ ...known, address, resources: known.resources ?? [] }] : [];
  });
}

/**
 * The generations whose servers no longer exist by the word of their own provider, which Terraform's refresh has asked.
 * A server that is only missing from the state proves nothing (law 9).
 */
export function deletedServersIn(json: unknown): ReturnType<typeof generationsIn> {
  const deleted = (plan.safeParse(json).data?.resource_drift ?? [])
    .filter(({ deposed, change }) => deposed === undefined && change.actions.join() === 'delete')
    .map(({ address }) => address);
  return generationsIn(json).filter(({ resources: [server] }) => server !== undefined && deleted.includes(server));
}

/** Records those servers as gone, so that the next plan replaces their generations. Returns whether any is news. */
export async function noteDeletedServers({ cwd, note }: Pick<Shell, 'cwd' | 'note'>, json: unknown): Promise<boolean> {
  const deleted = deletedServersIn(json);
  if (deleted.length === 0) return false;
  const [{ stockMachines }, { environmentOf }] = await Promise.all([
    import('../platforms/index.js'),
    import('./project.js'),
  ]);
  const { noteDeleted } = await stockMachines();
  let isNews = false;
  for (const { environment, id, name } of deleted) {
    if (!(await noteDeleted(environmentOf(cwd, environment), id))) continue;
    note(`the provider of ${name} says that it was deleted: planning its replacement …`);
    isNews = true;
  }
  return isNews;
}
