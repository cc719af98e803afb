// A third platform, written against the interface alone. It knows its machines in memory; each is an agent that this
// process starts, from an image for processes. It has no load balancer.
import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import * as z from 'zod';
import { AgentClient, unixChannel } from '../../../src/channel/index.js';
import { randomMachineAddress } from '../../../src/drivers/loopback.js';
import { noMachine } from '../../../src/platforms/client.js';
import { imagesOf, type ListedMachine, type PlatformClient } from '../../../src/platforms/index.js';
import { NO_SET_UP } from '../../../src/platforms/no-set-up.js';
import type { Platform } from '../../../src/platforms/platform.js';
import { AGENT_PROGRAM, nodeIdOf } from '../../../src/schema/index.js';
import { temporaryDir } from '../lib/helpers.js';
import { until } from '../until.js';

interface Running {
  readonly environment: string;
  readonly agent: ChildProcess;
  listed: ListedMachine;
}

const runs = ({ agent }: Running) => agent.exitCode === null && agent.signalCode === null;
const noFault = () => Promise.reject(new Error('this platform makes no faults'));

/** The platform, and what its Terraform provider would do. Its machines end with the test. */
export async function inMemory() {
  const project = await temporaryDir();
  const all = new Map<string, Running>();
  onTestFinished(async () => void (await Promise.all([...all.keys()].map(destroy))), 120_000);

  async function create(environment: string, slot: string, image: { digest: string; path: string }) {
    const id = nodeIdOf(slot, randomUUID());
    const about = {
      role: 'member',
      slot,
      zone: `rack-${slot}`,
      image: image.digest,
      address: randomMachineAddress(),
    } as const;
    const home = join(project, id);
    for (const name of ['config', 'data', 'logs', 'tls']) await mkdir(join(home, name), { recursive: true });
    await writeFile(join(home, 'identity.json'), JSON.stringify({ ...about, environment, machine_id: id }));
    const env = { PATH: process.env['PATH'], XDG_RUNTIME_DIR: project };
    const agent = spawn(process.execPath, [join(image.path, AGENT_PROGRAM), home], { env, stdio: 'ignore' });
    const listed = { ...about, id, claimed: false, ownDisk: true };
    all.set(id, { environment, agent, listed });
    return listed;
  }

  async function stop(id: string): Promise<void> {
    const machine = all.get(id);
    if (machine && runs(machine)) await Promise.all([once(machine.agent, 'exit'), machine.agent.kill()]);
  }

  async function destroy(id: string): Promise<void> {
    await stop(id);
    all.delete(id);
  }

  function clientOf(name: string): PlatformClient {
    const claimAs = (claimed: boolean) => async (id: string) => {
      const machine = all.get(id);
      if (machine) machine.listed = { ...machine.listed, claimed };
    };
    const channel = async (id: string) => {
      if (!all.has(id)) throw noMachine(name, id);
      return unixChannel(join(project, `quorate-${process.getuid?.()}`, `${id}.sock`));
    };
    return {
      machines: async () =>
        [...all.values()].filter(({ environment }) => environment === name).map(({ listed }) => listed),
      machine: async (id) => all.get(id)?.listed ?? null,
      state: async (id) => {
        const machine = all.get(id);
        return machine === undefined ? 'gone' : runs(machine) ? 'running' : 'stopped';
      },
      channel,
      meet: async (id) => {
        const agent = new AgentClient(await channel(id));
        await until('the agent answers', () => agent.status().catch((error: unknown) => ({ not: error })), 120_000);
      },
      claim: claimAs(true),
      disown: claimAs(false),
      // Nothing protects these machines against deletion.
      abandon: async () => undefined,
      release: async () => undefined,
      start: null,
      sweep: destroy,
      targets: async () => new Map(),
      balancer: async () => null,
      dialEngine: null,
      faults: { cutPower: noFault, reboot: noFault, start: noFault, cutOff: noFault, reconnect: noFault },
    };
  }

  const platform: Platform = {
    type: 'memory',
    siteSchema: z.object({ type: z.literal('memory') }),
    resources: { provider: 'memory', created: { memory_machine: 'machine' }, alike: {} },
    imageForms: [],
    client: async ({ name }) => clientOf(name),
    images: () => imagesOf('process'),
    discovery: () => null,
    account: null,
    setUp: async () => NO_SET_UP,
    keyService: null,
  };
  return { platform, project, site: { type: 'memory' }, create, stop, destroy };
}
