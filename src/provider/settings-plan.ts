import { policyProblem } from '../engine/formats/index.js';
import type { planMembership } from './membership-plan.js';
import { isUnknown } from './protocol/index.js';

type Context = Parameters<typeof planMembership>[0];

/**
 * Refuses edits of policies and auth methods that would fail in the middle of a deploy. What is deployed already is not
 * checked, so that it never blocks a repair or a destroy.
 */
export function refuseSettings(ctx: Context): void {
  refusePolicies(ctx);
  refuseAuthTypes(ctx);
}

function refusePolicies({ prior, config: { engine, policies }, error }: Context): void {
  if (isUnknown(policies) || isUnknown(engine) || isUnknown(engine.name)) return;
  for (const [name, text] of Object.entries(policies)) {
    if (typeof text !== 'string' || (prior?.policies[name] === text && prior.engine.name === engine.name)) continue;
    const problem = policyProblem(text, engine.name);
    if (problem === null) continue;
    const message = `QRT-POLICY-INVALID: the policy ${name} is not valid for ${engine.name}: ${problem}`;
    error(message, 'Correct it in `policies`. Nothing was changed.');
  }
}

function refuseAuthTypes({ prior, config: { auth_methods: methods }, error }: Context): void {
  if (prior === null || isUnknown(methods)) return;
  for (const [path, method] of Object.entries(methods)) {
    if (isUnknown(method) || isUnknown(method.type) || method.type === prior.auth_methods[path]?.type) continue;
    const enabled = prior.auth_contents?.[path]?.type;
    if (enabled === undefined || enabled === method.type) continue;
    error(
      `QRT-AUTH-TYPE: the type of the auth method ${path} cannot be changed from ${enabled} to ${method.type}`,
      'Declare the new one under another path, or deploy once without it, which deletes its roles. Nothing was changed.',
    );
  }
}
