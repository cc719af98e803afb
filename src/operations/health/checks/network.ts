// Whether peers and clients can connect: the probes of the nodes, explained by the firewalls of their servers.
import { list, takesPart } from '../../../cluster/index.js';
import { NodeAccess } from '../../../drivers/index.js';
import { ipOf, type PathFailure } from '../../../schema/index.js';
import { type ObservedNode, withLostLeader } from '../agents.js';
import type { Check, ClusterObservation } from '../check.js';
import { type Finding, isProblem, node, ok, type Problem, unknown } from '../finding.js';
import { acceptsConnection } from '../firewalls.js';
import { connectedNodes, ownRedirect, type PathState, pathsTo, peerPathsTo } from '../paths.js';

/** A node as the end of connections. */
interface Target {
  readonly target: ObservedNode;
  /** All nodes that have to reach each other. */
  readonly nodes: readonly ObservedNode[];
  /** Undefined without a firewall that could be read. */
  readonly access: NodeAccess | undefined;
}

/** What follows from a blocked cluster port. */
const RAFT_SYMPTOMS = ['QRT-CUT-OFF', 'QRT-TOLERANCE'];

/** Whether the other nodes can open new connections to each node. */
export const peers: Check<'cluster'> = {
  name: 'peers',
  observes: 'cluster',
  run: (observed) => withLostLeader(targetsOf(observed).map(peerFinding), observed),
};

/**
 * Whether the clients' port leads to each node that shares its server's address.
 *
 * @param accepts whether this workstation can connect to a port
 */
export function clients(accepts = acceptsConnection): Check<'cluster'> {
  return {
    name: 'clients',
    observes: 'cluster',
    async run(observed) {
      const found = targetsOf(observed).map(async (one) => {
        const port = one.target.status?.identity.services?.port;
        if (port === undefined) return [];
        const firewall = observed.firewalls.get(one.target.machine.id);
        const finding = await clientFinding(one, port, accepts);
        return typeof firewall === 'string' ? [unreadFirewall(one.target, firewall), finding] : [finding];
      });
      return withOutage((await Promise.all(found)).flat(), observed);
    },
  };
}

/** It is an outage if clients reach none of the voters. */
function withOutage(findings: readonly Finding[], { report }: ClusterObservation): readonly Finding[] {
  const serving = report.nodes.filter((one) => one.voter && takesPart(one));
  if (findings.filter(isProblem).length < serving.length) return findings;
  return findings.map((finding) => (isProblem(finding) ? { ...finding, severity: 'critical' } : finding));
}

function targetsOf({ observation, firewalls }: ClusterObservation): Target[] {
  const nodes = connectedNodes(observation);
  return nodes.map((target) => {
    const firewall = firewalls.get(target.machine.id);
    if (typeof firewall !== 'object' || !target.status?.identity.services) return { target, nodes, access: undefined };
    const { address, access, services } = target.status.identity;
    const others = nodes.map(({ machine }) => ipOf(machine.address)).filter((ip) => ip !== ipOf(address));
    return { target, nodes, access: new NodeAccess(firewall, { address, access, services }, others) };
  });
}

function peerFinding(one: Target): Finding {
  const { target, nodes, access } = one;
  const paths = peerPathsTo(nodes, target);
  const blocked = paths.filter((path) => path.state === 'bad');
  if (blocked.length === 0) {
    const open = paths.find(({ state }) => state === 'unknown');
    return open ? unknown(`${open.from.machine.id} has not reached ${target.machine.id} lately`) : ok();
  }
  const stopsRaft = pathsTo(nodes, target, 'cluster').some(({ state }) => state === 'bad');
  const effects = stopsRaft && { explains: RAFT_SYMPTOMS };
  if (!access || access.shutOutServers.isEmpty) return { ...blockedPath(target, blocked), ...effects };
  if (access.shutOutClients.isEmpty || contradictsProbes(one))
    return { ...firewallProblem(target, access), ...effects };
  // The check of the clients reports this firewall.
  return {
    ...blockedPath(target, blocked),
    ...effects,
    subject: node(target.machine.id),
    explainedBy: ['QRT-HOST-FIREWALL'],
  };
}

/** The paths from the other servers to the clients' port. */
function clientPathsTo({ nodes, target }: Target): PathState[] {
  const ip = ipOf(target.machine.address);
  return pathsTo(nodes, target, 'clients').filter(({ from }) => ipOf(from.machine.address) !== ip);
}

/** Rules that contradict a probe have changed a moment ago, or were misread. */
function contradictsProbes(one: Target): boolean {
  return clientPathsTo(one).some(
    ({ from, state }) => state === 'good' && one.access?.refuses(ipOf(from.machine.address)),
  );
}

