import { relative } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { type Environment, findProjectDir } from '../../environment/index.js';
import { readLastDeploy } from '../../operations/heal/last-deploy.js';
import { privateDir } from '../../terraform/private-directory.js';
import { configurationOf, hasStacks, SynthesisFailure } from '../../terraform/synthesis.js';

/** Whether the stack differs from the one with which the cluster was last changed; null if that cannot be told. */
export async function stackDiffers(cwd: string, environment: Environment): Promise<boolean | null> {
  const deployed = (await readLastDeploy(environment).catch(() => null))?.files['cdk.tf.json'];
  if (deployed === undefined || !hasStacks(cwd)) return null;
  // A deploy may be using the stack's own directory.
  const scratch = privateDir('stack');
  try {
    const options = { output: relative(findProjectDir(cwd), scratch.path), note: () => undefined };
    const current = JSON.stringify(await configurationOf(cwd, environment.name, options));
    return !isDeepStrictEqual(declaredIn(current), declaredIn(deployed));
  } catch (error) {
    return error instanceof SynthesisFailure && error.releases.some(({ unlocked }) => unlocked.length > 0)
      ? true
      : null;
  } finally {
    scratch.remove();
  }
}

/** Without comments, and without the backend and providers, which have paths of the workstation. */
function declaredIn(json: string): unknown {
  const { resource, locals } = JSON.parse(json, (key, value) => (key === '//' ? undefined : value));
  return { resource, locals };
}
