import { readFileSync } from 'node:fs';
import { listenerOf } from '../../protocol/index.js';
import { areQuorum, type Fitness, MemberAgents } from '../guard/members.js';
import { isEnrolled, type Node, slownessAt } from '../node.js';
import { noteFault } from './faults.js';
import { deployedVoters } from './succession.js';

/** A leader asks at every poll. */
const STANDBY_MS = 10_000;
const ANSWER_MS = 3_000;
/** The PKI engine backdates certificates by this much. With more skew, a leader issues some that are not valid yet. */
const SKEW_MS = 30_000;

/** Watches for the faults that only other members can see: a wrong clock, and a leader that they cannot reach. */
export class PeerWatch {
  #members: MemberAgents | undefined;
  #askedAt = Number.NEGATIVE_INFINITY;

  constructor(private readonly node: Node) {}

  /** @param leads whether this node is the leader, as far as is known */
  async poll(leads: boolean): Promise<void> {
    const { node } = this;
    if (!leads) noteFault(node, 'unreached', null);
    if (node.faults.has('disk') || node.holdsClients || !isEnrolled(node)) return;
    if (!leads && !node.faults.has('clock') && performance.now() - this.#askedAt < STANDBY_MS) return;
    this.#askedAt = performance.now();
    const [own, voters] = [node.identity.address, deployedVoters(node)];
    const heard = await this.#ask(voters, leads);
    noteFault(node, 'clock', skewAgainst(heard, voters, Date.now()));
    if (!leads) return;
    const isCutOff = isUnreached(own, heard, voters) && isUnreached(own, await this.#ask(voters, true), voters);
    const { host, port } = listenerOf(own, 'cluster');
    noteFault(node, 'unreached', isCutOff ? `its standbys cannot connect to ${host}:${port}` : null);
  }

  #ask(voters: readonly string[], withPaths: boolean): Promise<Fitness[]> {
    const { node } = this;
    const ca = readFileSync(node.home.tls.serverCa, 'utf8');
    if (this.#members?.ca !== ca) this.#members = new MemberAgents(ca);
    const others = voters.filter((address) => address !== node.identity.address);
    return this.#members.ask(others, ANSWER_MS * slownessAt(node), withPaths ? 'paths' : 'none');
  }
}

/** How this clock differs from those of a quorum; null if it does not. @param now milliseconds since the epoch */
export function skewAgainst(heard: readonly Fitness[], voters: readonly string[], now: number): string | null {
  const earlier = heard.filter(({ time }) => now - time > SKEW_MS);
  const later = heard.filter(({ time }) => time - now > SKEW_MS);
  const others = [earlier, later].find((some) => areQuorum(addressesOf(some), voters));
  if (others === undefined) return null;
  const seconds = Math.round(Math.min(...others.map(({ time }) => Math.abs(now - time))) / 1_000);
  return `its clock is ${seconds} s ${others === earlier ? 'ahead of' : 'behind'} those of the other nodes`;
}

/** Whether a quorum of standbys cannot connect to this leader, but could to each other. */
export function isUnreached(leader: string, heard: readonly Fitness[], voters: readonly string[]): boolean {
  const cutOff = heard.filter((one) => one.leader === leader && one.reaches?.includes(leader) === false);
  const connected = cutOff.filter(({ address }) =>
    cutOff.every((other) => other.address === address || other.reaches?.includes(address)),
  );
  return areQuorum(addressesOf(connected), voters);
}

function addressesOf(heard: readonly Fitness[]): string[] {
  return heard.map(({ address }) => address);
}