/** The other servers are not clients: a firewall may rightly refuse them, or admit only them. */
async function clientFinding(one: Target, port: number, accepts: typeof acceptsConnection): Promise<Finding> {
  const { target, access } = one;
  const ip = ipOf(target.machine.address);
  const where = `port ${port} of ${ip}`;
  if (contradictsProbes(one)) return unknown(`the firewall of ${ip} contradicts the probes`);
  if (access && !access.shutOutClients.isEmpty) return firewallProblem(target, access);
  const own = ownRedirect(target);
  if (own.state === 'bad') return lostRedirect(target, where, own.failure);
  if (own.state === 'unknown') return unknown(`${where} has not been reached lately`);
  const paths = clientPathsTo(one);
  if (paths.some(({ state }) => state === 'good')) return access ? ok() : unknown(`the firewall of ${ip} was not read`);
  const isRefusedOnPurpose = ({ from }: PathState) => access?.prefersClientsTo(ipOf(from.machine.address));
  const unexplained = paths.filter((path) => path.state === 'bad').find((path) => !isRefusedOnPurpose(path));
  if (unexplained === undefined) {
    const isIntended = target.status?.identity.services?.listener?.loopback || paths.every(isRefusedOnPurpose);
    return isIntended && access?.admitsClients ? ok() : unknown(`no other server has reached ${where} lately`);
  }
  const { failure, worked } = unexplained;
  const isSilent = failure === 'dropped';
  if (isSilent && !worked) return unknown(`a firewall in the network keeps the other servers off ${where}`);
  if ((isSilent || failure === 'refused') && (await accepts(ip, port))) return ok();
  return lostRedirect(target, `from outside the server, ${where}`, failure);
}

/** What a failure looks like to the node that connects. */
const PATH_SYMPTOMS: Readonly<Record<PathFailure, string>> = {
  refused: 'new connections are refused',
  dropped: 'new connections get no answer',
  stalled: 'connections open, but large packets are lost',
  foreign: 'another program answers',
};

function blockedPath({ machine }: ObservedNode, blocked: readonly (PathState & { state: 'bad' })[]): Problem {
  const ip = ipOf(machine.address);
  const sources = [...new Set(blocked.map(({ from }) => from.machine.id))];
  const ports = [...new Set(blocked.map(({ port }) => port))].join(', ');
  const failures = [...new Set(blocked.map(({ failure }) => failure))];
  const fix = failures.every((failure) => failure === 'stalled')
    ? `The MTU is probably wrong: try \`ping -M do -s 1472 ${ip}\` on the other machines. Give all of them an MTU that the network carries, and let ICMP pass.`
    : `A firewall is the usual cause: let the other nodes connect to TCP port ${ports} of ${ip}, on the machines and in the network between them.`;
  return {
    code: 'QRT-PATH-BLOCKED',
    severity: 'error',
    subject: node(machine.id, ...sources),
    message: `${list(sources)} cannot reach ${machine.id} on port ${ports}, although it is running: ${failures.map((one) => PATH_SYMPTOMS[one]).join('; ')}`,
    fix,
  };
}

function unreadFirewall({ machine, status }: ObservedNode, reason: string): Finding {
  return unknown(
    `the firewall of ${ipOf(machine.address)} could not be read: ${reason}`,
    `Try again. If it lasts, run \`quorate doctor ${status?.identity.environment}\`.`,
  );
}

function lostRedirect({ machine, status }: ObservedNode, where: string, failure: PathFailure): Problem {
  const restart = `systemctl restart quorate-${status?.identity.environment}-${machine.id}-agent.service`;
  const cause =
    failure === 'stalled'
      ? 'Check the MTU of the server and its network.'
      : 'Look for a firewall in the network, and in `nft list ruleset` for a rule that translates this port or exempts it from connection tracking.';
  return {
    code: 'QRT-CLIENT-PORT',
    severity: 'error',
    subject: node(machine.id),
    message: `${where} does not lead to ${machine.id}: ${PATH_SYMPTOMS[failure]}`,
    fix: `${cause} Restarting the agent loads the redirect again. As root on ${ipOf(machine.address)}:\n${restart}`,
  };
}

function firewallProblem({ machine }: ObservedNode, access: NodeAccess): Problem {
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
    severity: 'error',
    subject: node(machine.id),
    message: `${manager ?? 'the firewall'} on ${ip} refuses new connections to ${machine.id} from ${list(who)}: ${rules.join('; ')}`,
    fix: `Change that rule, or admit them before it. A firewall sees clients on the node's own ports.${ifIntended}${admit}`,
  };
}

export const CHECKS = [peers, clients()];
