// The part of an offboarding that concerns the machines: the person's accounts, and the key of the service.
import { dirname } from 'node:path';
import { type Environment, locationsOf } from '../../environment/index.js';
import { type ServicePlacement, serviceIn } from '../../platforms/index.js';
import { hasCode, sharedDirectory } from '../../schema/index.js';
import { isOnServer } from '../../state/index.js';
import { readLastDeploy } from '../heal/last-deploy.js';
import { machineOf } from './service.js';

export function onMachines(environment: Environment, signal: AbortSignal, progress: (line: string) => void) {
  const context = { environment, signal, progress, warn: (summary: string) => progress(summary) };
  return {
    openAccounts: async (names: readonly string[]) =>
      (await environment.setUp()).openAccounts(context, names, await deployedService(environment)),
    replaceServiceKey: async () => {
      const service = await deployedService(environment);
      if (service) await (await machineOf(context, service)).replaceKey();
    },
  };
}

/** Undefined without one. @throws QuorateError `QRT-HEAL-NOTHING-KEPT` if the store's location shows that there is one */
async function deployedService(environment: Environment): Promise<ServicePlacement | undefined> {
  const { name, paths } = environment;
  const store = locationsOf(dirname(paths.root)).stores[name];
  const hasMoved = isOnServer(store) && store.directory.startsWith(`${sharedDirectory(name)}/`);
  const deploy = await readLastDeploy(environment).catch((error: unknown) => {
    if (hasMoved || !hasCode(error, 'QRT-HEAL-NOTHING-KEPT')) throw error;
  });
  return serviceIn(JSON.parse(deploy?.files['cdk.tf.json'] ?? '{}'));
}
