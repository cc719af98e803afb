import { type Desired, quorumOf } from '../../../../src/cluster/model/index.js';
import { judgePair } from '../../../../src/cluster/versions.js';
import type { EngineCapabilities } from '../../../../src/engine/index.js';
import type { Step } from '../../../../src/schema/steps/convergence.js';
import { pairOf } from './pair.js';
import type { World } from './world.js';

/** One autopilot update and one reconcile interval, as configured. */
const CONFIRMATION = 400;

/** The true state at the time of a poll. Decisions are judged by it, not by what happens afterwards. */
export interface Truth {
  readonly at: number;
  readonly voters: readonly string[];
  readonly live: readonly string[];
  readonly leader: string | null;
  readonly leaderSince: number;
  readonly hadThree: boolean;
  readonly bootstrapping: boolean;
  /** Members that are to stay or become voters. */
  readonly wanted: readonly string[];
}

/** Records the true state. */
export function truth(world: World, desired: Desired): Truth {
  const { rollback, established } = world.opState;
  const asked = desired.nodes.map(({ id }) => id);
  const members = [...(world.raft?.servers.keys() ?? [])];
  const kept = (established ?? []).filter((id) => members.includes(id) && world.node(id).machine === 'running');
  const back = rollback !== null && asked.some((id) => rollback.nodes.includes(id)) && isWholeAttempt(world, asked);
  const votes = (id: string) => !world.follows(id) && world.nodes.get(id)?.superseded !== true;
  const [keptVoters, askedVoters] = [kept.filter(votes), asked.filter(votes)];
  return {
    at: world.now,
    voters: world.voters(),
    live: world.liveVoters(),
    leader: world.raft?.leader ?? null,
    leaderSince: world.raft?.leaderSince ?? 0,
    hadThree: world.peakVoters >= 3,
    bootstrapping: !world.secured || (established === null && members.every((id) => asked.includes(id))),
    wanted:
      back && keptVoters.length >= (Math.max(world.peakVoters, askedVoters.length) >= 3 ? 3 : 1)
        ? keptVoters
        : askedVoters,
  };
}

/** A roll-back applies only to the machines of one rollout: a newer machine belongs to the next one. */
function isWholeAttempt(world: World, asked: readonly string[]): boolean {
  const { rollback, established } = world.opState;
  return asked.every((id) => rollback?.nodes.includes(id) === true || established?.includes(id) === true);
}

/** Judges a step that is about to run by all laws about steps. */
export function judgeStep(
  world: World,
  observed: Truth,
  step: Step,
  desired: Desired,
  capabilities: EngineCapabilities,
): void {
  switch (step.type) {
    case 'remove':
    case 'demote':
      judgeLossOfVote(world, observed, step);
      return;
    case 'migrate-seal':
      judgeMigration(world, observed, step.node, step.to);
      judgeRestart(world, observed, step.node);
      return;
    case 'open':
    case 'restart':
      judgeRestart(world, observed, step.node);
      return;
    case 'wake':
      judgeWake(world, step.node);
      return;
    case 'reset':
      judgeWipe(world, observed, step.node);
      return;
    case 'join':
      judgeJoin(world, observed, step, desired, capabilities);
      return;
    case 'prove':
    case 'follow':
    case 'admit':
      judgeTrust(world, observed, step, desired);
      return;
    case 'promote':
      judgeHook(world, step.node, desired);
      if (!world.node(step.node).proven) world.violated('5', `${step.node} is promoted before it is trusted`);
      return;
    case 'release':
      judgeHook(world, 'everybody', desired);
      judgeRelease(world, observed);
      return;
    case 'step-down':
      judgeMove(world, observed, step.node, capabilities);
      if (wouldStrand(world, observed, step.node))
        world.violated('6', `${step.node} steps down and its vote is needed`);
      return;
    case 'roll-back':
      if (hasLed(world, desired) && pairOf(world, desired) !== null) {
        world.violated('7', `rolls back after ${desired.engine.version} has led`);
      }
      return;
    case 'restore':
      judgeRestore(world, observed, desired);
      return;
    default:
      return;
  }
}

/** Whether the desired version has led. An older one to which an operator returns counts only if it leads now. */
function hasLed(world: World, { engine }: Desired): boolean {
  const { raft, opState } = world;
  if (opState.returnTo?.version !== engine.version) return raft?.versions.includes(engine.version) === true;
  return raft?.leader != null && world.node(raft.leader).version === engine.version;
}

/** A restore may lose data only for the version for which an operator accepted that, and only if all members run it. */
function judgeRestore(world: World, observed: Truth, { engine }: Desired): void {
  if (world.opState.returnTo?.version !== engine.version) world.violated('7', 'restores, and nobody accepted the loss');
  const members = [...(world.raft?.servers.keys() ?? [])];
  const other = members.filter((id) => world.node(id).version !== engine.version);
  if (other.length > 0) world.violated('7', `restores while ${other.join()} of another version are members`);
  const missing = observed.wanted.filter((id) => !observed.live.includes(id));
  if (missing.length > 0) world.violated('3', `restores while ${missing.join()} is no live voter`);
}

