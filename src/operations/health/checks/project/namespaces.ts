// Checks of what needs Linux namespaces on this host: the sandbox, and nspawn machines.
import { existsSync } from 'node:fs';
import * as z from 'zod';
import { OpStateStore } from '../../../../cluster/index.js';
import { machineProblem } from '../../../../drivers/index.js';
import { type Environment, openEnvironment } from '../../../../environment/index.js';
import { imageDir } from '../../../../image/index.js';
import { imageForm, QuorateError } from '../../../../schema/index.js';
import { probeSandbox } from '../../../drills/probe.js';
import type { Check } from '../../check.js';
import { type Finding, ok, WORKSTATION } from '../../finding.js';
import type { ProjectObservation } from '../../project.js';
import { failure, warning } from './problems.js';

/** Only warns: a deploy needs the sandbox for no release that Quorate has tested, and for no patch release. */
export const sandbox: Check<'project'> = {
  name: 'sandbox',
  observes: 'project',
  async run() {
    try {
      await probeSandbox();
      return [ok('the sandbox for drills and rehearsals runs on this host')];
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      const message = `rehearsals cannot run here, and drills and upgrade trials run on a machine of the cluster: ${error.message}`;
      return [warning(message, error.fix, WORKSTATION)];
    }
  },
};

/** nspawn machines can be baked and booted here. Fails only if the next deploy of this stack needs that. */
export const machines: Check<'project'> = {
  name: 'machines',
  observes: 'project',
  run: async (observed) => [await judgeMachines(observed, machineProblem())],
};

const image = z.object({ form: imageForm, digest: z.string(), on_demand: z.boolean().default(false) });
const synthesized = z.object({
  locals: z.object({ quorate_hosts: z.array(z.object({ address: z.string() })).optional() }).optional(),
  resource: z.object({ quorate_image: z.record(z.string(), image) }),
});

export async function judgeMachines(
  { project, environment: name, configuration }: Omit<ProjectObservation, 'env'>,
  missing: ReturnType<typeof machineProblem>,
): Promise<Finding> {
  const stack = synthesized.safeParse(configuration).data;
  const baked = Object.values(stack?.resource.quorate_image ?? {}).find(({ form }) => form === 'machine');
  if (name !== null && baked === undefined) return ok();
  if (!missing) return ok('nspawn machines can be baked and booted');
  if (stack === undefined || baked === undefined || name === null)
    return warning(missing.problem, missing.fix, WORKSTATION);
  if (!baked.on_demand) return failure(missing.problem, missing.fix);
  const hosts = (stack.locals?.quorate_hosts ?? []).map(({ address }) => address);
  const why = await whyBaked(openEnvironment(project, name), baked.digest, hosts);
  const fix =
    'Deploy it as root on Linux, where `quorate doctor` finds the packages. Servers without `nodeAddresses` need neither.';
  return why === null
    ? warning(`a deploy that bakes an image would fail: ${missing.problem}`, fix, WORKSTATION)
    : failure(`the next deploy bakes an image, because ${why}: ${missing.problem}`, fix);
}

/** Why the next deploy to containers on these hosts bakes their image; null if it does not. */
async function whyBaked(environment: Environment, digest: string, hosts: readonly string[]): Promise<string | null> {
  const client = await environment.clientAt({ type: 'hosts' });
  const all = await client.machines();
  if (all.length === 0) return `${environment.name} has no machines yet`;
  const current = all.filter(({ image }) => image === digest);
  if (current.length === 0) return 'the image has changed';
  if (existsSync(imageDir(environment.paths.images, digest))) return null;
  const { declaredLost } = await new OpStateStore(environment.store).read();
  const states = await Promise.all(current.map(({ id, waits }) => (waits ? 'running' : client.state(id))));
  const staying = current.filter(({ id }, at) => states[at] !== 'gone' && !declaredLost.includes(id));
  const empty = hosts.find((address) => staying.every(({ host }) => host !== address));
  return empty === undefined ? null : `${empty} needs a new machine`;
}

export const CHECKS = [machines, sandbox];
