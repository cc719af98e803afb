import { TerraformResource, type TerraformStack } from 'cdktf';
import { Resource } from '../cloud/blocks.js';
import { pinned } from '../pinned.js';

/**
 * A mount that applications share. It has the address that the stack of `quorate init` gives it, so that it stays
 * whichever of them declares it.
 *
 * @internal
 */
export function findOrDeclare(
  stack: TerraformStack,
  type: string,
  id: string,
  values: Record<string, unknown>,
): TerraformResource {
  const found = [id, `${type}-${id}`]
    .map((child) => stack.node.tryFindChild(child))
    .filter(TerraformResource.isTerraformResource)
    .find(({ terraformResourceType }) => terraformResourceType === type);
  return found ?? pinned(new Resource(stack, type, id, values), id);
}
