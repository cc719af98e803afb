import { aloneAfterTakeover, type Desired } from '../../../../src/cluster/model/index.js';
import { planContextOf } from '../../../../src/cluster/plan/index.js';
import { capabilitiesNow } from '../../../../src/cluster/spec/desired.js';
import { lostSite } from '../../../../src/operations/failover/lost-site.js';
import { QuorateError } from '../../../../src/schema/index.js';
import { observe } from './observe.js';
import { stopProcess } from './process.js';
import { pass } from './time.js';
import type { World } from './world.js';

/**
 * The leading site loses its power, and `quorate failover --to-followers` runs until its last step, which is a
 * convergence. Half of the machines come back at once. Where the command refuses, all do.
 */
export function failOver(world: World, desired: Desired): void {
  const { raft } = world;
  if (raft === null) return;
  const lost = [...world.nodes.values()].filter(({ id, machine }) => !world.follows(id) && machine === 'running');
  for (const node of lost) {
    stopProcess(world, node);
    node.machine = 'stopped';
    world.fallen.add(node.id);
  }
  pass(world, 5_000);
  const site = siteOf(world, desired);
  for (const node of lost) if (site === null || world.random.chance(0.5)) node.machine = 'running';
  if (site === null) return;
  const { node: survivor, stale, ...rest } = site;
  world.note(`${survivor} takes over`);
  if (!world.follows(survivor)) world.violated('14', `${survivor} takes over and is no follower`);
  for (const node of world.nodes.values()) {
    if (node.id === survivor || node.data === null) continue;
    stopProcess(world, node);
    node.admitted = false;
    node.superseded = true;
  }
  raft.servers.clear();
  raft.resurrections.length = 0;
  raft.servers.set(survivor, { voter: true, sticky: false, promoteAsked: false, demoteAsked: false, votedAt: 0 });
  raft.commit = world.node(survivor).data?.index ?? 0;
  world.node(survivor).follows = false;
  world.secondLeads = !world.secondLeads;
  world.peakVoters = 1;
  const { opState, secondLeads } = world;
  const takeover = { ...rest, node: survivor, by: 'ann@desk', since: '', state: 'apart' } as const;
  // The command knows that the version of its non-voter will lead.
  const { version } = world.node(survivor);
  if (!raft.versions.includes(version)) raft.versions.push(version);
  world.opState = aloneAfterTakeover(
    { ...opState, secondLeads, takeover, stale: [...opState.stale, ...stale] },
    survivor,
  );
  pass(world, 6_000);
}

function siteOf(world: World, desired: Desired) {
  const observed = observe(world);
  try {
    return lostSite(planContextOf(desired, observed, capabilitiesNow(desired, observed), world.now), new Map(), []);
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    world.note(`failover refused: ${error.code}`);
    return null;
  }
}

/** The step of `quorate failover --back` between its two convergences. */
export function turnBack(world: World): void {
  const first = world.asked.filter((id) => world.follows(id));
  if (!world.secondLeads || !first.every((id) => world.serves(id) && world.raft?.servers.has(id))) return;
  world.note('the first place is to lead');
  world.secondLeads = false;
  world.opState = { ...world.opState, secondLeads: false };
}
