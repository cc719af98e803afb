import { join } from 'node:path';
import { nodeProgram } from '../../../src/image/index.js';
import { carriedPackages } from '../../../src/image/machine/stock-packages.js';
import { cacheDirectory } from '../../../src/lib/cache-directory.js';
import { Lab } from '../labs/lab.js';
import { startRig } from '../stock/rig.js';
import { stockRoot } from '../stock/systems.js';
import { startGround } from './ground.js';
import { offerCloudProviders } from './providers.js';
import { type CLOUDS, stackIn } from './stacks.js';

const DOWNLOAD_MS = 1_200_000;

export type StartedCloud = Awaited<ReturnType<typeof startCloud>>;

/** An empty cloud that can run machines, and a project with the stack for it. */
export async function startCloud({ name, play, location }: (typeof CLOUDS)[number]) {
  // The proxy of the commands leads to no mirror and no registry.
  await carriedPackages(join(cacheDirectory(), 'packages'), AbortSignal.timeout(DOWNLOAD_MS));
  await nodeProgram(join(cacheDirectory(), 'node'));
  if (name === 'google') await stockRoot('google-debian-12');
  const rig = await startRig({ kind: 'nspawn' });
  const cloud = play(rig);
  const ground = await startGround(rig, cloud);
  const network = { cidr: rig.network, operators: [`${rig.operator}/32`] };
  const main = stackIn(name, { ...location, ...network }, ground.certificate);
  const variables = { ...ground.variables, ...offerCloudProviders(rig.dir), CI: '' };
  const lab = Lab.create({ label: name, main, variables });
  async function stop(): Promise<void> {
    await ground.stop();
    await rig.stop();
    await lab.remove();
  }
  return { rig, cloud, ground, lab, stop };
}
