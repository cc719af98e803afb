// Compares whom a firewall admits to the clients' port with whom it will admit once a node redirects that port.
import { isDeepStrictEqual } from 'node:util';
import {
  AddressSet,
  BLOCK_PORTS,
  blocksOn,
  type ClientListener,
  listenerOf,
  type PortName,
  PRIVATE_NETWORKS,
  visible,
} from '../../../schema/index.js';
import type { HostProblem } from '../host-problem.js';
import type { Firewall } from './read.js';
import { type Outcome, outcomeOf, sourcesIn } from './ruleset.js';

/** How clients reach one server. */
export interface Endpoint {
  readonly port: number;
  /** The IP address of its node. */
  readonly ip: string;
  /** The IP addresses of all servers, which nodes always admit. */
  readonly servers: readonly string[];
  /** The address of an existing listener. One on loopback stands for all. @default all */
  readonly bound?: string | undefined;
  /** Whether the port leads to the listener with the stack's certificate. */
  readonly named: boolean;
  /** @default the node's own */
  readonly listener?: Pick<ClientListener, 'api_address' | 'loopback'> | undefined;
}

/** The networks (CIDR) of a stack, by the names that a node's identity has for them. */
export type StackAccess = Readonly<Record<string, readonly string[]>>;

const EVERYBODY = ['0.0.0.0/0'];
/** No service has this port, so it gets what a firewall does by default. */
export const UNUSED_PORT = 61;
/** A longer list would not be readable in a stack. */
const MOST_NETWORKS = 128;

/** Whether standbys send clients to the node's own port for redirects. */
export function redirectsClients(listener: Endpoint['listener']): boolean {
  return !listener?.loopback && !listener?.api_address?.includes('://');
}

/** What a server's firewall does with the clients of one endpoint. */
export class ClientAccess {
  /** With a process that listens on the clients' port. */
  readonly #before: Outcome;
  /** On each path that a client of a node needs. */
  readonly #needed: readonly Outcome[];
  /** On those, and on the ports of nodes that clients could use directly. */
  readonly #all: readonly Outcome[];
  readonly #exempt: AddressSet;
  /** Whom the firewall admits to the clients' port, or to a node's own port. */
  readonly #invited: AddressSet;
  /** Whom it lets through only because the node redirects them: firewalld accepts those before its zones apply. */
  readonly #uninvited: AddressSet;

