import {
  type ClusterSpec,
  capabilitiesNow,
  desiredOf,
  membersOf,
  namespaceRisk,
  noteObservation,
  type Observation,
  type PlannedStep,
  type PlanProblem,
  type PlanTimeSettings,
  plan,
  planAtPlanTime,
  problemAtPlanTime,
  type Risk,
  type SealableNamespace,
  statusOf,
} from '../../cluster/index.js';
import { engineCapabilities } from '../../engine/index.js';
import {
  describeStep,
  type EngineRelease,
  type MembershipStep,
  type NodeState,
  type Problem,
  type StatusReport,
} from '../../schema/index.js';

/** A node as it is and as it should be; `desired` or `observed` is null where there is none. */
export interface PlanNode {
  readonly id: string;
  readonly slot: string;
  readonly desired: {
    readonly version: string;
    readonly image: string;
    /** Whether its machine is down, so that the deploy makes another one. */
    readonly new_machine: boolean;
  } | null;
  readonly observed: {
    readonly state: NodeState;
    readonly voter: boolean;
    readonly version: string | null;
    readonly image: string | null;
  } | null;
}

/** What `quorate plan --json` prints. */
export interface PlanReport {
  readonly environment: string;
  readonly cluster_id: string | null;
  readonly engine: EngineRelease;
  readonly outcome: Forecast['outcome'];
  /** Who paused the environment, if it is paused: a deploy then stops before its first step. */
  readonly paused: StatusReport['paused'];
  readonly nodes: readonly PlanNode[];
  readonly steps: readonly MembershipStep[];
  readonly risks: readonly { readonly code: string; readonly message: string }[];
  /** Why there are no steps; or, if there are steps, what will stop the deploy after them. */
  readonly problem: Problem | null;
}

/** Reports desired and observed nodes, and what a deploy of the same stack would do. */
export function planReportOf(
  spec: ClusterSpec,
  observation: Observation,
  now: number,
  namespaces: readonly SealableNamespace[] = [],
): PlanReport {
  const { outcome, steps, risks, problem, replaced } = foresee(spec, observation, now);
  const sealing = steps.length > 0 ? namespaceRisk(namespaces) : null;
  return {
    environment: spec.environment,
    cluster_id: observation.observed.cluster?.clusterId ?? null,
    engine: spec.engine,
    outcome,
    paused: observation.observed.paused,
    nodes: nodes(spec, observation, new Set(replaced)),
    // Voters that were not seen are missing from these figures, so they are a lower bound.
    steps: steps.map((step) => ({ ...step, tolerance: Math.max(0, step.tolerance) })),
    risks: sealing ? [...risks, sealing] : risks,
    problem: problem && { code: problem.code, message: problem.message, fix: problem.fix },
  };
}

function nodes(spec: ClusterSpec, observation: Observation, replaced: ReadonlySet<string>): PlanNode[] {
  const observed = statusOf(spec, observation, null).nodes;
  const desired = membersOf(spec);
  const wanted = desired.map(({ machine_id, slot, version, image }): PlanNode => {
    const node = observed.find(({ id }) => id === machine_id);
    return {
      id: machine_id,
      slot,
      desired: { version, image, new_machine: replaced.has(machine_id) },
      observed: node ? observedOf(node) : null,
    };
  });
  const others = observed.filter(({ id }) => !desired.some(({ machine_id }) => machine_id === id));
  const unwanted = others.map(
    (node): PlanNode => ({ id: node.id, slot: node.slot, desired: null, observed: observedOf(node) }),
  );
  return [...wanted, ...unwanted];
}

type NodeObservation = ReturnType<typeof statusOf>['nodes'][number];

function observedOf({ state, voter, version, image }: NodeObservation): PlanNode['observed'] {
  return { state, voter, version, image };
}

