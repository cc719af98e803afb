// Checks of what needs Linux namespaces on this host: the sandbox, and nspawn machines.
import * as z from 'zod';
import { lackedForMachines } from '../../drivers/index.js';
import { probeSandbox } from '../../operations/drills/probe.js';
import { QuorateError } from '../../schema/index.js';
import { type Finding, fail, ok, warn } from './finding.js';

/** Only warns: a deploy needs the sandbox for no release that Quorate has tested, and for no patch release. */
export async function checkSandbox(): Promise<Finding> {
  try {
    await probeSandbox();
    return ok('sandbox', 'snapshots can be restored into an isolated copy');
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    return warn('sandbox', `drills, rehearsals and upgrade trials cannot run here: ${error.message}`, error.cure);
  }
}

const synthesized = z.object({
  resource: z.object({
    quorate_image: z.record(z.string(), z.object({ form: z.string().optional(), on_demand: z.boolean().optional() })),
  }),
});

/**
 * Checks that nspawn machines can be baked and booted here. Fails if every deploy of this stack needs that.
 *
 * @param configuration of the stack; undefined without one
 */
export function checkMachines(lacked = lackedForMachines(), configuration?: unknown): Finding {
  if (!lacked) return ok('machines', 'nspawn machines can be baked and booted');
  const images = synthesized.safeParse(configuration).data?.resource.quorate_image;
  const baked = images && Object.values(images).filter(({ form }) => form === 'machine');
  if (baked?.length === 0) return ok('machines', 'this stack needs no nspawn machine on this host');
  return (baked?.some(({ on_demand }) => !on_demand) ? fail : warn)('machines', lacked.lacks, lacked.cure);
}