  constructor(
    private readonly firewall: Firewall,
    private readonly endpoint: Endpoint,
  ) {
    const { port, ip, named, listener, servers } = endpoint;
    const portsOf = (...names: PortName[]) =>
      blocksOn(ip).flatMap((block) => names.map((name) => listenerOf(block, name).port));
    const redirected = portsOf(named ? 'named' : 'api').map((to) =>
      outcomeOf(firewall.ruleset, this.#sentTo(port), { port: to, originalPort: port, destinations: [ip] }),
    );
    const direct = (...names: PortName[]) =>
      portsOf(...names).map((to) => outcomeOf(firewall.ruleset, { port: to, originalPort: to, destinations: [ip] }));
    this.#before = outcomeOf(firewall.ruleset, this.#sentTo(port));
    this.#needed = [...redirected, ...(redirectsClients(listener) ? direct('redirected') : [])];
    this.#all = [...redirected, ...direct('api', 'named', 'redirected')];
    this.#exempt = AddressSet.of([...servers, '127.0.0.0/8']);
    const acceptedBy = (outcomes: readonly Outcome[]) => AddressSet.union(outcomes.map(({ accepted }) => accepted));
    this.#invited = acceptedBy([this.#before, ...direct(named ? 'named' : 'api')]);
    this.#uninvited = acceptedBy(redirected).without(this.#invited).without(this.#exempt);
  }

  /** Whether the firewall has rules for the clients' port itself. */
  get hasPortRules(): boolean {
    const other = outcomeOf(this.firewall.ruleset, this.#sentTo(UNUSED_PORT));
    return !other.accepted.equals(this.#before.accepted) || !other.refused.equals(this.#before.refused);
  }

  /** Rules that lead other ports to the clients' port. A node's own redirect does not apply after them. */
  get forwardingRules(): string[] {
    const chains = this.firewall.ruleset.flatMap((base) => (base.isNat ? [...base.chains.values()] : []));
    const rules = chains
      .flatMap((chain) => chain.rules)
      .filter(({ verdict }) => verdict.type === 'redirect' && verdict.port === this.endpoint.port);
    return [...new Set(rules.map(({ text }) => visible(text)))];
  }

  /** Rules that decide about these networks in a way that a list cannot express, and no longer apply to a node. */
  untranslatable(networks: readonly string[] = EVERYBODY): string[] {
    const { accepted, refused, doubts, opaque } = this.#before;
    const undecided = accepted.and(refused).and(AddressSet.of(networks)).without(this.#exempt);
    const lapses = (rule: string, sources: AddressSet) =>
      this.#all.some(
        (after) => !sources.without((!opaque.has(rule) && after.doubts.get(rule)) || AddressSet.NONE).isEmpty,
      );
    return [...doubts].flatMap(([rule, sources]) => (lapses(rule, sources.and(undecided)) ? visible(rule) : []));
  }

  /** Networks that the firewall's own list admits, and the stack does not. */
  leftOut(access: StackAccess): AddressSet {
    const { accepted } = this.#before;
    const isList = accepted.size < AddressSet.ALL.size / 2;
    return isList ? accepted.without(admittedBy(access)).without(this.#exempt) : AddressSet.NONE;
  }

  /** Why nodes of this stack would not serve and refuse the same clients as the firewall does on the clients' port. */
  problems(access: StackAccess): HostProblem[] {
    const { port } = this.endpoint;
    const isUsual = (name: string) => [EVERYBODY, PRIVATE_NETWORKS].some((one) => isDeepStrictEqual(one, access[name]));
    const isExplicit = !isUsual('balancers') && !isUsual('operators');
    const untranslatable = isExplicit ? [] : this.untranslatable(Object.values(access).flat());
    if (untranslatable.length > 0) {
      const problem = `these firewall rules for port ${port} cannot be translated, and would not apply to a node:${listed(untranslatable)}`;
      const fix = `Set \`clients\` and \`operators\` of Platform.hosts to the networks that may connect. To admit every address, write ['0.0.0.0/1', '128.0.0.0/1'].`;
      return [{ problem, fix }];
    }
    return [...this.#opening(admittedBy(access)), ...this.#closing(admittedBy(access))];
  }

  /**
   * The same for a server that has no clients to keep. Without rules for the clients' port, a network that the stack
   * lists may connect; but the default must not open what the firewall denies by default.
   */
  problemsOfNewNode(access: StackAccess): HostProblem[] {
    if (this.hasPortRules) return this.problems(access);
    const isDefault = (network: string) => [...EVERYBODY, ...PRIVATE_NETWORKS].includes(network);
    const opened = this.#uninvited.and(AddressSet.of(Object.values(access).flat().filter(isDefault)));
    if (opened.isEmpty) return [];
    const { first, last } = BLOCK_PORTS;
    return [
      {
        problem: `its firewall refuses ${opened} by default, but not on a redirected port: a node would serve them on port ${this.endpoint.port}`,
        fix: `Set \`clients\` of Platform.hosts to the networks of your clients, and \`operators\` to ['127.0.0.0/8']. To serve a whole private range, admit it to the ports ${first} to ${last} on every server.`,
      },
    ];
  }

  #opening(admitted: AddressSet): HostProblem[] {
    const { accepted, refusals } = this.#before;
    const reaching = AddressSet.union(this.#all.map((after) => after.accepted));
    const opened = admitted.and(reaching).without(accepted).without(this.#exempt);
    if (opened.isEmpty) return [];
    const rules = [...refusals].flatMap(([rule, sources]) => (sources.and(opened).isEmpty ? [] : visible(rule)));
    const networks = admitted.and(accepted).networks.map((network) => `'${network}'`);
    const example = networks.length > 0 && networks.length <= 8 ? `, for example to [${networks.join(', ')}]` : '';
    return [
      {
        problem: `its firewall refuses ${opened} on port ${this.endpoint.port}, and a node would serve them:${listed(rules)}`,
        fix: `Narrow \`clients\` and \`operators\` of Platform.hosts${example}. If they may connect, admit them to port ${this.endpoint.port} on every server.`,
      },
    ];
  }

  #closing(admitted: AddressSet): HostProblem[] {
    const served = this.#before.accepted.and(admitted);
    const cutOff = this.#cutOff(served);
    if (cutOff.isEmpty) return [];
    const commands = [...this.#before.admissions].flatMap(([chain, byRule]) => {
      const passing = this.#needed.flatMap(({ admissions }) => admissions.get(chain) ?? []).map(sourcesIn);
      const closed = AddressSet.union(passing.map((sources) => cutOff.without(sources)));
      return [...byRule].flatMap(([rule, sources]) => {
        const networks = sources.and(served).networks.filter((one) => !AddressSet.of([one]).and(closed).isEmpty);
        return networks.length === 0 ? [] : chain.allow(networks, rule);
      });
    });
    const { first, last } = BLOCK_PORTS;
    const save = commands.some((command) => /^(nft|iptables)/.test(command)) ? ', then save the rules' : '';
    return [
      {
        problem: `its firewall admits ${cutOff} to port ${this.endpoint.port}, but not to the ports ${first} to ${last} of a node`,
        fix: `As root on ${this.endpoint.ip}${save}:\n${commands.map((command) => visible(command)).join('\n')}`,
      },
    ];
  }

  #cutOff(sources: AddressSet): AddressSet {
    const shut = AddressSet.union(this.#needed.map(({ accepted }) => accepted.complement));
    return sources.and(shut).without(this.#exempt);
  }

  #sentTo(port: number) {
    const { bound = '127.0.0.1', ip } = this.endpoint;
    const isAll = bound.startsWith('127.');
    return { port, originalPort: port, destinations: isAll ? [ip, ...this.firewall.addresses] : [bound] };
  }

  /**
   * The networks with which nodes admit whom these servers' firewalls admit. Undefined if `usual` does that, or if the
   * list would be too long; the plan then shows what is wrong.
   */
  static networksOf(servers: readonly ClientAccess[], usual: readonly string[]): readonly string[] | undefined {
    const access = { balancers: usual, operators: PRIVATE_NETWORKS };
    if (servers.every((one) => one.problems(access).length === 0 && one.leftOut(access).isEmpty)) return undefined;
    const served = servers.map((one) => one.#before.accepted.and(AddressSet.of(usual)).or(one.leftOut(access)));
    const { networks } = AddressSet.union(served);
    if (isDeepStrictEqual(networks, usual) || networks.length > MOST_NETWORKS) return undefined;
    return networks.length > 0 ? networks : ['127.0.0.0/8'];
  }

  /** The same for firewalls that deny by default and have no rules for the clients' port. Undefined if `usual` is safe. */
  static networksBehindDefaultDeny(servers: readonly ClientAccess[], usual: readonly string[]) {
    const bypassed = servers.filter((one) => one.problemsOfNewNode({ balancers: usual }).length > 0);
    if (bypassed.length === 0) return undefined;
    const invited = AddressSet.union(bypassed.map((one) => one.#invited.without(one.#exempt)));
    const { networks } = invited.and(AddressSet.of(usual));
    return networks.length > 0 && networks.length <= MOST_NETWORKS ? networks : ['127.0.0.0/8'];
  }
}

const admittedBy = (access: StackAccess) => AddressSet.of(Object.values(access).flat());
const listed = (rules: readonly string[]) =>
  [...rules.slice(0, 10), ...(rules.length > 10 ? [`and ${rules.length - 10} more`] : [])]
    .map((rule) => `\n     ${rule}`)
    .join('');
