import { drain, operatorKey } from '../../environment/index.js';
import { concludeDissolution } from '../../operations/destroy/dissolve.js';
import { stockMachines } from '../../platforms/index.js';
import { QuorateError, USUAL_ARCHITECTURE } from '../../schema/index.js';
import { quorateStockMachine } from '../../schema/resources/index.js';
import { defineResource } from '../deployment.js';
import { noteEndpoint } from '../first-deploy.js';
import { changedNetworks, needsNewMachine } from '../networks.js';
import { assertMayStop, isStillWanted } from '../stop-guard.js';
import { tellMonitoring } from '../tell-monitoring.js';

/** Sets another provider's server up. Terraform destroys the server only after this resource, which guards it. */
export const stockMachine = defineResource(quorateStockMachine).handledBy({
  plan: async ({ prior, config, provider, replace, warn }) => {
    noteEndpoint(provider, config.environment, config.identity);
    if (prior && needsNewMachine(prior.identity, config.identity)) replace('identity');
    if (prior === null || config.generation !== prior.generation || config.server_id === prior.server_id) return;
    const environment = provider.environment(prior.environment);
    const isRunning = async () => (await (await environment.platformClient()).state(prior.id)) === 'running';
    if ((await isStillWanted(environment, prior.id)) && (await isRunning())) throw stillRunning(prior);
    // Only a warning: Terraform plans a destroy like a deploy first, so an error here would refuse that as well.
    warn(
      `QRT-SERVER-TWIN: a second server would get the name and the user data of ${prior.id}`,
      `It would not be set up. If the first one was deleted, \`quorate deploy ${prior.environment}\` replaces it. To replace one that runs, name its quorate_generation in -replace.`,
    );
  },
  create: async ({ provider, config, signal, progress, warn }) => {
    const environment = await provider.usable(config.environment);
    const { privateKey: sshKey } = await operatorKey(environment.working);
    const architecture = config.architecture ?? USUAL_ARCHITECTURE;
    await (await stockMachines()).takeOn(environment, config, { sshKey, architecture, signal, progress });
    provider.run.created.add(config.generation);
    await tellMonitoring(environment, warn);
    return { id: config.generation };
  },
  update: async ({ provider, prior, config }) => {
    const networks = changedNetworks(prior.identity, config.identity);
    if (networks) await (await provider.environment(prior.environment).agent(prior.id)).admit(networks);
    return {};
  },
  read: async () => ({}),
  delete: async ({ provider, prior, signal, warn }) => {
    // Only this resource is replaced, and its server stays.
    if (provider.run.created.has(prior.id)) return;
    const environment = provider.environment(prior.environment);
    const client = await environment.platformClient();
    // The end of its enrollment has released it, unless it had none, or `-target` has left that out.
    const isListed = (await client.machine(prior.id)) !== null;
    if (isListed) {
      await assertMayStop(environment, prior.id);
      await drain(environment, prior.id);
    }
    await client.release(prior.id);
    if (isListed) await concludeDissolution(environment, signal);
    await tellMonitoring(environment, warn);
  },
});

function stillRunning({ id, server_id }: { readonly id: string; readonly server_id: string }): QuorateError {
  return new QuorateError(
    'QRT-SERVER-RUNNING',
    `Terraform would create the server of ${id} again, although that member is running on ${server_id}`,
    "Nothing was changed. If the server's provider did not find it, check the provider's credentials, project and region. To replace a running server, name its quorate_generation in -replace; undo a taint with `terraform untaint`.",
  );
}
