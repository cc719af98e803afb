import type { Step } from '../../schema/index.js';
import { autopilotChange, type Observed, PRODUCTION_AUTOPILOT, type RaftServer } from '../model/index.js';
import { noteObservation } from './memory.js';
import {
  changeAutopilot,
  changeNode,
  changeReport,
  changeServers,
  type Projected,
  type ProjectionContext,
  rereadHistory,
} from './projected.js';

type Wait = Extract<Step, { type: 'wait' }>;

/** What will be observed once a wait is over, and when. */
export function projectWait(at: Projected, wait: Wait, context: ProjectionContext): Projected {
  const { timing } = context.desired;
  switch (wait.until) {
    case 'stabilization':
      return later(at, timing.stabilization);
    case 'leader-age':
      return { ...at, now: at.now + timing.minimalHold };
    case 'leadership-spacing':
      return { ...at, now: at.now + timing.leadershipSpacing };
    case 'removal-confirmed':
      return later(at, timing.confirmation);
    default:
      return later({ ...at, observed: overFor(at.observed, wait) }, 1);
  }
}

/** Notes one observation now and one after `duration`, because some records need two. */
function later(at: Projected, duration: number): Projected {
  const first = { ...at.observed, opState: noteObservation(at.observed, at.now) };
  const now = at.now + duration;
  return { observed: { ...first, opState: noteObservation(first, now) }, now };
}

function overFor(observed: Observed, wait: Wait): Observed {
  switch (wait.until) {
    case 'voter':
    case 'non-voter':
      return setVote(observed, wait.nodes, wait.until === 'voter');
    case 'healthy-target':
      return each(observed, wait.nodes, (observed, id) =>
        changeNode(observed, id, (node) => ({ ...node, target: 'healthy' })),
      );
    case 'drained':
      return each(observed, wait.nodes, (observed, id) =>
        changeNode(observed, id, (node) => ({ ...node, target: 'drained' })),
      );
    case 'first-log':
      return each(observed, wait.nodes, (observed, id) => changeReport(observed, id, { shares: 1 }));
    case 'unsealed':
    case 'live':
    case 'sync':
      return each(observed, wait.nodes, inStep);
    case 'hook':
      return observed.hook === null ? observed : { ...observed, hook: { ...observed.hook, state: 'passed' } };
    case 'new-leader':
      return newLeader(observed, wait.nodes);
    default:
      return observed;
  }
}

function each(
  observed: Observed,
  ids: readonly string[],
  change: (observed: Observed, id: string) => Observed,
): Observed {
  return ids.reduce(change, observed);
}

function inStep(observed: Observed, id: string): Observed {
  const { cluster } = observed;
  if (cluster === null) return observed;
  return changeReport(observed, id, {
    sealed: false,
    healthCode: cluster.active === id ? 200 : 429,
    clusterId: cluster.clusterId,
    appliedIndex: cluster.appliedIndex,
  });
}

/** Nobody can know which node the engine elects; the first voter that stays stands for it. */
function newLeader(observed: Observed, old: readonly string[]): Observed {
  const { cluster } = observed;
  const next = cluster?.membership?.servers.find((server) => server.voter && !old.includes(server.id));
  if (cluster === null || next === undefined) return observed;
  const leading = rereadHistory({ ...observed, cluster: { ...cluster, active: next.id } });
  const led = sealedAnew(changeReport(leading, next.id, { healthCode: 200 }), next.id);
  const stepped = each(led, old, (observed, id) => changeReport(observed, id, { healthCode: 429 }));
  return each(stepped, old, (observed, id) =>
    (observed.opState.nodes[id]?.demoteAskedAt ?? null) === null ? observed : setVote(observed, [id], false),
  );
}

/** If the new leader was started for a seal migration it migrates the storage, and no other node has to. */
function sealedAnew(observed: Observed, leader: string): Observed {
  const migrates = observed.nodes.find(({ id }) => id === leader)?.report?.migration === true;
  const ids = migrates ? observed.nodes.map(({ id }) => id) : [];
  return each(observed, ids, (observed, id) => changeReport(observed, id, { migration: false }));
}

/** How a step changes the membership that the active node reports. */
export function projectMembershipStep(observed: Observed, step: Step, context: ProjectionContext): Observed {
  switch (step.type) {
    case 'secure':
      return secured(observed, context);
    case 'join':
      return joined(observed, step.node, context);
    case 'unseal':
      return observed.cluster === null ? observed : addServer(observed, step.node);
    case 'reset':
      return step.member ? without(observed, step.node) : observed;
    case 'remove':
      return without(observed.cluster?.active === step.node ? newLeader(observed, [step.node]) : observed, step.node);
    case 'hold':
    case 'release':
    case 'settle':
      return changeAutopilot(observed, autopilotChange(step));
    case 'promote':
    case 'demote':
      return observed.cluster?.active === step.node
        ? observed
        : setVote(observed, [step.node], step.type === 'promote');
    default:
      return observed;
  }
}

/** Gives or takes the vote of some servers. */
function setVote(observed: Observed, ids: readonly string[], voter: boolean): Observed {
  return changeServers(observed, (servers) =>
    servers.map((server) => (ids.includes(server.id) ? { ...server, voter } : server)),
  );
}

function secured(observed: Observed, context: ProjectionContext): Observed {
  const { cluster } = observed;
  if (cluster === null) return { ...observed, secured: true };
  const joining = observed.nodes.filter((node) => node.id !== cluster.active && node.report?.hasData === true);
  const servers = [server(cluster.active, true), ...joining.map((node) => server(node.id, false))];
  const autopilot = { ...PRODUCTION_AUTOPILOT, serverStabilizationTime: 1 };
  const membership = { servers, autopilot, versionHistory: [context.desired.engine.version] };
  return { ...observed, secured: true, cluster: { ...cluster, membership } };
}

/** With the Shamir seal a joiner becomes a member only once it is unsealed. */
function joined(observed: Observed, id: string, { desired: { seal } }: ProjectionContext): Observed {
  const asked = changeReport(observed, id, { initialized: true, shares: 1, healthCode: 503, sealType: seal });
  return seal === 'shamir' ? asked : addServer(changeReport(asked, id, { hasData: true }), id);
}

function addServer(observed: Observed, id: string): Observed {
  const changed = changeReport(observed, id, { hasData: true });
  return changeServers(changed, (servers) =>
    servers.some((known) => known.id === id) ? servers : [...servers, server(id, false)],
  );
}

function without(observed: Observed, id: string): Observed {
  return changeServers(observed, (servers) => servers.filter((known) => known.id !== id));
}

function server(id: string, voter: boolean): RaftServer {
  return { id, address: '', voter, healthy: null };
}
