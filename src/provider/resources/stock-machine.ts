import { operatorKey, updateMonitoring } from '../../environment/index.js';
import { stockMachines } from '../../platforms/index.js';
import { USUAL_ARCHITECTURE } from '../../schema/index.js';
import { quorateStockMachine } from '../../schema/resources/index.js';
import { defineResource } from '../deployment.js';
import { assertMayStop, isStillWanted } from '../stop-guard.js';

/** Sets another provider's server up. Terraform destroys the server only after this resource, which guards it. */
export const stockMachine = defineResource(quorateStockMachine).handledBy({
  plan: ({ prior, config, warn }) => {
    if (prior === null || config.generation !== prior.generation || config.server_id === prior.server_id) return;
    // Only a warning: Terraform plans a destroy like a deploy first, so an error here would refuse that as well.
    warn(
      `QRT-SERVER-TWIN: a second server would get the name and the user data of ${prior.id}`,
      `It would not be set up. If the first one was deleted, \`quorate deploy ${prior.environment}\` replaces it. To replace one that runs, name its quorate_generation in -replace.`,
    );
  },
  create: async ({ provider, config, signal, progress }) => {
    const environment = await provider.usable(config.environment);
    const { privateKey: sshKey } = await operatorKey(environment.working);
    const architecture = config.architecture ?? USUAL_ARCHITECTURE;
    await (await stockMachines()).takeOn(environment, config, { sshKey, architecture, signal, progress });
    await updateMonitoring(environment).catch(() => undefined);
    return { id: config.generation };
  },
  read: async () => ({}),
  delete: async ({ provider, prior }) => {
    const environment = provider.environment(prior.environment);
    if (await isStillWanted(environment, prior.id)) return;
    const site = await environment.site();
    // The end of its enrolment has released it, unless it had none.
    if ((await site.machine(prior.id)) !== null) await assertMayStop(environment, prior.id);
    await site.release(prior.id);
    await updateMonitoring(environment).catch(() => undefined);
  },
});
