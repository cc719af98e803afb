import * as z from 'zod';
import { environmentOf } from '../environment/index.js';
import type { CommandIO } from '../lib/index.js';
import { stockMachines } from '../platforms/index.js';
import type { RunOptions } from '../schema/index.js';
import { changesIn, driftIn } from './plan-changes.js';

const generation = z.object({
  id: z.string(),
  environment: z.string(),
  name: z.string(),
  slot: z.string(),
  resources: z.array(z.string()).nullable(),
});

/**
 * The current generations of machines that another provider creates, each with the addresses of its resources.
 *
 * @param json - the plan as JSON
 */
export function generationsIn(json: unknown) {
  return changesIn(json).flatMap(({ address, type, deposed, change }) => {
    const known = type === 'quorate_generation' && deposed === undefined && generation.safeParse(change.before).data;
    return known ? [{ ...known, address, resources: known.resources ?? [] }] : [];
  });
}

/**
 * The generations whose servers no longer exist by the word of their own provider, which Terraform's refresh has asked.
 * A server that is only missing from the state proves nothing (law 9).
 */
export function deletedServersIn(json: unknown): ReturnType<typeof generationsIn> {
  const deleted = driftIn(json)
    .filter(({ deposed, change }) => deposed === undefined && change.actions.join() === 'delete')
    .map(({ address }) => address);
  return generationsIn(json).filter(({ resources: [server] }) => server !== undefined && deleted.includes(server));
}

/** Servers that a plan assumes to be deleted. Only an approved deploy records that. */
export class DeletedServers {
  #assumed: ReturnType<typeof generationsIn> = [];

  constructor(private readonly io: Pick<CommandIO, 'cwd' | 'note'>) {}

  /** Options with which the provider plans their replacement; null when the refresh has found no new ones. */
  async assume(json: unknown): Promise<RunOptions | null> {
    const deleted = deletedServersIn(json);
    if (deleted.length === 0) return null;
    const { isNewlyDeleted, open } = await this.#load();
    const isNews = await Promise.all(deleted.map(({ environment, id }) => isNewlyDeleted(open(environment), id)));
    this.#assumed = deleted.filter((_, index) => isNews[index]);
    if (this.#assumed.length === 0) return null;
    const { note } = this.io;
    for (const { name } of this.#assumed)
      note(`the provider of ${name} says that it was deleted: planning its replacement …`);
    if (this.#assumed.length > generationsIn(json).length / 2) {
      note(
        'Warning: most servers were not found. Wrong credentials or a wrong project look the same: check those before you apply this plan.',
      );
    }
    return { deletedServers: this.#assumed.map(({ id }) => id).join() };
  }

  async record(): Promise<void> {
    if (this.#assumed.length === 0) return;
    const { noteDeleted, open } = await this.#load();
    for (const { environment, id } of this.#assumed) await noteDeleted(open(environment), id);
  }

  async #load() {
    const { isNewlyDeleted, noteDeleted } = await stockMachines();
    return { isNewlyDeleted, noteDeleted, open: (name: string) => environmentOf(this.io.cwd, name) };
  }
}
