// A server's packet filter in a form that nftables and iptables share, and what it does with a new TCP connection from
// each IPv4 address. A condition that is not understood counts as both true and false.
import { AddressSet } from '../../../schema/index.js';

const { ALL, NONE } = AddressSet;

/** The first packet of a connection, as one chain sees it. */
export interface Packet {
  readonly port: number;
  /** The port that the client has connected to. */
  readonly originalPort: number;
  /** It goes to one of these addresses of the server. */
  readonly destinations: readonly string[];
}

/** The sources for which a condition is certain to hold, and those for which it may hold. */
export interface Match {
  readonly certain: AddressSet;
  readonly possible: AddressSet;
  /** Whether the difference may depend on the port. @default false */
  readonly isOpaque?: boolean;
}

export type Condition = (packet: Packet) => Match;

export type Verdict =
  | { readonly type: 'accept' | 'refuse' | 'return' | 'unknown' }
  | { readonly type: 'jump' | 'goto'; readonly chain: string }
  | { readonly type: 'redirect'; readonly port: number | null };

export interface Rule {
  /** As its tool prints it. */
  readonly text: string;
  readonly conditions: readonly Condition[];
  readonly verdict: Verdict;
}

export interface Chain {
  /** With that of its table, as its tool prints them. */
  readonly name: string;
  readonly rules: readonly Rule[];
}

/** A chain at which packets enter a table. */
export interface BaseChain extends Chain {
  /** `ingress` stands for every hook before `prerouting`. */
  readonly hook: 'ingress' | 'prerouting' | 'input';
  readonly priority: number;
  readonly isNat: boolean;
  readonly policy: 'accept' | 'drop';
  /** All chains of its table. */
  readonly chains: ReadonlyMap<string, Chain>;
  /**
   * The commands that make it accept the ports of nodes from these networks.
   *
   * @param rule the text of the one that admits them to the clients' port
   */
  allow(networks: readonly string[], rule: string): readonly string[];
}

/** For a condition on the source or the time, such as a block list or a rate limit. */
export const VARYING: Match = { certain: NONE, possible: ALL };
export const UNKNOWN: Match = { ...VARYING, isOpaque: true };
export const exactly = (sources: AddressSet): Match => ({ certain: sources, possible: sources });
export const allIf = (holds: boolean): Match => exactly(holds ? ALL : NONE);

export function negated({ certain, possible, ...rest }: Match): Match {
  return { ...rest, certain: possible.complement, possible: certain.complement };
}

export function anyOf(matches: readonly Match[]): Match {
  return {
    certain: AddressSet.union(matches.map(({ certain }) => certain)),
    possible: AddressSet.union(matches.map(({ possible }) => possible)),
    isOpaque: matches.some(({ isOpaque }) => isOpaque),
  };
}

export const allOf = (matches: readonly Match[]): Match => negated(anyOf(matches.map(negated)));

/** Which address of the server a client uses is not known. */
export function goesTo({ destinations }: Packet, addresses: AddressSet): Match {
  const all = AddressSet.of(destinations);
  if (all.and(addresses).isEmpty) return allIf(false);
  return all.without(addresses).isEmpty ? allIf(true) : UNKNOWN;
}

/** Sources by the rule that concerns them. */
type ByRule = Map<string, AddressSet>;

/** What happens to the connections of all sources. Those in both `accepted` and `refused` depend on `doubts`. */
export interface Outcome {
  readonly accepted: AddressSet;
  readonly refused: AddressSet;
  /** The rules and policies that may refuse them. */
  readonly refusals: ByRule;
  /** The rules that are not understood, with the sources that reach them. */
  readonly doubts: ByRule;
  /** Those of them that may treat each port differently. */
  readonly opaque: Set<string>;
  /** The rules and the policy with which each base chain may accept them, whatever the other chains do. */
  readonly admissions: ReadonlyMap<BaseChain, ByRule>;
}

/** The priority at which a node redirects the clients' port: see templates/machine/services/filter.hbs. */
const REDIRECT_PRIORITY = -102;

/** Whether the chain sees the port that the client has connected to. */
export function isBeforeRedirect({ hook, priority }: BaseChain): boolean {
  return hook === 'ingress' || (hook === 'prerouting' && priority < REDIRECT_PRIORITY);
}

/** @param redirected what a node makes of the packet. @default it is not redirected */
export function outcomeOf(ruleset: readonly BaseChain[], sent: Packet, redirected?: Packet): Outcome {
  const [refusals, doubts]: [ByRule, ByRule] = [new Map(), new Map()];
  const opaque = new Set<string>();
  const admissions = new Map<BaseChain, ByRule>();
  for (const chain of ruleset) {
    const packet = isBeforeRedirect(chain) ? sent : (redirected ?? sent);
    // The first translation of a connection is its only one.
    if (chain.isNat && packet !== sent) continue;
    admissions.set(chain, admissionsOf(chain, packet, { refusals, doubts, opaque }));
  }
  const accepted = [...admissions.values()].map(sourcesIn).reduce((a, b) => a.and(b), ALL);
  return { accepted, refused: sourcesIn(refusals), refusals, doubts, opaque, admissions };
}

export const sourcesIn = (byRule: ByRule): AddressSet => AddressSet.union([...byRule.values()]);

function note(byRule: ByRule, text: string, sources: AddressSet): void {
  if (!sources.isEmpty) byRule.set(text, sources.or(byRule.get(text) ?? NONE));
}

function admissionsOf(
  base: BaseChain,
  packet: Packet,
  { refusals, doubts, opaque }: Pick<Outcome, 'refusals' | 'doubts' | 'opaque'>,
) {
  const admissions: ByRule = new Map();
  /** Returns the sources that leave the chain without a verdict. The kernel allows no loops. */
  const traverse = (chain: Chain | undefined, sources: AddressSet): AddressSet => {
    let [rest, returned] = [sources, NONE];
    for (const { text, conditions, verdict } of chain?.rules ?? []) {
      const { certain, possible, isOpaque } = allOf(conditions.map((condition) => condition(packet)));
      const hit = possible.isEmpty ? NONE : rest.and(possible);
      if (hit.isEmpty) continue;
      const isOpen = verdict.type === 'unknown' || verdict.type === 'redirect';
      note(doubts, text, isOpen ? hit : hit.without(certain));
      if (isOpen || isOpaque) opaque.add(text);
      if (isOpen || verdict.type === 'accept') note(admissions, text, hit);
      if (isOpen || verdict.type === 'refuse') note(refusals, text, hit);
      if (!isOpen) rest = rest.without(certain);
      if (verdict.type === 'return') returned = returned.or(hit);
      if (verdict.type === 'jump') rest = rest.or(traverse(base.chains.get(verdict.chain), hit));
      if (verdict.type === 'goto') returned = returned.or(traverse(base.chains.get(verdict.chain), hit));
    }
    return rest.or(returned);
  };
  const undecided = traverse(base, ALL);
  note(base.policy === 'drop' ? refusals : admissions, `${base.name}: policy ${base.policy}`, undecided);
  return admissions;
}

/** A ruleset that cannot be read, and so may do anything. */
export function unreadable(reason: string): BaseChain {
  const rules: Rule[] = [{ text: reason, conditions: [], verdict: { type: 'unknown' } }];
  const chain = { name: reason, rules, chains: new Map(), allow: () => [] };
  return { ...chain, hook: 'ingress', priority: 0, isNat: false, policy: 'accept' };
}
