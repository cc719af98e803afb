// The engines accept any policy name in a role, and give its tokens nothing for one that does not exist.
import { TerraformResource, TerraformStack, Token } from 'cdktf';
import type { Construct } from 'constructs';
import { nearest } from '../options/unknown.js';
import { hostOf, siblingsOf } from './needs.js';

/** Has synthesis fail unless the app declares these policies. @param owner for the message. @internal */
export function requirePolicies(scope: Construct, owner: string, names: readonly string[]): void {
  const validate = () => {
    const declared = declaredIn(scope);
    const unknown = names.filter((name) => !Token.isUnresolved(name) && !declared.includes(name.toLowerCase()));
    return unknown.map(
      (name) =>
        `${owner}: the app declares no policy '${name}'; the nearest is '${nearest(name, declared)}'. If the cluster has it from elsewhere, list it in existingPolicies`,
    );
  };
  if (names.length > 0) scope.node.addValidation({ validate });
}

/** Names by stack. Synthesis validates only once everything is declared. */
const DECLARED = new WeakMap<TerraformStack, readonly string[]>();

function declaredIn(scope: Construct): readonly string[] {
  const stack = TerraformStack.of(scope);
  const names = DECLARED.get(stack) ?? [
    'default',
    ...(hostOf(stack)?.policies ?? []),
    ...siblingsOf(stack)
      .flatMap(({ node }) => node.findAll())
      .filter(TerraformResource.isTerraformResource)
      .filter(({ terraformResourceType }) => terraformResourceType === 'vault_policy')
      .map((policy) => String(policy.toTerraform().resource.vault_policy[policy.friendlyUniqueId].name).toLowerCase()),
  ];
  DECLARED.set(stack, names);
  return names;
}
