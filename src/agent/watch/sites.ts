import { readFileSync } from 'node:fs';
import * as z from 'zod';
import { httpText } from '../../lib/http.js';
import { type Followed, followed, hasSecondary, listenerOf, nodeAt } from '../../protocol/index.js';
import { DurableDocument } from '../durable-document.js';
import { followAdmission } from '../entry/virtual-ip.js';
import { briefly, isEnrolled, keepPolling, type Node, ownLeader } from '../node.js';
import { OtherMembers } from './members.js';

const POLL_MS = 1_000;
/** A node starts without the answer of a site that is silent for so long: no site may depend on the other. */
const ANSWER_MS = 2_000;

const answer = z.object({ takeovers: z.number() });

/** Whether this node holds data of a cluster that has non-voters, and may run with it. */
function isConcerned(node: Node): boolean {
  const { configuration, used, left, recovery } = node.memory.get();
  return (
    used &&
    !left &&
    recovery !== 'halted' &&
    isEnrolled(node) &&
    hasSecondary(configuration?.peers.map(({ id }) => id) ?? [])
  );
}

/**
 * What `/takeovers?above=N` tells another member: this node's number if it is higher, else 0. A node that is left over
 * from a lost cluster must not stop a restored one, so only a node with a leader tells it, or one that is becoming one.
 */
export async function takeoversToTell(node: Node, above: number): Promise<z.infer<typeof answer>> {
  const { takeovers, recovery } = node.memory.get();
  if (takeovers <= above) return { takeovers: 0 };
  if (recovery === 'apart') return { takeovers };
  const own = await ownLeader(node);
  const isLed = own !== null && (own.is_self || (await leadsAt(node, own.leader_cluster_address)));
  return { takeovers: isLed ? takeovers : 0 };
}

async function leadsAt(node: Node, url: string): Promise<boolean> {
  if (url === '') return false;
  const client = node.engine.at(nodeAt(url));
  const said = await client.leader(briefly(node)).catch(() => null);
  await client.close();
  return said?.is_self === true;
}

/**
 * Keeps the engine stopped permanently if a non-voter has taken the cluster over since this node joined. The former voters
 * are a quorum among themselves: they would serve old data, and revoke leases that the cluster has renewed.
 */
export async function haltIfSuperseded(node: Node): Promise<void> {
  if (!isConcerned(node)) return;
  const peers = node.memory.get().configuration?.peers.filter(({ id }) => id !== node.identity.machine_id) ?? [];
  const ca = readFileSync(node.home.tls.serverCa);
  await Promise.all(
    peers.map(async ({ id, address }) => {
      const reported = await takeoversAt(address, ca, node.memory.get().takeovers).catch(() => 0);
      // The node may have been wiped, or have joined again, while it waited for the answer.
      const isSuperseded = () => isConcerned(node) && reported > node.memory.get().takeovers;
      if (!isSuperseded()) return;
      await node.changes.run(async () => {
        if (!isSuperseded()) return;
        node.log.warn({ by: id }, 'the cluster was taken over: the engine stays stopped until its data is wiped');
        node.memory.update({ admitted: false, recovery: 'halted' });
        await node.supervisor.stop();
        await followAdmission(node);
      });
    }),
  );
}

async function takeoversAt(address: string, ca: Buffer, above: number): Promise<number> {
  const asked = { protocol: 'https:', ...listenerOf(address, 'probe'), path: `/takeovers?above=${above}`, ca };
  const { text } = await httpText({ ...asked, signal: AbortSignal.timeout(ANSWER_MS) });
  return answer.parse(JSON.parse(text)).takeovers;
}

/** Notes how far the leader's log goes. After a failover, that tells how much of it never arrived. */
class LeaderNotes {
  readonly #members: OtherMembers;
  readonly #kept: DurableDocument<Followed>;
  #isKept = true;

  constructor(private readonly node: Node) {
    this.#members = new OtherMembers(node);
    this.#kept = new DurableDocument(`${node.home.state}.followed`, followed);
    node.followed = this.#kept.read();
  }

  async poll(): Promise<void> {
    const { node } = this;
    if (!isConcerned(node) || !node.memory.get().follows) return;
    const asked = new Date().toISOString();
    const leading = await this.#members.leading((await ownLeader(node))?.leader_cluster_address ?? '');
    const index = leading?.leader.raft_committed_index;
    const applied = (await ownLeader(node))?.raft_applied_index ?? 0;
    const before = node.followed;
    if (index === undefined) {
      // Written when the leader falls silent, and not every second: the note is needed only then.
      if (before && !this.#isKept) this.#kept.write(before);
      this.#isKept = true;
      return;
    }
    const earlier = before && applied >= before.leader_index ? before.heard_at : (before?.complete_at ?? null);
    node.followed = { leader_index: index, heard_at: asked, complete_at: applied >= index ? asked : earlier };
    this.#isKept = false;
  }
}

/** Looks at the other members every second, for as long as the agent runs. Does nothing in a cluster without non-voters. */
export function keepWatchingSites(node: Node): void {
  const notes = new LeaderNotes(node);
  for (const work of [() => notes.poll(), () => haltIfSuperseded(node)]) {
    keepPolling(node, POLL_MS, 'the other site could not be watched', work);
  }
}
