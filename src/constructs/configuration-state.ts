import { LocalBackend, TerraformLocal, type TerraformStack } from 'cdktf';
import { pinned } from './pinned.js';
import { originalName } from './renamed.js';
import { useSharedState } from './shared-state.js';
import { inProject } from './state-path.js';

/**
 * Keeps the state of a configuration stack with that of its environment: in the environment's directory, until
 * `quorate store move` shares both.
 *
 * @example
 * storeStateWith(this, 'prod');
 */
export function storeStateWith(stack: TerraformStack, environment: string): void {
  const name = originalName(stack, environment);
  new LocalBackend(stack, { path: inProject(stack, `../../../.quorate/${name}/${stack.node.id}.tfstate`) });
  pinned(new TerraformLocal(stack, 'state-with', name), 'quorate_state_with');
  useSharedState(stack, stack);
}
