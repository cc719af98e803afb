import { type Build, deployedBy, isOlderBuild, THIS_BUILD } from '../cluster/index.js';
import { QuorateError, RUN_VARIABLES, runOptions } from '../schema/index.js';
import type { Environment } from './environment.js';

/**
 * Refuses an environment that a newer Quorate has deployed: this one would put older agents and policies back.
 *
 * @throws QuorateError `QRT-OLDER-QUORATE`
 */
export async function assertNotOlder({ name, store }: Pick<Environment, 'name' | 'store'>): Promise<void> {
  if (runOptions(process.env).allowOlder === name) return;
  const last = await deployedBy(store);
  if (!last || !isOlderBuild(THIS_BUILD, last)) return;
  throw new QuorateError(
    'QRT-OLDER-QUORATE',
    `${name} was last deployed with Quorate ${describe(last)}, and this is the older ${describe(THIS_BUILD)}`,
    `Nothing was changed. Pull the project and install its packages (\`npm ci\`). To use this version anyway, add --allow-older to \`quorate deploy\`, or set ${RUN_VARIABLES.allowOlder}=${name} for any command, cdktf or Terraform. A deploy may then replace every machine with one that has an older agent.`,
  );
}

function describe({ version, agent_revision }: Build): string {
  return `${version} (agent revision ${agent_revision})`;
}
