import { policyProblem } from '../engine/formats/index.js';
import { QuorateError } from '../schema/index.js';
import { checkAll } from './framework/index.js';
import type { planMembership } from './membership-plan.js';
import { isUnknown } from './protocol/index.js';

type Context = Parameters<typeof planMembership>[0];

/**
 * Refuses edits of policies and auth methods that would fail in the middle of a deploy. What is deployed already is not
 * checked, so that it never blocks a repair or a destroy.
 */
export function refuseSettings(ctx: Context): Promise<void> {
  return checkAll([refusePolicies, refuseAuthTypes], (check) => check(ctx));
}

async function refusePolicies({ prior, config: { engine, policies } }: Context): Promise<void> {
  if (isUnknown(policies) || isUnknown(engine) || isUnknown(engine.name)) return;
  const engineName = engine.name;
  await checkAll(Object.entries(policies), ([name, text]) => {
    if (typeof text !== 'string' || (prior?.policies[name] === text && prior.engine.name === engineName)) return;
    const problem = policyProblem(text, engineName);
    if (problem === null) return;
    const message = `the policy ${name} is not valid for ${engineName}: ${problem}`;
    throw new QuorateError('QRT-POLICY-INVALID', message, 'Correct it in `policies`. Nothing was changed.');
  });
}

async function refuseAuthTypes({ prior, config: { auth_methods: methods } }: Context): Promise<void> {
  if (prior === null || isUnknown(methods)) return;
  await checkAll(Object.entries(methods), ([path, method]) => {
    if (isUnknown(method) || isUnknown(method.type) || method.type === prior.auth_methods[path]?.type) return;
    const enabled = prior.auth_contents?.[path]?.type;
    if (enabled === undefined || enabled === method.type) return;
    throw new QuorateError(
      'QRT-AUTH-TYPE',
      `the type of the auth method ${path} cannot be changed from ${enabled} to ${method.type}`,
      'Declare the new one under another path, or deploy once without it, which deletes its roles. Nothing was changed.',
    );
  });
}
