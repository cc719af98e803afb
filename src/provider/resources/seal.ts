import type { MachineSpec } from '../../drivers/index.js';
import { type Environment, findSealServer, prepareSealServer } from '../../environment/index.js';
import { imageDir, readManifest } from '../../image/index.js';
import { QuorateError } from '../../schema/index.js';
import { type ConfigOf, quorateSeal } from '../../schema/resources/index.js';
import { bootable } from '../bootable.js';
import { type Deployment, defineResource } from '../deployment.js';
import type { HandlerContext } from '../framework/index.js';
import { assertSealUnneeded } from '../stop-guard.js';

type SealConfig = ConfigOf<(typeof quorateSeal)['attributes']>;

const SLOT = 'seal';

/**
 * The transit server: one machine outside the cluster. The cluster's data is lost without its key, so no
 * attribute forces a replacement, and a server that has stopped is started again with its data.
 */
export const seal = defineResource(quorateSeal).handledBy({
  plan: ({ prior, set }) => {
    if (prior === null || prior.status !== 'running') set('status', 'running');
  },
  create: async (ctx) => {
    const environment = await ctx.provider.usableHere(ctx.config.environment);
    const image = await bootable(environment.paths.images, ctx.config.image);
    const spec = { ...specOf(ctx.config), ...image, assets: ctx.provider.assets };
    const machine = await ctx.provider.first(takenUpOrMade(environment, spec, ctx.signal));
    const server = await prepare(ctx, ctx.config, machine.id);
    ctx.progress(`seal server ${server.id} answers on ${server.address}`);
    return server;
  },
  update: async (ctx) => {
    const { driver, paths } = ctx.provider.environment(ctx.config.environment);
    // Like every machine it keeps the image that it was created from.
    const image = (await driver.get(ctx.prior.id))?.image ?? ctx.config.image;
    await driver.start(ctx.prior.id, (await bootable(paths.images, image)).imagePath, ctx.signal);
    await prepare(ctx, ctx.config, ctx.prior.id);
    return {};
  },
  read: async ({ provider, prior, signal }) => {
    const { driver } = provider.environment(prior.environment);
    const state = await driver.state(prior.id, signal);
    if (state === 'gone') return null;
    return { status: state };
  },
  delete: async ({ provider, prior, signal }) => {
    const environment = provider.environment(prior.environment);
    await assertSealUnneeded(environment, prior.id);
    await environment.driver.destroy(prior.id, signal);
  },
});

/** Starts the existing seal server even if Terraform's state was lost: a new one could not unseal the cluster. */
async function takenUpOrMade(
  environment: Environment,
  spec: MachineSpec,
  signal: AbortSignal,
): Promise<{ readonly id: string }> {
  const known = await findSealServer(environment);
  if (known === undefined) return await environment.driver.create(spec, signal);
  await environment.driver.start(known.id, imageDir(environment.paths.images, known.image), signal);
  return known;
}

async function prepare({ provider }: HandlerContext<Deployment>, config: SealConfig, machineId: string) {
  const environment = provider.environment(config.environment);
  const machine = await environment.driver.get(machineId);
  // The machine's own image, which may have another engine than the stack has now.
  const manifest = readManifest(imageDir(environment.paths.images, machine?.image ?? config.image));
  if (!machine || !manifest) throw missing(machineId);
  return await prepareSealServer(environment, machine, manifest.engine);
}

function specOf({ environment, image }: SealConfig) {
  return { environment, image, role: 'seal' as const, slot: SLOT, zone: 'none' };
}

function missing(machineId: string): QuorateError {
  return new QuorateError(
    'QRT-SEAL-GONE',
    `the seal server ${machineId} or its image does not exist`,
    'Without its key the cluster cannot be unsealed. Bring the directory of this machine back from a copy, or start again.',
  );
}
