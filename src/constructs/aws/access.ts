import { SecurityGroup } from '@cdktf/provider-aws/lib/security-group/index.js';
import { VpcSecurityGroupEgressRule } from '@cdktf/provider-aws/lib/vpc-security-group-egress-rule/index.js';
import { VpcSecurityGroupIngressRule } from '@cdktf/provider-aws/lib/vpc-security-group-ingress-rule/index.js';
import type { TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';
import { PORTS } from '../../schema/index.js';
import { pinned } from '../pinned.js';
import type { ReachProps } from './platform-props.js';

const SSH = 22;
const DNS = 53;
const HTTPS = 443;

/** The other end of a connection: another security group, a network, or a prefix list of AWS. */
type Peer = { readonly group: SecurityGroup } | { readonly cidr: string } | { readonly prefixList: string };

/** The security groups and their rules. Without a rule, a group admits nothing and reaches nothing. */
export class Access {
  readonly members: SecurityGroup;
  readonly balancer: SecurityGroup;
  readonly endpoints: SecurityGroup;
  /** All rules. Machines depend on them: they need the network from boot until they have left the cluster. */
  readonly rules: TerraformResource[] = [];
  readonly #scope: Construct;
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
    networks.forEach((cidr, index) => {
      for (const [name, port] of [
        ['ssh', SSH],
        ['api', PORTS.api],
        ['probe', PORTS.probe],
      ] as const) {
        this.#ingress(`operators_${name}_${index + 1}`, this.members, { cidr }, port);
      }
    });
  }

  /** Lets clients in from these networks: to the load balancer, and to nodes that another node redirects them to. */
  admitClients(networks: readonly string[]): void {
    networks.forEach((cidr, index) => {
      this.#ingress(`clients_${index + 1}`, this.balancer, { cidr }, this.entrance.port);
      this.#ingress(`clients_redirected_${index + 1}`, this.members, { cidr }, PORTS.redirected);
    });
  }

  /** Makes the group of a public load balancer, which only these networks reach. */
  publicBalancer(networks: readonly string[]): SecurityGroup {
    const group = this.#group('public_balancer', 'Public load balancer of the cluster');
    this.#between('public', group, this.members, PORTS.api);
    if (this.entrance.isNamed) this.#between('public_named', group, this.members, PORTS.named);
    this.#between('public_health', group, this.members, PORTS.probe);
    networks.forEach((cidr, index) => void this.#ingress(`public_${index + 1}`, group, { cidr }, this.entrance.port));
    return group;
  }

  /** Lets machines reach S3 at the addresses of its gateway endpoint. */
  reachStorage(prefixList: string): void {
    this.#egress('storage', this.members, { prefixList }, HTTPS);
  }

  /** Lets machines reach endpoints that exist in this network already. The endpoints' own groups must allow them. */
  reachPresentEndpoints(cidr: string): void {
    this.#egress('present_endpoints', this.members, { cidr }, HTTPS);
  }

  /** Lets engines reach the databases, directories and identity providers that the stack names. */
  reach(sources: readonly ReachProps[]): void {
    sources.forEach(({ network: cidr, port }, index) => {
      this.#egress(`reach_${index + 1}`, this.members, { cidr }, port);
      if (port === DNS) this.#egress(`reach_${index + 1}_udp`, this.members, { cidr }, port, port, 'udp');
    });
  }

  /** Lets machines reach HTTPS at any address. */
  allowOutboundHttps(): void {
    this.#egress('outbound_https', this.members, { cidr: '0.0.0.0/0' }, HTTPS);
  }

  #between(name: string, from: SecurityGroup, to: SecurityGroup, port: number, last = port): void {
    this.#egress(`to_${name}`, from, { group: to }, port, last);
    this.#ingress(`from_${name}`, to, { group: from }, port, last);
  }

  #ingress(name: string, group: SecurityGroup, from: Peer, port: number, last = port): void {
    const rule = { securityGroupId: group.id, ...peer(from), ipProtocol: 'tcp', fromPort: port, toPort: last };
    const made = new VpcSecurityGroupIngressRule(this.#scope, `ingress-${name}`, { ...rule, description: name });
    this.rules.push(pinned(made, name));
  }

  #egress(name: string, group: SecurityGroup, to: Peer, port: number, last = port, ipProtocol = 'tcp'): void {
    const rule = { securityGroupId: group.id, ...peer(to), ipProtocol, fromPort: port, toPort: last };
    const made = new VpcSecurityGroupEgressRule(this.#scope, `egress-${name}`, { ...rule, description: name });
    this.rules.push(pinned(made, name));
  }
}

function peer(one: Peer): { referencedSecurityGroupId?: string; cidrIpv4?: string; prefixListId?: string } {
  if ('group' in one) return { referencedSecurityGroupId: one.group.id };
  return 'cidr' in one ? { cidrIpv4: one.cidr } : { prefixListId: one.prefixList };
}
