import type { AcknowledgementEntry } from './acknowledge/file.js';
import { acknowledge } from './acknowledge/mark.js';
import { type ReviewEdits, reviewEditFindings } from './acknowledge/review-edits.js';
import { byRank, driftOf } from './changes/drift.js';
import { type Reviewed, reviewedChange } from './changes/resource-change.js';
import { actionsOf, checksOf, deferredOf, outputsOf } from './changes/side-effects.js';
import { approvalOf } from './fingerprint/approval.js';
import { canonicalChanges, fingerprintOf } from './fingerprint/canonical.js';
import { fleetsOf } from './fleet/index.js';
import { maskerOf } from './mask/harvest/harvest.js';
import type { Masker } from './mask/masker.js';
import { counted as counting, say } from './mask/safe-text.js';
import { type Counts, EXIT_CODES, REVIEW_SCHEMA, type Review } from './model.js';
import { described } from './naming/subject.js';
import { isRefreshOnly, type PlanDocument } from './plan/format.js';
import { topologyOf } from './topology/build.js';
import { decide } from './verdict/decide.js';
import { findingOf } from './verdict/draft.js';
import { isRefused, judgeFailure, type PlanError } from './verdict/failed-plan.js';
import { headlineOf } from './verdict/headline.js';
import { judge, WEIGHT } from './verdict/index.js';
import type { Offline } from './verdict/offline.js';
import { Surroundings } from './verdict/security/surroundings.js';
import { applicationGains } from './verdict/vault/applications.js';

/** What a review takes into account besides the plan. */
export interface ReviewOptions {
  /** Name of the environment. @default the environment of the plan's only cluster */
  readonly environment?: string | undefined;
  /** Findings that somebody accepted before this change. @default none */
  readonly acknowledgements?: readonly AcknowledgementEntry[];
  /** What the change edits about its own review. @default nothing */
  readonly reviewEdits?: ReviewEdits | undefined;
  /** Day that decides whether acknowledgements have expired. @default now */
  readonly now?: Date;
  /**
   * Whether the state was refreshed for this plan, if the caller knows it. The plan itself does not say.
   * @default judged by what the plan shows
   */
  readonly refreshed?: boolean | undefined;
  /** Why planning failed. The plan itself does not say. @default not known */
  readonly errors?: readonly PlanError[] | undefined;
  /** Every change needs approval, for jobs that expect none. @default false */
  readonly strict?: boolean;
  /**
   * Key that makes the fingerprint cover masked values. With the key and a report, anybody can try out secrets: give it
   * only to people who may approve. @default masked values are not covered
   */
  readonly approvalKey?: string | undefined;
  /** Synthesized configurations (`cdk.tf.json`) before and after the change. They show what a plan does not contain. */
  readonly configurations?: { readonly before: unknown; readonly after: unknown } | undefined;
  /** The limits of a plan between two revisions. @default it is a real plan */
  readonly offline?: Offline | undefined;
}

/**
 * Reviews a plan: what it does and why, what is at stake, and whether every cluster keeps quorum.
 *
 * Pure: the same plan and options give the same review. Every text in it is masked.
 *
 * @example
 * const result = reviewPlan(parsePlan(await readFile('plan.json', 'utf8')), { environment: 'prod' });
 * process.exitCode = result.exit_code;
 */
