import { hexSha256 } from '../../lib/index.js';
import { FINGERPRINT } from '../fingerprint/canonical.js';
import { Masker } from '../mask/masker.js';
import { counted, joined, type SafeText, say } from '../mask/safe-text.js';
import { type Counts, type Decision, EXIT_CODES, type Review } from '../model.js';
import { summaryOf } from '../verdict/headline.js';
import { WEIGHT } from '../verdict/index.js';

/** Decisions, the gravest first: the gravest of all projects is that of the whole. */
const ORDER: readonly Decision[] = ['blocked', 'unclear', 'approval', 'changes', 'nothing'];

/** The review of one project, and its name. */
export interface ProjectReview {
  readonly name: SafeText;
  readonly review: Review;
}

/**
 * One review of several plans, with one verdict: the gravest. Everything in its lists says which project it belongs to.
 *
 * @param environment - name of the whole
 */
export function joinReviews(
  named: readonly { readonly name: string; readonly review: Review }[],
  environment?: string | undefined,
): Review {
  const masker = new Masker([]);
  const projects = withOwnNames(named, masker);
  const sorted = [...projects].sort((a, b) => ORDER.indexOf(a.review.decision) - ORDER.indexOf(b.review.decision));
  const reviews = sorted.map(({ review }) => review);
  const decision = reviews[0]?.decision ?? 'nothing';
  const all = <T>(of: (review: Review) => readonly T[]): (T & { project: SafeText })[] =>
    sorted.flatMap(({ name, review }) => of(review).map((item) => ({ ...item, project: name })));
  const counts = sumOf(reviews.map((review) => review.counts));
  const findings = all((review) => review.findings).sort((a, b) => WEIGHT[a.severity] - WEIGHT[b.severity]);
  return {
    schema: 1,
    environment: masker.optional(environment),
    plan: originOf(reviews),
    projects: sorted.map(projectOf),
    decision,
    exit_code: EXIT_CODES[decision],
    headline: headlineOf(sorted, counts, decision),
    counts,
    findings,
    quorum: all((review) => review.quorum),
    changes: all((review) => review.changes),
    drift: all((review) => review.drift),
    irrelevant_drift: reviews.reduce((sum, review) => sum + review.irrelevant_drift, 0),
    outputs: all((review) => review.outputs),
    checks: all((review) => review.checks),
    deferred: all((review) => review.deferred),
    actions: all((review) => review.actions),
    topology: { nodes: [], edges: [], omitted: 0 },
    fingerprint: fingerprintOf(projects),
    // What is approved is applied project by project, each with an approval of its own.
    approval: null,
  };
}

function projectOf({ name, review }: ProjectReview) {
  const { plan, decision, exit_code, headline, counts, irrelevant_drift, topology, fingerprint, approval } = review;
  return { name, plan, decision, exit_code, headline, counts, irrelevant_drift, topology, fingerprint, approval };
}

/** A second project of the same name gets a number: what belongs to a project is found by its name. */
function withOwnNames(named: readonly { name: string; review: Review }[], masker: Masker): ProjectReview[] {
  const seen = new Map<string, number>();
  return named.map(({ name, review }) => {
    const count = (seen.get(name) ?? 0) + 1;
    seen.set(name, count);
    return { name: masker.text(count === 1 ? name : `${name} (${count})`), review };
  });
}

function headlineOf(sorted: readonly ProjectReview[], counts: Counts, decision: Decision): SafeText {
  const noun = sorted[0]?.review.plan.base === undefined ? 'project' : 'stack';
  const whole = say`${counted(sorted.length, noun)}: ${summaryOf(counts)}`;
  const [first, second] = sorted;
  // The stacks of one environment: usually one of them changes.
  if (first && noun === 'stack' && second?.review.decision === 'nothing') return first.review.headline;
  if (first === undefined || decision === 'nothing' || decision === 'changes') return whole;
  const worst = (first.review.headline.split(' · ')[0] ?? '') as SafeText;
  const others = sorted.filter(({ review }) => review.decision === decision).length - 1;
  const more = others === 0 ? say`` : say` (and ${counted(others, `other ${noun}`)})`;
  return joined([say`${first.name}: ${worst}${more}`, whole], ' · ');
}

function sumOf(all: readonly Counts[]): Counts {
  const sum = { ...(all[0] as Counts) };
  for (const key of Object.keys(sum) as (keyof Counts)[]) sum[key] = all.reduce((total, one) => total + one[key], 0);
  return sum;
}

/** What holds for all plans; null or unknown where they differ. */
function originOf(reviews: readonly Review[]): Review['plan'] {
  const common = <T>(of: (plan: Review['plan']) => T): T | undefined => {
    const [first, ...others] = new Set(reviews.map(({ plan }) => of(plan)));
    return others.length === 0 ? first : undefined;
  };
  const base = common((plan) => plan.base);
  return {
    ...(base !== undefined && { base }),
    tool: common((plan) => plan.tool) ?? 'unknown',
    tool_version: common((plan) => plan.tool_version) ?? null,
    applyable: common((plan) => plan.applyable) ?? null,
    complete: reviews.some(({ plan }) => plan.complete === false) ? false : (common((plan) => plan.complete) ?? null),
    errored: reviews.some(({ plan }) => plan.errored),
    refreshed: reviews.some(({ plan }) => plan.refreshed === false)
      ? false
      : (common((plan) => plan.refreshed) ?? null),
  };
}

/** Does not depend on the order in which the projects were named. */
function fingerprintOf(projects: readonly ProjectReview[]): string {
  const lines = projects.map(({ name, review }) => JSON.stringify([name, review.fingerprint])).sort();
  return `${FINGERPRINT}${hexSha256(lines.join('\n'))}`;
}

/** The reviews that a review of several projects consists of; undefined for the review of one plan. */
export function projectsOf(review: Review): ProjectReview[] | undefined {
  return review.projects?.map(({ name, ...own }) => {
    const of = <T extends { readonly project?: SafeText | undefined }>(items: readonly T[]): T[] =>
      items.filter((item) => item.project === name).map((item) => ({ ...item, project: undefined }));
    const { schema, findings, quorum, changes, drift, outputs, checks, deferred, actions } = review;
    return {
      name,
      review: {
        schema,
        environment: name,
        ...own,
        findings: of(findings),
        quorum: of(quorum),
        changes: of(changes),
        drift: of(drift),
        outputs: of(outputs),
        checks: of(checks),
        deferred: of(deferred),
        actions: of(actions),
      },
    };
  });
}
