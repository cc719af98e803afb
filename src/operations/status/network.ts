// Whether peers and clients can connect: the probes of the nodes, explained by the firewalls of their servers.
import {
  bad,
  connectedNodes,
  type Finding,
  GOOD,
  list,
  type Observation,
  ownRedirect,
  PATH_SYMPTOMS,
  pathsTo,
  peerFinding,
  unknown,
} from '../../cluster/index.js';
import { type Firewall, NodeAccess } from '../../drivers/index.js';
import { ipOf, type PathFailure, type Problem } from '../../schema/index.js';
import { acceptsConnection, type Firewalls } from './servers.js';

type Node = Observation['nodes'][number];

export interface NetworkFindings {
  readonly peers: readonly Finding[];
  /** Empty unless nodes share their servers' addresses. */
  readonly clients: readonly Finding[];
}

/** @param accepts whether this workstation can connect to a port */
export async function networkFindings(
  observation: Observation,
  firewalls: Firewalls,
  accepts = acceptsConnection,
): Promise<NetworkFindings> {
  const nodes = connectedNodes(observation);
  const found = await Promise.all(
    nodes.map(async (node) => {
      const firewall = firewalls.get(node.machine.id);
      const access = typeof firewall === 'object' ? accessOf(nodes, node, firewall) : undefined;
      const peers = peerFinding(nodes, node);
      const isExplained = peers.state === 'bad' && access !== undefined && !access.shutOutServers.isEmpty;
      const port = node.status?.identity.services?.port;
      const unread = typeof firewall === 'string' ? [unreadFirewall(node, firewall)] : [];
      return {
        peers: isExplained ? bad(firewallProblem(node, access)) : peers,
        clients: port === undefined ? [] : [...unread, await clientFinding({ nodes, node, port, access, accepts })],
      };
    }),
  );
  return { peers: found.map(({ peers }) => peers), clients: found.flatMap(({ clients }) => clients) };
}

function accessOf(nodes: readonly Node[], { status }: Node, firewall: Firewall): NodeAccess | undefined {
  if (!status?.identity.services) return undefined;
  const { address, access, services } = status.identity;
  const others = nodes.map(({ machine }) => ipOf(machine.address)).filter((ip) => ip !== ipOf(address));
  return new NodeAccess(firewall, { address, access, services }, others);
}

interface ClientPath {
  readonly nodes: readonly Node[];
  readonly node: Node;
  readonly port: number;
  /** Undefined if the firewall could not be read. */
  readonly access: NodeAccess | undefined;
  readonly accepts: typeof acceptsConnection;
}

/** The other servers are not clients: a firewall may rightly refuse them, or admit only them. */
async function clientFinding({ nodes, node, port, access, accepts }: ClientPath): Promise<Finding> {
  const ip = ipOf(node.machine.address);
  const where = `port ${port} of ${ip}`;
  const paths = pathsTo(nodes, node, 'clients').filter(({ from }) => ipOf(from.machine.address) !== ip);
  const passing = paths.filter(({ state }) => state === 'good').map(({ from }) => ipOf(from.machine.address));
  // Rules that contradict a probe have changed a moment ago, or were misread.
  if (passing.some((source) => access?.refuses(source))) return unknown(`the firewall of ${ip} contradicts the probes`);
  if (access && !access.shutOutClients.isEmpty) return bad(firewallProblem(node, access));
  const own = ownRedirect(node);
  if (own.state === 'bad') return bad(lostRedirect(node, where, own.failure));
  if (own.state === 'unknown') return unknown(`${where} has not been reached lately`);
  if (passing.length > 0) return access ? GOOD : unknown(`the firewall of ${ip} was not read`);
  const failing = paths.filter((one) => one.state === 'bad');
  const [unexplained] = failing.filter(({ from }) => !access?.prefersClientsTo(ipOf(from.machine.address)));
  if (unexplained === undefined) {
    const isLocal = node.status?.identity.services?.listener?.loopback;
    const isIntended = isLocal || paths.every(({ from }) => access?.prefersClientsTo(ipOf(from.machine.address)));
    return isIntended && access?.admitsClients ? GOOD : unknown(`no other server has reached ${where} lately`);
  }
  const { failure, worked } = unexplained;
  const isSilent = failure === 'dropped';
  if (isSilent && !worked) return unknown(`a firewall in the network keeps the other servers off ${where}`);
  if ((isSilent || failure === 'refused') && (await accepts(ip, port))) return GOOD;
  return bad(lostRedirect(node, `from outside the server, ${where}`, failure));
}

function unreadFirewall({ machine, status }: Node, reason: string): Finding {
  return unknown(
    `the firewall of ${ipOf(machine.address)} could not be read: ${reason}`,
    `Try again. If it lasts, run \`quorate doctor ${status?.identity.environment}\`.`,
  );
}

function lostRedirect({ machine, status }: Node, where: string, failure: PathFailure): Problem {
  const restart = `systemctl restart quorate-${status?.identity.environment}-${machine.id}-agent.service`;
  const cause =
    failure === 'stalled'
      ? 'Check the MTU of the server and its network.'
      : 'Look for a firewall in the network, and in `nft list ruleset` for a rule that translates this port or exempts it from connection tracking.';
  return {
    code: 'QRT-CLIENT-PORT',
    message: `${where} does not lead to ${machine.id}: ${PATH_SYMPTOMS[failure]}`,
    fix: `${cause} Restarting the agent loads the redirect again. As root on ${ipOf(machine.address)}:\n${restart}`,
  };
}

function firewallProblem({ machine }: Node, access: NodeAccess): Problem {
  const { shutOutClients: clients, shutOutServers: servers, manager, rules, commands } = access;
  const ip = ipOf(machine.address);
  const who = [
    ...(clients.isEmpty ? [] : [`clients (${clients})`]),
    ...(servers.isEmpty ? [] : [`other servers (${servers})`]),
  ];
  const ifIntended = clients.isEmpty ? '' : ' If those are no clients, narrow `clients` of Platform.hosts.';
  const save = manager === undefined ? ', then save the rules' : '';
  const admit = commands.length > 0 ? ` As root on ${ip}${save}:\n${commands.join('\n')}` : '';
  return {
    code: 'QRT-HOST-FIREWALL',
    message: `${manager ?? 'the firewall'} on ${ip} refuses new connections to ${machine.id} from ${list(who)}: ${rules.join('; ')}`,
    fix: `Change that rule, or admit them before it. A firewall sees clients on the node's own ports.${ifIntended}${admit}`,
  };
}