export function reviewPlan(plan: PlanDocument, options: ReviewOptions = {}): Review {
  const masker = maskerOf(plan);
  const reviewed = (plan.resource_changes ?? []).map((raw) => reviewedChange(raw, masker));
  const items = reviewed.filter(isShown).sort((a, b) => byRank(a.change, b.change));
  const around = new Surroundings(plan, items);
  const drift = driftOf(plan, masker);
  const fleets = fleetsOf(plan);
  const checks = checksOf(plan, masker);
  const deferred = deferredOf(plan, masker);
  const actions = actionsOf(plan, masker);
  const outputs = outputsOf(plan, masker);
  const { configurations, refreshed, offline } = options;
  const verdicts = judge(
    { plan, items, around, fleets, checks, deferred, actions, configurations, refreshed, offline },
    masker,
  );
  const judged = plan.errored === true ? judgeFailure(verdicts, options.errors ?? [], masker) : verdicts;
  const environment = options.environment ?? onlyOne(fleets.map((fleet) => fleet.environment));
  const now = options.now ?? new Date();
  const ofEdits = options.reviewEdits ? reviewEditFindings(options.reviewEdits, masker).map(findingOf) : [];
  const all = [...judged.findings, ...ofEdits].sort((a, b) => WEIGHT[a.severity] - WEIGHT[b.severity]);
  const findings = acknowledge(all, options.acknowledgements ?? [], environment, now, masker);
  const named = (item: Reviewed) => described(item, around, masker);
  const summarized = new Set(applicationGains(items, around).flatMap(({ explained }) => explained));
  const changes = items.map((item) => ({ ...named(item), ...(summarized.has(item) && { summarized: true as const }) }));
  const driftMoves = drift.relevant.filter(({ change }) => change.kind === 'move').length;
  const inItems = countChanges(items);
  const counted: Counts = {
    ...inItems,
    move: inItems.move + driftMoves,
    unchanged: reviewed.length - items.length,
    drift: drift.relevant.length,
    deferred: deferred.length,
    actions: actions.length,
    outputs: outputs.length,
    failed_checks: checks.filter(({ status }) => status === 'fail' || status === 'error').length,
  };
  const taken = isRefreshOnly(plan) ? counted.drift - driftMoves : 0;
  const judgedAs = decide(findings, counted);
  // A plan made with -refresh-only does something, too: its apply writes the drift to the state.
  const decided = judgedAs === 'nothing' && taken > 0 ? 'changes' : judgedAs;
  const decision = options.strict === true && decided === 'changes' ? 'approval' : decided;
  const headline = headlineOf(decision, counted, findings, judged.quorum);
  const substance = { changes, drift: drift.relevant.map(named), outputs, deferred, actions };
  const approval = {
    ...approvalOf(plan, items, substance, options.approvalKey),
    ...(offline && { configuration: offline.digest, variables: [...offline.variables] }),
  };
  return {
    schema: REVIEW_SCHEMA,
    environment: masker.optional(environment),
    plan: {
      ...originOf(plan, masker),
      refreshed: findings.some(({ code }) => code === 'QRV-PLAN-STALE') ? false : (refreshed ?? null),
      ...(offline && { base: masker.text(offline.base) }),
    },
    decision,
    exit_code: EXIT_CODES[decision],
    headline:
      taken === 0
        ? headline
        : say`${counting(taken, 'change')} from outside of Terraform taken over into the state · ${headline}`,
    counts: counted,
    findings,
    quorum: judged.quorum,
    ...substance,
    irrelevant_drift: drift.irrelevant,
    checks,
    topology: isRefused(findings) ? { nodes: [], edges: [], omitted: 0 } : topologyOf(fleets, items, masker),
    fingerprint: fingerprintOf(canonicalChanges(substance), approval),
    approval,
  };
}

function isShown({ change }: Reviewed): boolean {
  return change.kind !== 'no-op';
}

type ChangeCounts = Pick<Counts, 'create' | 'update' | 'destroy' | 'replace' | 'forget' | 'import' | 'move' | 'read'>;

function countChanges(items: readonly Reviewed[]): ChangeCounts {
  const counts = { create: 0, update: 0, destroy: 0, replace: 0, forget: 0, import: 0, move: 0, read: 0 };
  for (const { change } of items) {
    const { kind, order } = change;
    if (kind === 'create' || kind === 'replace') counts.create += 1;
    if (kind === 'delete' || (kind === 'replace' && order !== 'create-and-forget')) counts.destroy += 1;
    if (kind === 'replace') counts.replace += 1;
    if (kind === 'forget' || order === 'create-and-forget') counts.forget += 1;
    if (kind === 'update') counts.update += 1;
    if (kind === 'read') counts.read += 1;
    if (change.importing !== null) counts.import += 1;
    if (change.previous_address !== null) counts.move += 1;
  }
  return counts;
}

function originOf(plan: PlanDocument, masker: Masker): Omit<Review['plan'], 'refreshed'> {
  return {
    tool: toolOf(plan),
    tool_version: masker.optional(plan.terraform_version),
    applyable: plan.applyable ?? null,
    complete: plan.complete ?? null,
    errored: plan.errored === true,
  };
}

/** Terraform writes `applyable` since 1.8, OpenTofu never. Plans of older versions do not show which tool made them. */
function toolOf(plan: PlanDocument): Review['plan']['tool'] {
  if (typeof plan.applyable === 'boolean') return 'terraform';
  const minor = Number(/^1\.(\d+)/.exec(plan.terraform_version ?? '')?.[1] ?? Number.NaN);
  return minor >= 8 ? 'opentofu' : 'unknown';
}

function onlyOne(names: readonly (string | null)[]): string | null {
  return names.length === 1 ? (names[0] ?? null) : null;
}
