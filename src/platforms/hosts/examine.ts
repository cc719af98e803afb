// Looks at what a server has, and corrects what a revert, a clone or a hardening run has left there.
import { type HostShell, readInventory, ServicesNode, savedTableRisks } from '../../drivers/index.js';
import { type Host, hasPortBlock, ipOf } from '../../schema/index.js';
import type { LoginWay, ServerFindings, Stray } from '../client.js';
import { hasAddress, type Servers } from './servers.js';
import { type Survey, straysOn, visitorsOn } from './strays.js';

/** Changes nothing. @throws QuorateError of the login */
export async function examine(servers: Servers, host: Host, way: LoginWay = {}): Promise<ServerFindings> {
  const records = await servers.records();
  const survey = async (one: Host): Promise<Survey> => ({
    host: one,
    inventory: await servers.logIn(one, (shell) => readInventory(shell, servers.environment), way),
  });
  const here = await survey(host);
  const homes = visitorsOn(here, records.machines).flatMap((machine) => machine.host ?? []);
  const others = await Promise.all(homes.map((home) => survey(home).catch(() => [])));
  const strays = straysOn(here, others.flat(), records);
  const isOwn = (id: string) =>
    strays.every((stray) => stray.id !== id) && records.machines.some((machine) => machine.id === id);
  const { nodes, addresses, misowned, lacksMemory } = here.inventory;
  const moved = records.machines
    .filter((machine) => hasAddress(machine) && hasPortBlock(machine.address))
    .filter(({ id, address }) => nodes.some((node) => node.id === id) && !addresses.includes(ipOf(address)))
    .filter(({ id }) => !strays.some((stray) => stray.id === id && stray.kind === 'copy'))
    .map(({ id, address }) => ({ id, address }));
  const starved = lacksMemory ? nodes.map(({ id }) => id).filter(isOwn) : [];
  return { host, strays, misowned: misowned.filter(isOwn), moved, starved, risks: savedTableRisks(here.inventory) };
}

/** Deletes the strays of the findings, and gives the server's own nodes their files back. */
export async function repair(
  servers: Servers,
  findings: Pick<ServerFindings, 'host' | 'strays' | 'misowned'>,
  signal?: AbortSignal,
): Promise<void> {
  const { host, strays, misowned } = findings;
  const work = async (shell: HostShell) => {
    if (strays.length > 0) await deleteStrays(servers, shell, strays);
    for (const { id, address } of await servers.nodes()) {
      if (misowned.includes(id) && hasPortBlock(address))
        await new ServicesNode(shell, { environment: servers.environment, id }).reclaimFiles();
    }
  };
  await servers.logIn(host, work, { signal, patient: true });
}

/** No record changes: that of a copy is the original's. */
async function deleteStrays(servers: Servers, shell: HostShell, strays: readonly Stray[]): Promise<void> {
  // After a restore of the data disk alone, only a stray shows that the disk is mounted, and that such a node is gone.
  for (const machine of await servers.nodes()) {
    if (machine.host?.address !== shell.host.address) continue;
    const node = servers.nodeIn(shell, machine);
    if ((await node.state()) === 'gone') await node.wipe();
  }
  for (const stray of strays) await servers.nodeIn(shell, stray).wipe();
}
