// What the checks read on the servers whose own address their nodes share.
import { dirname } from 'node:path';
import { connectDirectly } from '../../channel/index.js';
import { type Firewall, HostShell, readFirewall } from '../../drivers/index.js';
import type { Environment } from '../../environment/index.js';
import { MachineRegistry } from '../../platforms/index.js';
import { hasPortBlock, reasonOf } from '../../schema/index.js';

const ANSWER_MS = 30_000;
const DIRECT_MS = 1_000;

/** By node: the firewall of its server, or why it could not be read. Missing for a server without a login. */
export type Firewalls = ReadonlyMap<string, Firewall | string>;

/** Runs alongside the observation, and so adds no time to it. */
export async function readFirewalls(environment: Environment): Promise<Firewalls> {
  const found = new Map<string, Firewall | string>();
  const client = await environment.platformClient();
  // A lab keeps the disks of its machines where the registry would be.
  if (!client.hosting) return found;
  const machines = await new MachineRegistry(environment.store).all().catch(() => []);
  const read = async ({ id, address, host, released }: (typeof machines)[number]) => {
    if (host === undefined || released || !hasPortBlock(address)) return;
    // This shares the observation's login, so that a silent server or a rejected login is not tried twice.
    if ((await client.state(id)) !== 'running' || client.refusal?.(id)) return;
    const way = { project: dirname(environment.paths.root), signal: AbortSignal.timeout(ANSWER_MS) };
    found.set(id, await HostShell.on(host, way, readFirewall).catch(reasonOf));
  };
  await Promise.allSettled(machines.map(read));
  return found;
}

/** Whether this workstation can open a connection without SSH. It need not have a route. */
export async function acceptsConnection(ip: string, port: number): Promise<boolean> {
  const connect = async () => (await connectDirectly(ip, port, DIRECT_MS)).destroy();
  return await connect().then(
    () => true,
    () => false,
  );
}
