// The last phase: how a deploy or a destroy ended, for people or as JSON.
import { readFileSync } from 'node:fs';
import { type CommandIO, drawsLists, wrap } from '../../lib/index.js';
import type { Review } from '../../review/index.js';
import { bucketStays, reasonOf, stateBucketIn } from '../../schema/index.js';
import { awaitedBy, outputsOf } from '../../terraform/apply.js';
import { createsLab } from './planned-resources.js';
import { hasSucceeded, type Phase, type Run } from './runner.js';

/** Errors come last, where people look. */
export const reportResult: Phase = {
  title: 'report the result',
  applies: (run) => run.result !== 'declined' && !(run.options.isStep && hasSucceeded(run)),
  async run(run) {
    const { io, options, result, refusal, applied, firstSteps = [], setUp } = run;
    const problems = applied?.problems ?? [];
    const isError = (problem: string) => applied?.errors.includes(problem);
    if (refusal) io.note(refusal);
    for (const warning of problems.filter((problem) => !isError(problem))) io.note(`\n${warning}`);
    if (options.json) io.print(JSON.stringify(reportOf(run), null, 2));
    else for (const line of await linesOf(run)) io.print(wrap(line, io.columns));
    for (const error of problems.filter(isError)) io.note(`\n${withoutErrorLabel(error)}`);
    if (applied?.succeeded === false && problems.length === 0) io.note(applied.log);
    if (result === 'applied' && !options.json) for (const line of nextOf(run)) io.note(line);
    for (const line of [...firstSteps, ...(setUp?.lines ?? [])]) io.note(line);
    if (setUp?.failure) io.note(`\n${setUp.failure}`);
  },
};

export const noteKeptBucket: Phase = {
  title: "say that the state's bucket stays",
  applies: hasSucceeded,
  run({ io, plan }) {
    const declared = stateBucketIn(JSON.parse(readFileSync(plan.configurationFile, 'utf8')));
    if (declared) io.note(bucketStays(declared.bucket));
  },
};

/** What `quorate deploy --json` prints: fields are added, never renamed. */
function reportOf({ stack, plan, review, result, applied, setUp }: Run) {
  const { create, update, destroy } = review.counts;
  return {
    environment: stack,
    result,
    decision: review.decision,
    fingerprint: review.fingerprint,
    planned: { create, update, destroy },
    seconds: applied ? Number(applied.seconds.toFixed(1)) : null,
    problems: [...(applied?.problems ?? []), ...(setUp?.failure ? [setUp.failure] : [])],
    outputs: applied?.outputs ?? outputsOf(plan),
  };
}

/** Terraform can stop an apply only with an error, so it calls a planned wait one, too. */
function withoutErrorLabel(error: string): string {
  return awaitedBy(error) ? error.replace(/^Error: /, '') : error;
}

async function linesOf({ io, options, stack: name, review, result, applied }: Run): Promise<readonly string[]> {
  if (result === 'nothing') return [`${name}: nothing to do`];
  if (!applied) return [];
  const after = `after ${applied.seconds.toFixed(1)} s`;
  if (result === 'failed') {
    const awaited = applied.errors.map(awaitedBy).find(Boolean);
    if (awaited) return [`\n${name}: stopped ${after}, and waits for ${awaited}.`];
    const why = applied.interrupted ? 'interrupted' : 'failed';
    return [`\n${name}: ${why} ${after}. Completed steps are kept: deploy again to continue.`];
  }
  const { create, update, destroy } = review.counts;
  const unread = (error: unknown) => [`the report of this deploy cannot be read: ${reasonOf(error)}`];
  // A live list has erased these lines of the provider; a log still has them.
  const measured = drawsLists(io) && !options.details ? await measuredOf(io, review).catch(unread) : [];
  const values = Object.entries(applied.outputs).map(
    ([key, value]) => `${key} = ${typeof value === 'string' ? value : JSON.stringify(value)}`,
  );
  return [
    `\n${name}: ${create} created, ${update} changed, ${destroy} destroyed ${after}`,
    ...[...measured, ...values].map((line) => `  ${line}`),
  ];
}

async function measuredOf({ cwd }: CommandIO, { quorum: [cluster] }: Review): Promise<readonly string[]> {
  if (!cluster?.environment || !['kept', 'unclear'].includes(cluster.verdict)) return [];
  const [{ environmentOf }, { latestMeasurement }] = await Promise.all([
    import('../../environment/project.js'),
    import('../../operations/measure/measured.js'),
  ]);
  return await latestMeasurement(environmentOf(cwd, cluster.environment));
}

function nextOf({ plan, review, firstSteps }: Run): readonly string[] {
  const [cluster] = review.quorum;
  if (!cluster?.environment || cluster.verdict === 'destroyed') return [];
  const { environment, verdict } = cluster;
  const course = `  npx quorate lab exercise all ${environment}    # a tour: join, fail over, restore`;
  // Later deploys end with their result.
  if (verdict !== 'bootstrap' && !firstSteps?.length) return [];
  return [
    '\nNext:',
    `  npx quorate status ${environment}`,
    `  eval "$(npx quorate env ${environment})"`,
    ...(createsLab(plan) ? [course] : []),
  ];
}
