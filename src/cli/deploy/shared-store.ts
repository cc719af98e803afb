import { findProjectDir, locationsOf, originalName } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { stateBackend } from '../../operations/deploy/store-check.js';
import { localHost } from '../../operations/store/local-host.js';
import { separationProblem } from '../../operations/store/separation.js';
import { readStack } from '../../operations/store/stack.js';
import { QuorateError } from '../../schema/index.js';
import type { SynthesisedStack } from '../../terraform/synthesis.js';
import { checkLocalKeys } from './local-keys.js';

/**
 * Checks that the stack has not come to use the location of its store for a node or for snapshots.
 *
 * @throws QuorateError `QRT-STORE-EXPOSED`, `QRT-KEYS-BESIDE-STATE`; `QRT-STORE-MOVED` after a revert of the move
 */
export async function checkSharedStore({ cwd, note }: CommandIO, stack: SynthesisedStack): Promise<void> {
  const projectDir = findProjectDir(cwd);
  const name = originalName(projectDir, stack.name);
  const { stores, states } = locationsOf(projectDir);
  const [store, state] = [stores[name], states[name]];
  const { uses, state: backend } = readStack(stack);
  if (typeof backend === 'object' && stateBackend(stack.dir).type === 'http') throw noLocations(name, stack);
  await checkLocalKeys({ projectDir, name, uses }, await localHost(), note);
  if (store === undefined) return;
  const problem = await separationProblem({ name, projectDir, store, state }, uses);
  if (problem) throw problem;
}

/** Terraform itself would suggest migrating the state. */
function noLocations(name: string, { dir }: SynthesisedStack): QuorateError {
  return new QuorateError(
    'QRT-STORE-MOVED',
    `this checkout has used a shared state of ${name}, and the project no longer has its location`,
    `Nothing was changed. Bring back \`context.quorate\` in cdktf.json. If that state is lost, delete ${dir}/.terraform.`,
  );
}
