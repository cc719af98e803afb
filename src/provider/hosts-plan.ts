import { type ClusterSpec, type PlannedMember, type PriorMember, quorumOf } from '../cluster/index.js';
import type { MembershipStep } from '../schema/index.js';

type Hosts = NonNullable<ClusterSpec['hosts']>;

/** What Terraform knows of a cluster on hosts when it plans. */
export interface HostsChange {
  /** The hosts that the stack names, and the members of the prior state. */
  readonly hosts: Hosts;
  readonly members: ClusterSpec['members'];
  readonly before: readonly PriorMember[];
  readonly wanted: readonly PlannedMember[];
}

/**
 * The steps of a deploy that replaces the nodes one at a time, because a host has one address only; null when
 * every new node can run beside the old one. Like every membership plan it names nodes by slot.
 */
export function planRolling({ hosts, members, before, wanted }: HostsChange): readonly MembershipStep[] | null {
  const replaced = before.filter(({ slot }) => wanted.some((one) => one.slot === slot && one.replaced));
  const waits = (slot: string) => hosts[slot]?.node_addresses.join() === members[slot]?.address;
  if (!replaced.some(({ slot }) => waits(slot))) return null;
  const isLive = ({ machine }: PriorMember) => machine === 'running';
  const all = before.length;
  let live = before.filter(isLive).length;
  const after = (step: string, reason: string, voters: number, alive: number, shared = 0): MembershipStep => {
    const spare = alive - quorumOf(voters);
    return { step, reason, voters, quorum: quorumOf(voters), tolerance: spare > 0 ? spare - shared : spare };
  };
  const inOrder = replaced.toSorted((one, other) => Number(isLive(one)) - Number(isLive(other)));
  return inOrder.flatMap((old) => {
    const [{ slot, host }, others] = [old, live - Number(isLive(old))];
    live = others + 1;
    if (waits(slot)) {
      const reason = `${host} has one address, which new ${slot} needs; the leader is replaced last`;
      return [
        after(`remove old ${slot}`, reason, all - 1, others),
        after(`join new ${slot}`, `it starts once old ${slot} is wiped, and votes once it is verified`, all, live),
      ];
    }
    const shared = Number(isLive(old) && hosts[slot]?.address === host);
    return [
      after(`join new ${slot}`, 'it votes once it is verified', all + 1, live + Number(isLive(old)), shared),
      after(`remove old ${slot}`, `old ${slot} is not in the stack`, all, live),
    ];
  });
}

/** What the plan says of its weakest moment, as summary and detail; null when a host may fail at every step. */
export function hostsWarning(steps: readonly MembershipStep[], rolling: boolean): [string, string] | null {
  if (rolling) {
    return [
      'the nodes are replaced one at a time, because a host has one address only',
      `Each old node is wiped before its replacement starts${steps.some(({ tolerance }) => tolerance < 1) ? ', and the cluster cannot survive another failure meanwhile' : ''}. Nothing rolls back by itself, and no hook runs. A second address in \`nodeAddresses\` enables blue/green upgrades.`,
    ];
  }
  const weak = steps.find(({ voters, quorum, tolerance }) => voters > quorum && voters > 3 && tolerance === 0);
  if (weak === undefined) return null;
  return [
    'for some seconds, no server may fail',
    `While its old and its new node both vote, one server has two of ${weak.voters} votes. With five servers, one may fail at any moment.`,
  ];
}