function judgeLossOfVote(world: World, observed: Truth, step: Extract<Step, { type: 'remove' | 'demote' }>): void {
  const { node } = step;
  const { hadThree, voters, live, wanted, leader } = observed;
  const target = world.nodes.get(node);
  const cut = target !== undefined && target.machine === 'running' && observed.at < target.cutUntil;
  if (step.type === 'remove' && cut && !world.opState.declaredLost.includes(node)) {
    world.violated('9', `${node} cannot be reached, is not known to be down, and is removed`);
  }
  if (
    step.type === 'remove' &&
    observed.at - world.lastRemoval.at < CONFIRMATION &&
    !world.raft?.servers.has(world.lastRemoval.id)
  ) {
    world.violated('2', `${node} is removed before the removal before it was read back twice`);
  }
  if (!voters.includes(node)) return;
  const left = live.filter((id) => id !== node).length;
  const quorum = quorumOf(voters.length - 1);
  // Neither a machine that is down nor a new voter that failed verification adds to the availability.
  if (step.type === 'remove' && (isDown(world, node) || step.finding !== undefined)) {
    if (left < quorum) world.violated('1', `remove ${node} leaves ${left} live voters, and no quorum`);
    if (step.finding !== undefined && world.opState.established?.includes(node))
      world.violated('3', `removes ${node}, which is established`);
    if (step.finding === undefined && wanted.includes(node)) world.violated('3', `remove ${node}, which is wanted`);
    if (leader === node) world.violated('3', `removes ${node}, which leads`);
    return;
  }
  if (left < Math.max(hadThree ? 3 : 1, quorum)) world.violated('1', `${step.type} ${node} leaves ${left} live voters`);
  const missing = wanted.filter((id) => !live.includes(id));
  if (missing.length > 0) world.violated('3', `${step.type} ${node} while ${missing.join()} is no live voter`);
  if (wanted.includes(node)) world.violated('3', `${step.type} ${node}, which is wanted`);
  const dead = voters.filter((id) => !live.includes(id) && id !== node);
  if (live.includes(node) && dead.length > 0)
    world.violated('3', `${step.type} ${node} before the dead ${dead.join()}`);
  if (step.type === 'remove' && leader === node && !wouldStrand(world, observed, node))
    world.violated('3', `removes ${node}, which leads`);
}

/** Whether OpenBao would take over from this Vault leader, and have no quorum once Vault panics on its log. */
function wouldStrand(world: World, { voters }: Truth, leader: string): boolean {
  const others = voters.filter((id) => id !== leader);
  const isMigration = world.node(leader).engine === 'vault' && others.some((id) => world.node(id).engine === 'openbao');
  return isMigration && others.length < quorumOf(voters.length);
}

function isDown(world: World, id: string): boolean {
  return world.nodes.get(id)?.machine !== 'running' || world.opState.declaredLost.includes(id);
}

/** Leadership first moves to a node with the new seal. Only then may the former leader restart with it. */
function judgeMigration(world: World, observed: Truth, node: string, to: string): void {
  if (observed.leader === node && world.seal !== to && observed.voters.length > 1)
    world.violated('6', `${node} leads and is started with ${to} before another node has sealed anew`);
}

function judgeRestart(world: World, observed: Truth, node: string): void {
  const target = world.node(node);
  if (target.data !== null && target.shares === 0) world.violated('2', `${node} is restarted before its first log`);
  if (observed.bootstrapping || !observed.live.includes(node) || observed.voters.length === 1) return;
  const unused = observed.voters.every((id) => !world.node(id).admitted);
  if (unused && observed.voters.length === 2) return;
  const others = observed.voters.filter((id) => id !== node);
  const away = others.filter((id) => !observed.live.includes(id) && world.nodes.get(id)?.machine === 'running');
  const steady = others.filter((id) => observed.live.includes(id)).length;
  if (steady < quorumOf(observed.voters.length))
    world.violated('1', `${node} restarts with ${steady} live voters beside it`);
  if (away.length > 0) world.violated('2', `${node} restarts while ${away.join()} is away`);
}

/** A voter is wiped only if it has no usable data, and the others are a quorum without it. */
function judgeWipe(world: World, observed: Truth, id: string): void {
  if (!observed.voters.includes(id)) return;
  const { data, damaged } = world.node(id);
  if (data !== null && !damaged) world.violated('2', `${id} is wiped and is a voter`);
  const others = observed.live.filter((voter) => voter !== id).length;
  if (others < quorumOf(observed.voters.length))
    world.violated('1', `${id} is wiped with ${others} live voters beside it`);
}

function judgeWake(world: World, node: string): void {
  const { hangs, deaf, stallsUntil } = world.node(node);
  if (!hangs && !deaf && stallsUntil === 0) world.violated('2', `${node} is woken and does not hang`);
}

