import { existsSync } from 'node:fs';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  claimFabric,
  type Fabric,
  namespaceOf,
  removeFabric,
  unplug,
} from '../../../../../src/drivers/nspawn/fabric.js';
import { EnvironmentNetwork } from '../../../../../src/drivers/nspawn/network.js';
import { HAS_MACHINES } from '../../../../support/drivers/nspawn/has-machines.js';
import { temporaryDir } from '../../../../support/lib/helpers.js';

const LAST_BLOCK = 31;
const MACHINE = `t-${Math.random().toString(36).slice(2, 10)}`;

/** Creates a fabric for this owner in the last free block: environments take the first free one. */
async function fabricOf(owner: string): Promise<Fabric> {
  for (let index = LAST_BLOCK; index >= 0; index -= 1) {
    if (!(await claimFabric({ index }, owner))) continue;
    onTestFinished(() => removeFabric({ index }));
    return { index };
  }
  throw new Error('no block is free');
}

/** An environment that had this fabric before a reboot of this computer. */
async function rebooted(made: (owner: string) => Promise<Fabric>) {
  const environment = await temporaryDir();
  const owner = join(environment, 'network');
  const fabric = await made(owner);
  await mkdir(owner);
  await writeFile(join(owner, 'network.json'), JSON.stringify({ ...fabric, zones: ['zone-1'], owner }));
  return { environment, fabric, network: new EnvironmentNetwork(environment) };
}

describe.skipIf(!HAS_MACHINES)('the network of an environment, after a reboot of this computer', () => {
  it('is created again as before: machines keep their addresses', async () => {
    const { network, fabric } = await rebooted(fabricOf);
    onTestFinished(() => unplug(MACHINE));
    const address = await network.plug(MACHINE, 'zone-1');
    await unplug(MACHINE);
    await removeFabric(fabric);
    expect(await network.plug(MACHINE, 'zone-1', address)).toBe(address);
  });

  it('is neither used nor removed if another environment has created one with its number meanwhile', async () => {
    const { network, fabric } = await rebooted(() => fabricOf('/elsewhere/network'));
    await expect(network.plug(MACHINE, 'zone-1')).rejects.toMatchObject({ code: 'QRT-NETWORK-TAKEN' });
    await network.remove();
    expect(existsSync(`/run/netns/${namespaceOf(fabric)}`)).toBe(true);
  });

  it('also belongs to a copy of the environment’s directory', async () => {
    const { environment } = await rebooted(fabricOf);
    const copy = await temporaryDir();
    await cp(join(environment, 'network'), join(copy, 'network'), { recursive: true });
    onTestFinished(() => unplug(MACHINE));
    expect(await new EnvironmentNetwork(copy).plug(MACHINE, 'zone-1')).toMatch(/^198\.1[89]\./);
  });
});
