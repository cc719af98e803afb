import type { EngineCapabilities } from '../../engine/index.js';
import { describeForeseen, type MembershipStep } from '../../schema/index.js';
import { isMutating, isNonVoter, type Plan, type PlannedStep, type PlanProblem } from '../model/index.js';
import { plan } from './plan.js';
import {
  desiredObservation,
  newId,
  oldId,
  type PlannedMember,
  type PlanTimeSettings,
  type PriorMember,
  presumedObservation,
} from './plan-time-observation.js';

/** The time for which plans are made. Any value will do, as long as it is always the same. */
const NOW = 1_000_000_000;

/**
 * The value of `membership_plan`: what a deploy is going to do, derived only from what Terraform knows.
 *
 * Terraform asks twice, the second time with known ids, and expects the same bytes. So nothing here depends on an id or
 * on the live cluster, and nodes are named by slot. An empty list means that there is nothing to do.
 *
 * @param prior members of the refreshed state; empty before the first deploy
 * @param holders the people who get the shares of a new cluster, named so that its review shows them; null for none
 * @param after where the list begins. A rolling replacement has its own steps up to the last removal.
 * @returns `unknown` when a machine's state is not known, or when the plan cannot be carried out as it stands
 */
export function planAtPlanTime(
  prior: readonly PriorMember[],
  members: readonly PlannedMember[],
  settings: PlanTimeSettings,
  capabilities: EngineCapabilities,
  holders: string | null = null,
  after: 'start' | 'last-removal' = 'start',
): readonly MembershipStep[] | 'unknown' {
  if (prior.some((member) => member.machine === 'unknown')) return 'unknown';
  const { ids, foreseen } = foresee(prior, members, settings, capabilities);
  if (foreseen.kind === 'nothing') return [];
  if (foreseen.kind !== 'steps') return 'unknown';
  const both = new Set(prior.filter(({ slot }) => ids.includes(newId(slot))).map(({ slot }) => slot));
  const awaitsShares = foreseen.outlook?.code === 'QRT-UNSEAL-NEEDED';
  const steps = afterTheWaits(foreseen.steps, awaitsShares, settings.secondLeads ?? false);
  const lastRemoval = steps.findLastIndex(({ step }) => step.type === 'remove');
  return steps.slice(after === 'start' ? 0 : lastRemoval + 1).map(({ step, reason, voters, quorum, tolerance }) => ({
    step: bySlot(describeForeseen(step), both),
    reason: `${bySlot(reason, both)}${step.type === 'initialize' && holders !== null ? `; its shares go to ${holders}` : ''}`,
    voters,
    quorum,
    tolerance,
  }));
}

/** New machines get another seal before they vote; they restart as voters only for a new key of a peer seal. */
function restartsVoter(step: PlannedStep['step'], secondLeads: boolean): boolean {
  const restarts = step.type === 'restart' || (step.type === 'migrate-seal' && step.node.endsWith(oldId('')));
  return restarts && !isNonVoter(step.node, { secondLeads });
}

/**
 * Leaves out the waits. Each other step gets the quorum figures that hold once the waits after it are over; a restart
 * gets the tolerance while its voter is away.
 *
 * @param awaitsShares whether share holders have to unseal a node after the last step
 */
function afterTheWaits(
  steps: readonly PlannedStep[],
  awaitsShares: boolean,
  secondLeads: boolean,
): readonly PlannedStep[] {
  return steps.flatMap((planned, index) => {
    if (!isMutating(planned.step)) return [];
    const next = steps.findIndex(({ step }, later) => later > index && isMutating(step));
    const last = steps[(next === -1 ? steps.length : next) - 1] ?? planned;
    // A voter that still has to be unsealed is already missing from these figures.
    const isSealed = next === -1 ? awaitsShares : steps[next]?.step.type === 'unseal';
    const away = restartsVoter(planned.step, secondLeads) && !isSealed ? 1 : 0;
    return [{ ...planned, voters: last.voters, quorum: last.quorum, tolerance: last.tolerance - away }];
  });
}

/** Why the deploy would be refused or held at once, as far as Terraform's knowledge goes; null when it would not. */
export function problemAtPlanTime(
  prior: readonly PriorMember[],
  members: readonly PlannedMember[],
  settings: PlanTimeSettings,
  capabilities: EngineCapabilities,
): PlanProblem | null {
  const { foreseen } = foresee(prior, members, settings, capabilities);
  if (foreseen.kind === 'nothing') return null;
  if (foreseen.kind !== 'steps') return foreseen.problem;
  // With a peer seal, every plan with a new node begins with its key.
  return foreseen.steps.every(({ step }) => step.type === 'give-seal-key') ? foreseen.outlook : null;
}

function foresee(
  prior: readonly PriorMember[],
  members: readonly PlannedMember[],
  settings: PlanTimeSettings,
  capabilities: EngineCapabilities,
): { readonly ids: readonly string[]; readonly foreseen: Plan } {
  const ids = members.map((member) => (isKept(prior, member) ? oldId(member.slot) : newId(member.slot)));
  const kept = new Set(ids);
  const observed = presumedObservation(
    prior,
    ids.filter((id) => id.endsWith('-new')),
    kept,
    settings,
  );
  const nodes = observed.nodes.map((node) => ({
    ...node,
    host: (node.id === newId(node.slot) ? members : prior).find(({ slot }) => slot === node.slot)?.host,
  }));
  return { ids, foreseen: plan(desiredObservation(ids, settings), { ...observed, nodes }, capabilities, NOW) };
}

/** Whether the slot keeps its machine. The platform restarts a stopped machine, but replaces one that is gone. */
function isKept(prior: readonly PriorMember[], member: PlannedMember): boolean {
  const before = prior.find(({ slot }) => slot === member.slot);
  return before !== undefined && before.image === member.image && before.machine !== 'gone' && !member.replaced;
}

/** Replaces stand-in ids by slots. Where a slot has two machines, they are called old and new. */
function bySlot(text: string, both: ReadonlySet<string>): string {
  return text
    .replace(/\b([a-z]+)-old\b/g, (_, slot: string) => (both.has(slot) ? `old ${slot}` : slot))
    .replace(/\b([a-z]+)-new\b/g, (_, slot: string) => (both.has(slot) ? `new ${slot}` : slot));
}
