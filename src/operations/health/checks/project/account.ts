import * as z from 'zod';
import { accountOf } from '../../../../platforms/index.js';
import { configSchema, quoratePreflight } from '../../../../schema/resources/index.js';
import type { Check } from '../../check.js';
import { CLUSTER, ok } from '../../finding.js';

const synthesised = z.looseObject({
  resource: z.looseObject({
    quorate_preflight: z.record(z.string(), configSchema(quoratePreflight.attributes)).optional(),
  }),
});

/** The stack's account has quota for its machines. A deploy checks the same before it creates any. */
export const account: Check<'project'> = {
  name: 'account',
  observes: 'project',
  async run({ environment, configuration }) {
    if (environment === null) return [ok('specify an environment to check its account')];
    if (configuration === undefined) return [ok(`there is no stack ${environment} to check`)];
    const [request] = Object.values(synthesised.parse(configuration).resource.quorate_preflight ?? {});
    if (request === undefined) return [ok()];
    const hasSubnets = !request.subnet_ids.some((id) => id.includes('${'));
    const cloud = await accountOf([], request.site);
    const found = await cloud.preflight({ ...request, subnet_ids: hasSubnets ? request.subnet_ids : null });
    if (found.length > 0) return found.map((problem) => ({ ...problem, subject: CLUSTER }));
    return [ok(`${request.region} has quota for ${request.slots.length} more ${request.instance_type}`)];
  },
};

export const CHECKS = [account];
