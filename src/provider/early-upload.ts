import { runtimeFor } from '../image/index.js';
import { acquireBinaries } from '../operations/deploy/bake-image.js';
import type { DeclaredImage } from '../platforms/index.js';
import { hasPortBlock, providerMayApply, runOptions, USUAL_ARCHITECTURE } from '../schema/index.js';
import type { Deployment } from './deployment.js';

/** That of the latest plan, if this process plans for `quorate deploy` and will also apply. */
let planned: Deployment | undefined;

/** Notes the plan for {@link uploadEarly}. */
export function planUpload(provider: Deployment): void {
  if (runOptions(process.env).deploying && providerMayApply(process)) planned = provider;
}

/** Starts to upload the planned machines' programs. A failure only costs time, because the apply sends what is missing. */
export async function uploadEarly(): Promise<void> {
  const provider = planned;
  if (provider === undefined) return;
  for (const machine of provider.run.hostedMachines.splice(0)) await uploadTo(provider, machine).catch(() => undefined);
}

async function uploadTo(provider: Deployment, config: Deployment['run']['hostedMachines'][number]): Promise<void> {
  if (config.bake === null || !config.node_addresses.some(hasPortBlock)) return;
  const image = JSON.parse(config.bake) as DeclaredImage;
  const architecture = config.architecture ?? USUAL_ARCHITECTURE;
  // It outlives the call that plans.
  const { signal } = new AbortController();
  const context = { projectDir: provider.projectDir, assets: provider.assets, signal, progress: () => undefined };
  const { hosting } = await provider.environment(config.environment).clientAt({ type: 'hosts' });
  hosting?.uploadEarly({ ...config.login, address: config.host }, async () => {
    const { path: from, sha256 } = await acquireBinaries({ ...image, plugins: null }, architecture, context);
    return [await runtimeFor(architecture, signal), { file: image.engine.name, from, sha256, mode: 0o755 }];
  });
}
