import { isIPv4 } from 'node:net';
import { SecurityGroup } from '@cdktf/provider-aws/lib/security-group/index.js';
import { VpcSecurityGroupEgressRule } from '@cdktf/provider-aws/lib/vpc-security-group-egress-rule/index.js';
import { VpcSecurityGroupIngressRule } from '@cdktf/provider-aws/lib/vpc-security-group-ingress-rule/index.js';
import type { TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';
import { PORTS } from '../../schema/index.js';
import { pinned } from '../pinned.js';
import { nameOf, Peer, type PeerLike, peerOf } from './peer.js';
import type { ReachProps } from './platform-props.js';

const SSH = 22;
const DNS = 53;
const HTTPS = 443;
const OPERATOR_PORTS = { ssh: SSH, api: PORTS.api, probe: PORTS.probe };

/** The other end of a rule. The whole internet is no {@link Peer}. */
type End = Pick<Peer, 'kind' | 'value'>;
const ANYWHERE: End = { kind: 'network', value: '0.0.0.0/0' };
const FIELDS = { network: 'cidrIpv4', securityGroup: 'referencedSecurityGroupId', prefixList: 'prefixListId' } as const;

/** The security groups and their rules. Without a rule, a group admits nothing and reaches nothing. */
export class Access {
  readonly members: SecurityGroup;
  readonly balancer: SecurityGroup;
  readonly endpoints: SecurityGroup;
  /** Machines depend on these rules: they need the network from boot until they have left the cluster. */
  readonly rules: TerraformResource[] = [];
  readonly #scope: Construct;
  /** The admitted clients and their rules, by their names. */
  readonly #clients = new Map<string, { readonly peer: Peer; readonly rules: readonly TerraformResource[] }>();
  /** The name of the client that is admitted only as long as the stack names none. */
  #byDefault: string | undefined;
  readonly #group: (name: string, description: string) => SecurityGroup;

  /** @param entrance how clients come in: see the load balancer */
  constructor(
    scope: Construct,
    vpcId: string,
    private readonly entrance: { readonly port: number; readonly isNamed: boolean },
  ) {
    this.#scope = scope;
    this.#group = (name, description) =>
      pinned(new SecurityGroup(scope, `group-${name}`, { vpcId, description, revokeRulesOnDelete: true }), name);
    const group = this.#group;
    this.members = group('members', 'Nodes of the cluster');
    this.balancer = group('balancer', 'Load balancer of the cluster');
    this.endpoints = group('endpoints', 'Endpoints of AWS services');

    this.#between('members', this.members, this.members, PORTS.api, PORTS.cluster);
    this.#between('redirected', this.members, this.members, PORTS.redirected);
    this.#between('snapshots', this.members, this.members, PORTS.peers);
    this.#between('balancer', this.balancer, this.members, PORTS.api);
    if (entrance.isNamed) this.#between('named', this.balancer, this.members, PORTS.named);
    this.#between('health', this.balancer, this.members, PORTS.probe);
    this.#between('endpoints', this.members, this.endpoints, HTTPS);
  }

  /** Lets operators (deploys and commands) in from these networks: SSH to agents, TLS to engines and probes. */
  admitOperators(networks: readonly string[]): void {
    [...new Set(networks)].forEach((cidr, index) => {
      const peer = Peer.network(cidr);
      for (const [name, port] of Object.entries(OPERATOR_PORTS)) {
        const named = this.#named(`operators_${name}`, peer, index);
        this.rules.push(this.#ingress(named, this.members, peer, port));
      }
    });
  }

  /**
   * Lets the clients of the platform's options in.
   *
   * @param given undefined for the whole VPC, until {@link allowFrom} is called
   * @param operators they are clients too: deploys measure writes, and people log in
   */
  admitClients(given: readonly PeerLike[] | undefined, vpcCidr: string, operators: readonly string[]): void {
    const clients = [...new Set([...(given ?? [vpcCidr]), ...operators])];
    clients.forEach((client, index) => {
      const { rules } = this.#admit(peerOf(client), index);
      if (operators.some((cidr) => cidr === client)) this.rules.push(...rules);
    });
    if (given === undefined && !operators.includes(vpcCidr)) this.#byDefault = nameOf(peerOf(vpcCidr), this.#scope);
  }

  allowFrom(clients: readonly PeerLike[]): void {
    const peers = clients.map(peerOf);
    if (this.#byDefault !== undefined) {
      for (const { node } of this.#clients.get(this.#byDefault)?.rules ?? []) this.#scope.node.tryRemoveChild(node.id);
      this.#clients.delete(this.#byDefault);
      this.#byDefault = undefined;
    }
    for (const peer of peers) this.#admit(peer, null);
  }

  /** What the machines' packet filters admit for the clients. Only AWS knows the addresses of a group or a list. */
  clientNetworks(): string[] {
    const peers = [...this.#clients.values()].map(({ peer }) => peer);
    return peers.every(({ kind }) => kind === 'network') ? peers.map(({ value }) => value) : [ANYWHERE.value];
  }

  /** A client reaches the load balancer, and a node that another node redirects it to. */
  #admit(peer: Peer, position: number | null) {
    const name = nameOf(peer, this.#scope);
    const client = this.#clients.get(name) ?? {
      peer,
      rules: [
        this.#ingress(this.#named('clients', peer, position), this.balancer, peer, this.entrance.port),
        this.#ingress(this.#named('clients_redirected', peer, position), this.members, peer, PORTS.redirected),
      ],
    };
    this.#clients.set(name, client);
    return client;
  }

  /** @param position in its option, by which earlier releases have numbered the rule */
  #named(purpose: string, peer: Peer, position: number | null, suffix = ''): RuleName {
    const former = position === null ? null : `${purpose}_${position + 1}${suffix}`;
    return { purpose, id: `${purpose}_${nameOf(peer, this.#scope)}${suffix}`, former };
  }

  /** Makes the group of a public load balancer, which only these networks reach. */
  publicBalancer(networks: readonly string[]): SecurityGroup {
    const group = this.#group('public_balancer', 'Public load balancer of the cluster');
    this.#between('public', group, this.members, PORTS.api);
    if (this.entrance.isNamed) this.#between('public_named', group, this.members, PORTS.named);
    this.#between('public_health', group, this.members, PORTS.probe);
    [...new Set(networks)].map(Peer.network).forEach((peer, index) => {
      this.#ingress(this.#named('public', peer, index), group, peer, this.entrance.port);
    });
    return group;
  }

  /**
   * Creates the service's group. It admits nothing, and reaches the nodes as an operator, HTTPS at any address, and
   * the proxy at this URL.
   */
  service(proxy: string | undefined): SecurityGroup {
    const group = this.#group('service', 'Service that watches and repairs the cluster');
    for (const [name, port] of Object.entries({ ...OPERATOR_PORTS, redirected: PORTS.redirected }))
      this.#between(`service_${name}`, group, this.members, port);
    this.#between('service_balancer', group, this.balancer, this.entrance.port);
    this.#between('service_endpoints', group, this.endpoints, HTTPS);
    this.#egress(fixed('service_https'), group, ANYWHERE, HTTPS);
    if (proxy === undefined) return group;
    const { hostname, port, protocol } = new URL(proxy);
    const number = Number(port) || (protocol === 'https:' ? HTTPS : 80);
    const peer = isIPv4(hostname) ? Peer.network(`${hostname}/32`) : ANYWHERE;
    if (number !== HTTPS) this.#egress(fixed('service_proxy'), group, peer, number);
    return group;
  }

  /** Lets machines reach S3 at the addresses of its gateway endpoint. */
  reachStorage(prefixList: string): void {
    this.#egress(fixed('storage'), this.members, Peer.prefixList(prefixList), HTTPS);
  }

  /** Lets machines reach endpoints that exist in this network already. The endpoints' own groups must allow them. */
  reachPresentEndpoints(cidr: string): void {
    this.#egress(fixed('present_endpoints'), this.members, Peer.network(cidr), HTTPS);
  }

  /** Lets engines reach the databases, directories and identity providers that the stack names. */
  reach(sources: readonly ReachProps[]): void {
    sources.forEach(({ network, port }, index) => {
      const peer = Peer.network(network);
      const named = (suffix: string) => {
        const name = this.#named('reach', peer, index, suffix);
        return { ...name, id: `${name.id}_${port}` };
      };
      this.#egress(named(''), this.members, peer, port);
      if (port === DNS) this.#egress(named('_udp'), this.members, peer, port, port, 'udp');
    });
  }

  /** Lets machines reach HTTPS at any address. */
  allowOutboundHttps(): void {
    this.#egress(fixed('outbound_https'), this.members, ANYWHERE, HTTPS);
  }

  #between(name: string, from: SecurityGroup, to: SecurityGroup, port: number, last = port): void {
    this.#egress(fixed(`to_${name}`), from, Peer.securityGroup(to.id), port, last);
    this.rules.push(this.#ingress(fixed(`from_${name}`), to, Peer.securityGroup(from.id), port, last));
  }

  #ingress(name: RuleName, group: SecurityGroup, from: End, port: number, last = port): TerraformResource {
    const rule = ruleOf(name, group, from, { ipProtocol: 'tcp', fromPort: port, toPort: last });
    return pinned(new VpcSecurityGroupIngressRule(this.#scope, `ingress-${name.id}`, rule), name.id, name.former);
  }

  #egress(name: RuleName, group: SecurityGroup, to: End, port: number, last = port, ipProtocol = 'tcp'): void {
    const rule = ruleOf(name, group, to, { ipProtocol, fromPort: port, toPort: last });
    this.rules.push(
      pinned(new VpcSecurityGroupEgressRule(this.#scope, `egress-${name.id}`, rule), name.id, name.former),
    );
  }
}

/** Rules are named after their peers, so that a new one changes no other. */
interface RuleName {
  readonly purpose: string;
  readonly id: string;
  /** In earlier releases; null for a rule that they could not declare. */
  readonly former: string | null;
}

function fixed(name: string): RuleName {
  return { purpose: name, id: name, former: name };
}

function ruleOf<Ports>({ purpose }: RuleName, group: SecurityGroup, { kind, value }: End, ports: Ports) {
  return { securityGroupId: group.id, [FIELDS[kind]]: value, ...ports, description: purpose };
}
