import * as z from 'zod';
import { accountOf } from '../../platforms/index.js';
import { configSchema, quoratePreflight } from '../../schema/resources/index.js';
import { type Check, fail, ok, warn } from './finding.js';

const NAME = 'account';

const synthesised = z.looseObject({
  resource: z.looseObject({
    quorate_preflight: z.record(z.string(), configSchema(quoratePreflight.attributes)).optional(),
  }),
});

/** Checks that the stack's account has room for its machines. A deploy checks the same before it creates any. */
export const checkAccount: Check = async ({ environment, configuration }) => {
  if (environment === null) return ok(NAME, 'specify an environment to check its account');
  if (configuration === undefined) return ok(NAME, `there is no stack ${environment} to check`);
  const { resource } = synthesised.parse(configuration);
  const [request] = Object.values(resource.quorate_preflight ?? {});
  if (request === undefined) return ok(NAME, `${environment} needs none`);
  const isMade = !request.subnet_ids.some((id) => id.includes('${'));
  const account = await accountOf([], request.site);
  const findings = await account.preflight({ ...request, subnet_ids: isMade ? request.subnet_ids : null });
  const [worst] = findings.toSorted((one, other) => one.severity.localeCompare(other.severity));
  if (worst === undefined) {
    return ok(NAME, `${request.region} has quota for ${request.slots.length} more ${request.instance_type}`);
  }
  const message = findings.map((finding) => `${finding.code}: ${finding.message}`).join('; ');
  return (worst.severity === 'error' ? fail : warn)(NAME, message, worst.fix);
};
