import type { TerraformResource } from 'cdktf';
import { NO_INSTANCES } from '../schema/resources/index.js';

/**
 * Turns a block into the placeholder of a resource that the stack does not have. Terraform reads `prevent_destroy` from
 * the configuration, so a resource whose block is gone has lost it. With a block that has no instances, Terraform
 * refuses to destroy what an earlier deploy created at this address.
 */
export function placeholder(resource: TerraformResource): void {
  resource.addOverride('for_each', NO_INSTANCES);
  resource.addOverride('lifecycle.prevent_destroy', true);
}
