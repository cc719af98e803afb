import { STAGES } from '../../../src/cluster/plan/decide.js';
import type { Decision, Stage } from '../../../src/cluster/plan/decision.js';
import type { Step } from '../../../src/schema/steps/convergence.js';

/** A planner that was broken on purpose, and the law that has to notice. */
export interface Mutant {
  readonly law: string;
  readonly mistake: string;
  readonly stages: readonly Stage[];
}

export const MUTANTS: readonly Mutant[] = [
  { law: '1', mistake: 'removes nodes without counting voters', stages: before('promote', removeAnything) },
  { law: '2', mistake: 'restarts joiners before their first log', stages: before('openJoined', openAtOnce) },
  { law: '2', mistake: 'sweeps machines that are still voters', stages: before('complete', sweepVoters) },
  { law: '3', mistake: 'removes before every wanted node votes', stages: before('prepareOutsiders', removeDead) },
  { law: '3', mistake: 'lets a replacement join next to the dead voter', stages: without('removeDead') },
  { law: '4', mistake: 'does not hold joiners back', stages: without('holdJoiners') },
  { law: '5', mistake: 'admits nodes without a write through them', stages: without('buildTrust') },
  { law: '6', mistake: 'moves leadership first', stages: before('remove', stepDownFirst) },
  { law: '7', mistake: 'records no intent', stages: without('recordIntent') },
  { law: '7', mistake: 'lets new nodes vote before the hook', stages: without('runHook') },
  { law: '8', mistake: 'initializes any empty node', stages: before('initialize', initializeAnybody) },
  { law: '9', mistake: 'removes nodes that do not answer', stages: without('checkUnknown') },
  { law: '10', mistake: 'does not check versions', stages: without('checkChange', 'checkVersions') },
  { law: '10', mistake: 'joins an engine that led no copy of the data', stages: without('tryVersion') },
  { law: '11', mistake: 'writes settings that are in force already', stages: before('settle', settleEveryTime) },
  { law: '12', mistake: 'gives no reasons', stages: STAGES.map(mute) },
  { law: '13', mistake: 'writes a setting that the engine does not keep', stages: before('settle', settleMinQuorum) },
];

function without(...names: readonly string[]): readonly Stage[] {
  const kept = STAGES.filter((stage) => !names.includes(stage.name));
  if (kept.length !== STAGES.length - names.length) throw new Error(`no stages ${names.join()} to leave out`);
  return kept;
}

function before(name: string, added: Stage): readonly Stage[] {
  const index = STAGES.findIndex((stage) => stage.name === name);
  if (index === -1) throw new Error(`no stage ${name} to put another before`);
  return [...STAGES.slice(0, index), added, ...STAGES.slice(index)];
}

function one(step: Step): Decision {
  return { kind: 'steps', steps: [{ step, phase: 'retire', reason: 'a mistake', parallel: null }] };
}

function removeAnything({ retirees, leader }: Parameters<Stage>[0]): Decision | null {
  const node = retirees.find((id) => id !== leader);
  return node === undefined ? null : one({ type: 'remove', node });
}

function removeDead({ retirees, live }: Parameters<Stage>[0]): Decision | null {
  const node = retirees.find((id) => !live.has(id));
  return node === undefined ? null : one({ type: 'remove', node });
}

function openAtOnce({ observed, members }: Parameters<Stage>[0]): Decision | null {
  const closed = observed.nodes.find(
    ({ id, report }) => members.has(id) && report?.listener === 'closed' && report.process === 'running',
  );
  return closed === undefined ? null : one({ type: 'open', node: closed.id });
}

function sweepVoters({ retirees, leader }: Parameters<Stage>[0]): Decision | null {
  const node = retirees.find((id) => id !== leader);
  return node === undefined ? null : one({ type: 'sweep', node });
}

function stepDownFirst({ retirees, leader }: Parameters<Stage>[0]): Decision | null {
  return leader !== null && retirees.includes(leader) ? one({ type: 'step-down', node: leader }) : null;
}

function initializeAnybody({ observed }: Parameters<Stage>[0]): Decision | null {
  const empty = observed.nodes.findLast(({ report }) => report?.initialized === false);
  return observed.cluster === null && empty !== undefined ? one({ type: 'initialize', node: empty.id }) : null;
}

/** An operation sees each member for the first time only once, so that this happens once per operation. */
function settleEveryTime({ desired, opState, leader, now }: Parameters<Stage>[0]): Decision | null {
  const first = leader !== null && opState.nodes[leader]?.memberSince === now;
  return first ? one({ type: 'settle', settings: desired.autopilot }) : null;
}

/** The engine answers as if it had accepted the value, and keeps the one it had. */
function settleMinQuorum({ desired, observed }: Parameters<Stage>[0]): Decision | null {
  const set = observed.cluster?.membership?.autopilot.minQuorum ?? desired.autopilot.minQuorum;
  return set === desired.autopilot.minQuorum ? null : one({ type: 'settle', settings: desired.autopilot });
}

function mute(stage: Stage): Stage {
  return (ctx) => {
    const decision = stage(ctx);
    if (decision?.kind !== 'steps') return decision;
    const [first, ...rest] = decision.steps;
    return { kind: 'steps', steps: [{ ...first, reason: '' }, ...rest] };
  };
}