/** What a deploy of the same stack would do, and why it would stop. */
interface Forecast {
  readonly outcome: 'nothing' | 'steps' | 'held' | 'refused';
  readonly steps: readonly MembershipStep[];
  readonly risks: readonly Risk[];
  /** Why there are no steps; or, if there are steps, what will stop the deploy after them. */
  readonly problem: PlanProblem | null;
  /** Desired machines that the deploy replaces before it changes the membership. */
  readonly replaced: readonly string[];
}

/**
 * Predicts the next deploy. If machines are down, Terraform replaces them first, and the steps after that are planned
 * as `cdktf diff` plans them. Otherwise the steps are planned from the observed state.
 */
export function foresee(spec: ClusterSpec, observation: Observation, now: number): Forecast {
  // Plan as if there were no pause: it delays the steps and does not change them. The report names it separately.
  const observed = { ...observation.observed, paused: null, opState: noteObservation(observation.observed, now) };
  const planned = plan(desiredOf(spec), observed, capabilitiesNow(spec, observed), now);
  const { risks } = planned;
  const repair =
    planned.kind === 'steps' && observation.observed.custody.state === 'confirmed' ? repairOf(spec, observation) : null;
  if (repair) return { ...repair, risks };
  if (planned.kind === 'steps') {
    return { outcome: 'steps', steps: asMembershipSteps(planned.steps), risks, problem: planned.outlook, replaced: [] };
  }
  const problem = planned.kind === 'nothing' ? null : planned.problem;
  return { outcome: planned.kind, steps: [], risks, problem, replaced: [] };
}

/** The steps after Terraform has replaced or started machines; null when none is down, or when too little is known. */
function repairOf(spec: ClusterSpec, observation: Observation): Omit<Forecast, 'risks'> | null {
  const members = membersOf(spec).map((member) => {
    const node = observation.observed.nodes.find(({ id }) => id === member.machine_id);
    return { ...member, machine: node?.machine ?? ('gone' as const) };
  });
  const stopped = members.filter(({ machine }) => machine === 'stopped');
  // When most machines have stopped, only their disks hold the cluster's data: they are started again, not replaced.
  const outage = stopped.length > members.length / 2;
  const isReplaced = ({ machine }: (typeof members)[number]) =>
    machine === 'gone' || (machine === 'stopped' && !outage);
  const replaced = members.filter(isReplaced);
  if (replaced.length === 0 && stopped.length === 0) return null;
  const prior = members.map((member) => ({
    ...member,
    machine: isReplaced(member) ? ('gone' as const) : member.machine,
  }));
  const wanted = members.map((member) => ({ ...member, replaced: isReplaced(member) }));
  const request = [prior, wanted, settingsOf(spec, observation), engineCapabilities(spec.engine)] as const;
  const problem = problemAtPlanTime(...request);
  const ids = replaced.map(({ machine_id }) => machine_id);
  if (problem) return { outcome: 'held', steps: [], problem, replaced: ids };
  const steps = planAtPlanTime(...request);
  return steps === 'unknown' ? null : { outcome: 'steps', steps, problem: null, replaced: ids };
}

function settingsOf(spec: ClusterSpec, { observed }: Observation): PlanTimeSettings {
  const { nodes: _, autopilot: __, timing: ___, ...settings } = desiredOf(spec);
  const { custody, opState } = observed;
  return {
    ...settings,
    engineBefore: spec.engine.name,
    sealBefore: 'seal' in custody ? custody.seal : settings.seal,
    returnTo: opState.returnTo,
  };
}

/** Describes the steps for the report, with repeated waits merged into one. */
function asMembershipSteps(steps: readonly PlannedStep[]): MembershipStep[] {
  const named = steps.map(({ step, reason, voters, quorum, tolerance }) => ({
    step: describeStep(step),
    reason,
    voters,
    quorum,
    tolerance,
  }));
  return named.filter((step, index) => {
    const before = named[index - 1];
    return !before || before.step !== step.step || before.reason !== step.reason || before.voters !== step.voters;
  });
}
