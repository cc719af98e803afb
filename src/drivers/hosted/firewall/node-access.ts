// Whom a server's firewall keeps away from a node that is already running.
import {
  AddressSet,
  type IdentityDocument,
  ipOf,
  listenerOf,
  PRIVATE_NETWORKS,
  visible,
} from '../../../schema/index.js';
import { UNUSED_PORT } from './client-access.js';
import type { Firewall } from './read.js';
import { isBeforeRedirect, type Outcome, outcomeOf, sourcesIn } from './ruleset.js';

const MOST_RULES = 3;

export type GuardedNode = Pick<IdentityDocument, 'address' | 'access'> & {
  readonly services: NonNullable<IdentityDocument['services']>;
};

/** What a firewall is certain to refuse. A rule that is not understood refuses nobody here. */
export class NodeAccess {
  /** The clients that are refused, although the stack or the firewall itself says that they may connect. */
  readonly shutOutClients: AddressSet;
  /** The other servers that are refused on a port that members need. */
  readonly shutOutServers: AddressSet;
  readonly #client: Outcome;
  readonly #member: readonly Outcome[];
  readonly #clients: AddressSet;

  /** @param servers the IP addresses of the other servers */
  constructor(firewall: Firewall, { address, access, services }: GuardedNode, servers: readonly string[]) {
    const ip = ipOf(address);
    const sentTo = (port: number, destinations = [ip, ...firewall.addresses]) => ({
      port,
      originalPort: port,
      destinations,
    });
    const outcomeAt = (port: number, destinations?: string[]) =>
      outcomeOf(firewall.ruleset, sentTo(port, destinations));
    const { port } = listenerOf(address, services.named ? 'named' : 'api');
    this.#client = outcomeOf(firewall.ruleset, sentTo(services.port), { ...sentTo(services.port, [ip]), port });
    this.#member = (['api', 'cluster', 'peers'] as const).map((name) =>
      outcomeAt(listenerOf(address, name).port, [ip]),
    );
    this.shutOutServers = AddressSet.union(
      this.#member.map(({ accepted }) => AddressSet.of(servers).without(accepted)),
    );

    const networks = services.listener?.loopback ? [] : (access?.balancers ?? []);
    const exempt = AddressSet.of([...servers, ip, '127.0.0.0/8']);
    this.#clients = AddressSet.of(networks).without(exempt);
    const { accepted } = this.#client;
    // The usual networks, and those of operators, may be wider than the clients. Any other was listed for a reason.
    const isListed = (network: string) => ![...PRIVATE_NETWORKS, ...(access?.operators ?? [])].includes(network);
    const listed = networks.filter(isListed).map((network) => AddressSet.of([network]).without(exempt));
    // A rule for the clients' port does not match once that port is redirected.
    const intended = outcomeAt(services.port).refused.complement.and(outcomeAt(UNUSED_PORT).refused).and(this.#clients);
    const wanted = intended.isEmpty ? [this.#clients, ...listed] : listed;
    this.shutOutClients = AddressSet.union([
      intended.without(accepted),
      ...wanted.filter((sources) => sources.and(accepted).isEmpty),
    ]);
  }

  /** Whether it is certain to refuse this address on the clients' port. */
  refuses(ip: string): boolean {
    return AddressSet.of([ip]).and(this.#client.accepted).isEmpty;
  }

  /** Whether it may refuse this address on the clients' port, and treats some client better. */
  prefersClientsTo(ip: string): boolean {
    const { accepted, refused } = this.#client;
    if (this.refuses(ip)) return true;
    return !AddressSet.of([ip]).and(refused).isEmpty && !this.#clients.and(accepted).without(refused).isEmpty;
  }

  /** Whether the rules leave no doubt that some client is admitted, or no client has to be. */
  get admitsClients(): boolean {
    return this.#clients.isEmpty || !this.#clients.without(this.#client.refused).isEmpty;
  }

  /** `ufw`, `firewalld`, or undefined for plain rules. */
  get manager(): string | undefined {
    const chains = this.#refusals.flatMap(([outcome, sources]) => this.#chainsRefusing(outcome, sources));
    if (chains.some((chain) => chain.chains.has('ufw-user-input'))) return 'ufw';
    return chains.some(({ name }) => name.includes(' firewalld ')) ? 'firewalld' : undefined;
  }

  /** The first rules and policies that refuse those who are shut out. */
  get rules(): string[] {
    const texts = this.#refusals.flatMap(([{ refusals }, sources]) =>
      [...refusals].flatMap(([rule, refused]) => (refused.and(sources).isEmpty ? [] : visible(rule))),
    );
    return [...new Set(texts)].slice(0, MOST_RULES);
  }

  /** The commands that admit them to the ports of nodes. A chain that sees the clients' port itself gets none. */
  get commands(): string[] {
    const commands = this.#refusals.flatMap(([outcome, sources]) =>
      this.#chainsRefusing(outcome, sources)
        .filter((chain) => outcome !== this.#client || !isBeforeRedirect(chain))
        .flatMap((chain) => chain.allow(sources.networks, '')),
    );
    return [...new Set(commands)].map((command) => visible(command));
  }

  get #refusals(): (readonly [Outcome, AddressSet])[] {
    return [
      [this.#client, this.shutOutClients],
      ...this.#member.map((outcome) => [outcome, this.shutOutServers] as const),
    ];
  }

  #chainsRefusing({ admissions }: Outcome, sources: AddressSet) {
    return [...admissions].flatMap(([chain, byRule]) => (sources.without(sourcesIn(byRule)).isEmpty ? [] : chain));
  }
}
