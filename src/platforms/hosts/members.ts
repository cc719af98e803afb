// Which servers the packet filters of nodes on their servers' own addresses admit as members.
import {
  blockedSources,
  firewallFix,
  type HostShell,
  isAbsent,
  rejectedRedirect,
  ServicesNode,
} from '../../drivers/index.js';
import { serialized } from '../../lib/index.js';
import { hasPortBlock, ipOf, QuorateError } from '../../schema/index.js';
import type { EnrolledMachine } from '../machine-registry.js';
import type { Servers } from './servers.js';

/** The IP addresses of the servers of these nodes. */
function ipsOf(nodes: readonly EnrolledMachine[]): string[] {
  return [...new Set(nodes.map(({ address }) => ipOf(address)))].sort();
}

/** Whether the node's packet filter shuts out a server of the cluster, because it was off when that one was added. */
export function lacksMembers({ address, members = [] }: EnrolledMachine, nodes: readonly EnrolledMachine[]): boolean {
  return hasPortBlock(address) && ipsOf(nodes).some((ip) => !members.includes(ip));
}

/**
 * Makes every node admit exactly the servers that have a node now. A server that does not answer is left for later.
 *
 * @param lost nodes that the operator has given up, whose servers are not waited for
 */
export async function admitServers(servers: Servers, lost: readonly string[], signal?: AbortSignal): Promise<void> {
  await serialized(`members of ${servers.environment}`, async () => {
    const nodes = (await servers.nodes()).filter(({ address }) => hasPortBlock(address));
    const members = ipsOf(nodes);
    const admit = async (machine: EnrolledMachine) => {
      const name = { environment: servers.environment, id: machine.id };
      const isThere = (shell: HostShell) => new ServicesNode(shell, name).admit(members).then(() => true);
      if (await servers.shell(machine, isThere, { signal }).catch(unlessAbsent))
        await servers.registry.change(machine.id, { members });
    };
    await Promise.all(
      nodes.filter((machine) => machine.members?.join() !== members.join() && !lost.includes(machine.id)).map(admit),
    );
  });
}

/**
 * Checks that the first node of a server and the other servers reach each other. Servers that are off, and nodes
 * whose server has another address now, are left out.
 *
 * @param port the clients' port
 * @throws QuorateError `QRT-HOST-FIREWALL` with the rules to add
 */
export async function assertConnected(
  servers: Servers,
  shell: HostShell,
  id: string,
  lost: readonly string[],
  port: number | undefined,
): Promise<void> {
  const nodes = await servers.nodes();
  const address = nodes.find((machine) => machine.id === id)?.address ?? '';
  const own = ipOf(address);
  const others = nodes.filter((machine) => machine.id !== id && !lost.includes(machine.id));
  // The check of another server may have begun before this node existed, and still listen on its ports.
  await serialized(`ports of ${own}`, async () => undefined);
  if (ipsOf(others).includes(own)) return;
  const rejected = await rejectedRedirect(shell, port);
  if (rejected) throw new QuorateError('QRT-HOST-FIREWALL', rejected.problem, rejected.fix);
  const check = (machine: EnrolledMachine) => async (other: HostShell) => {
    const ip = ipOf(machine.address);
    if (!(await hasIp(other, ip))) return;
    const here = { ip: own, shell };
    const there = { ip, shell: other };
    const out = await serialized(`ports of ${ip}`, () => blockedSources(there, [here]));
    const back = await serialized(`ports of ${own}`, () => blockedSources(here, [there], address));
    if (out.length + back.length === 0) return;
    const [from, to, closed] = out.length > 0 ? [own, ip, other] : [ip, own, shell];
    const fix = await firewallFix(
      closed,
      ipsOf(nodes).filter((one) => one !== to),
    );
    throw new QuorateError(
      'QRT-HOST-FIREWALL',
      `the server ${from} cannot connect to the ports of nodes on ${to}`,
      `${fix}\n\`quorate doctor ${servers.environment}\` prints the rules for all servers and for clients.`,
    );
  };
  const onePerServer = new Map(others.map((machine) => [ipOf(machine.address), machine]));
  // All checks end before a failure is reported. One that is cut short leaves its listener on the ports of a node.
  const ended = await Promise.allSettled(
    [...onePerServer.values()].map((machine) => servers.shell(machine, check(machine)).catch(unlessAbsent)),
  );
  for (const one of ended) if (one.status === 'rejected') throw one.reason;
}

export async function hasIp(shell: HostShell, ip: string): Promise<boolean> {
  return (await shell.run('list its addresses', `ip -4 -o address show to ${ip}`)).trim() !== '';
}

function unlessAbsent(error: unknown): undefined {
  if (!isAbsent(error)) throw error;
}
