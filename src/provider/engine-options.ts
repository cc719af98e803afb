import type { ClusterSpec } from '../cluster/index.js';
import { declaredAuditDevices, engineCapabilities, optionsProblem } from '../engine/index.js';
import { QuorateError } from '../schema/index.js';
import type { planMembership } from './membership-plan.js';
import { isKnownAs, isUnknown } from './protocol/index.js';

type Context = Parameters<typeof planMembership>[0];

/**
 * Refuses options that no node may get. Terraform plans again when all values are known, so none is left unchecked.
 */
export function refuseOptions({ config: { engine_options: options, audit, engine } }: Context): void {
  if (!isKnownAs<ClusterSpec['engine_options']>(options) || options === null) return;
  const refuses = !isUnknown(audit) && audit?.when_full === 'refuse';
  const byApi = isKnownAs<ClusterSpec['engine']>(engine) && engineCapabilities(engine).auditByApi;
  const problem = optionsProblem(options) ?? auditProblem(options, { refuses, byApi });
  if (problem === null) return;
  throw new QuorateError(
    'QRT-ENGINE-OPTIONS',
    `the options of the engine cannot be used: ${problem}`,
    'Correct the stack and plan again.',
  );
}

/** Refuses a move between the environment's own transit server and another: neither can open what the other sealed. */
export function refuseOtherTransit({ prior, config: { seal } }: Context): void {
  if (prior?.seal.type !== 'transit' || prior.cluster_id === '' || isUnknown(seal) || seal.type !== 'transit') return;
  if (isUnknown(seal.options) || 'credentials_id' in seal.options === 'credentials_id' in prior.seal.options) return;
  throw new QuorateError(
    'QRT-ENGINE-OPTIONS',
    `the cluster of ${prior.environment} cannot move from one transit server to another in one deploy`,
    'Deploy Seal.shamir().after(…) with the current seal first, then the new seal. Nothing was changed.',
  );
}

function auditProblem(
  options: NonNullable<ClusterSpec['engine_options']>,
  { refuses, byApi }: { readonly refuses: boolean; readonly byApi: boolean },
): string | null {
  const declared = declaredAuditDevices(options.configuration ?? '');
  if (byApi && Object.keys(declared).length > 0)
    return 'this engine has no audit stanza: use audit_devices, or enable the device through its API';
  return refuses && Object.keys({ ...options.audit_devices, ...declared }).length > 0
    ? "the engine answers as long as one audit device works, so with another one it would not refuse requests when the log is full: leave out audit_devices or whenFull('refuse')"
    : null;
}