type Join = Extract<Step, { type: 'join' }>;

function judgeJoin(
  world: World,
  observed: Truth,
  step: Join,
  desired: Desired,
  capabilities: EngineCapabilities,
): void {
  const pair = world.opState.returnTo?.version === desired.engine.version ? null : pairOf(world, desired);
  if (pair !== null && judgePair(...pair).verdict === 'refused') {
    world.violated('10', `${step.node} joins although the pair is refused`);
  }
  if (pair !== null && judgePair(...pair).verdict === 'unknown' && !world.tried.has(desired.engine.version)) {
    world.violated('10', `${step.node} joins and nobody tried ${desired.engine.version} on a copy`);
  }
  const dead = observed.voters.filter(
    (id) => isDown(world, id) && !observed.wanted.includes(id) && world.now >= world.node(id).cutUntil,
  );
  // A node that never votes does not change the quorum.
  if (dead.length > 0 && !world.follows(step.node) && observed.live.length >= quorumOf(observed.voters.length))
    world.violated('3', `${step.node} joins while the dead ${dead.join()} has a vote`);
  if (capabilities.nonVoters) {
    if (!step.nonVoter) world.violated('4', `${step.node} joins as a voter`);
    return;
  }
  const replaced = observed.live.some((id) => !observed.wanted.includes(id));
  if (observed.bootstrapping || !replaced) return;
  const hold = world.raft?.settings.serverStabilizationTime ?? 0;
  const age = (observed.at - observed.leaderSince) / 1_000;
  if (hold < 2 || hold > age) world.violated('4', `${step.node} joins unbraked: hold ${hold} s, leader's age ${age} s`);
}

function judgeTrust(
  world: World,
  observed: Truth,
  step: Extract<Step, { type: 'prove' | 'admit' | 'follow' }>,
  desired: Desired,
): void {
  const node = world.node(step.node);
  const established = world.opState.established?.includes(step.node) === true;
  const lag = (world.raft?.commit ?? 0) - (node.data?.index ?? 0);
  if (step.type === 'admit' && world.follows(step.node)) world.violated('14', `the follower ${step.node} gets traffic`);
  if (established) return;
  if (lag > 200) world.violated('5', `${step.type} ${step.node}, ${lag} entries behind`);
  if (
    node.version !== desired.engine.version &&
    observed.wanted.includes(step.node) &&
    world.opState.rollback === null
  ) {
    world.violated('5', `${step.type} ${step.node}, which runs ${node.version}`);
  }
  if (step.type !== 'prove' && !node.proven) world.violated('5', `${step.node} is admitted before a write through it`);
}

/** The hook has to pass before we give any new node of a rollout its vote. */
function judgeHook(world: World, whom: string, desired: Desired): void {
  const { rollback, established, hookDoneFor } = world.opState;
  if (!desired.hook || rollback !== null || established === null) return;
  const asked = desired.nodes.map(({ id }) => id);
  const replaced = world.voters().some((id) => !asked.includes(id) && world.serves(id));
  const fresh = asked.some((id) => !established.includes(id) && world.raft?.servers.get(id)?.voter === false);
  const open = hookDoneFor?.endsWith(asked.join(',')) !== true;
  if (replaced && fresh && open) world.violated('7', `${whom} may vote and the hook has not said yes`);
}

function judgeRelease(world: World, observed: Truth): void {
  const held = [...(world.raft?.servers ?? [])].filter(([, { voter }]) => !voter).map(([id]) => id);
  const established = world.opState.established ?? [];
  const early = held.filter((id) => world.serves(id) && !world.node(id).proven && !established.includes(id));
  if (!observed.bootstrapping && early.length > 0)
    world.violated('5', `${early.join()} is released before it is trusted`);
}

/** Whether leadership moves for a seal migration: then all members run the same version, and any of them may lead. */
function isMigration(world: World, leader: string): boolean {
  const versions = [...(world.raft?.servers.keys() ?? [])].map((id) => world.node(id).version);
  return world.seal !== world.wantedSeal && versions.every((version) => version === world.node(leader).version);
}

function judgeMove(world: World, observed: Truth, node: string, capabilities: EngineCapabilities): void {
  const old = observed.voters.filter((id) => !observed.wanted.includes(id));
  const migrates = isMigration(world, node);
  if (old.length > 1 && !migrates) world.violated('6', `${node} steps down while ${old.join()} are old voters`);
  const asked = world.raft?.servers.get(node)?.demoteAsked === true;
  if (capabilities.nonVoters && !asked && !migrates && !observed.wanted.includes(node))
    world.violated('6', `${node} steps down before its demotion is recorded`);
  if (observed.at - observed.leaderSince < 10_000)
    world.violated('6', `${node} steps down ${observed.at - observed.leaderSince} ms after it won`);
  const spare = observed.live.filter((id) => id !== node).length;
  if (spare < Math.min(observed.wanted.length, quorumOf(observed.voters.length)))
    world.violated('1', `${node} steps down with ${spare} live voters beside it`);
}
