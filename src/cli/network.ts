import { join } from 'node:path';
import { findProjectDir } from '../environment/index.js';
import { environmentName, isService } from '../schema/index.js';
import { followNetwork, NETWORK_FILE } from '../terraform/stack-network.js';
import { stackDir } from '../terraform/synthesis.js';

/** Uses the proxy and the CAs that this environment's stack had when it was last synthesized. */
export async function useNetworkOf(cwd: string, name: string): Promise<void> {
  const file = settingsFile(findProjectDir(cwd), name);
  if (file !== undefined) await followNetwork(file);
}

function settingsFile(project: string, name: string): string | undefined {
  if (isService(process.env)) return join(project, NETWORK_FILE);
  try {
    return join(stackDir(project, environmentName.parse(name)), 'cdk.tf.json');
  } catch {
    // A command that needs a project, or a valid name, reports that itself.
    return undefined;
  }
}
