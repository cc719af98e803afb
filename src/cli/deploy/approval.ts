// The phases that decide whether a plan may be applied, and who has approved it.
import { findProjectDir } from '../../environment/index.js';
import { isCi, wrap } from '../../lib/index.js';
import { type Review, refusalOf, reliedOnBy, render, toPlan } from '../../review/index.js';
import { approval, who } from '../../state/index.js';
import { declarationOf, stackDigest } from '../../terraform/offline/digest.js';
import { readStack } from '../../terraform/offline/revision.js';
import { ask } from '../confirm.js';
import { type Acknowledged, acknowledgedInBase, readAcknowledgements } from '../review/acknowledgements.js';
import { unacknowledgedMountDeletion } from './mount-deletion.js';
import { noteHolders } from './planned-resources.js';
import { assertConfirmable, type DeployRequest } from './request.js';
import { isUndecided, type Phase, type Run } from './runner.js';

const UNATTENDED = 'Add --auto-approve, or --approved FILE to apply a review that was approved.';

export const checkReview: Phase = {
  title: 'check that the review allows the plan, or that it is the approved one',
  applies: isUndecided,
  run: (run) => refuse(run, run.approved === null ? blockOf(run.review) : unapproved(run, run.approved)),
};

/** The review blocks deletions, but a destroy is meant to delete. The provider enforces deletion protection. */
export const checkMountDeletion: Phase = {
  title: 'check that no secrets engine is deleted',
  applies: isUndecided,
  run: (run) => refuse(run, unacknowledgedMountDeletion(run.review)),
};

export const checkNewPolicies: Phase = {
  title: "compare new policies with the cluster's",
  applies: (run) => isUndecided(run) && run.review.changes.some(({ type }) => type === 'vault_policy'),
  async run(run) {
    const { configurationProblem } = await import('./configuration-check.js');
    const problem = await configurationProblem(run.io, run.plan);
    refuse(run, problem && `${problem.code}: ${problem.message}\n${problem.fix}`);
  },
};

/** A plan that was approved before is shown only if it is refused, or if the operator is asked. */
export const showReview: Phase = {
  title: 'show the review',
  applies(run) {
    const { options, approved, asks, refusal } = run;
    if (options.json && !asks) return false;
    if (refusal !== undefined) return true;
    return isUndecided(run) && (asks || (approved === null && !options.isStep));
  },
  async run({ io, options, plan, review }) {
    const show = options.json ? io.note : io.print;
    const colour = io.interactive && !io.env['NO_COLOR'];
    const text = await render(review, 'terminal', { colour, details: options.details });
    show(wrap(text.trimEnd(), io.columns));
    await noteHolders(io, plan);
  },
};

export const confirmChanges: Phase = {
  title: 'confirm the changes',
  applies: isUndecided,
  async run(run) {
    run.plan.provider.accept();
    await confirm(run, 'Apply these changes?');
  },
};

export const confirmSetUp: Phase = {
  title: 'confirm a set-up that no plan comes with',
  applies: ({ result, unfinishedService }) => result === 'nothing' && unfinishedService !== undefined,
  run: (run) => confirm(run, 'Move store and state to the operations host, and start the service?'),
};

/** The acknowledgements that count in a deploy. A file that the operator names needs no merge, for emergencies. */
export function acknowledgedFor({ io, options, approved }: DeployRequest): Acknowledged {
  const isOwn = options.ack !== undefined && !isCi(io);
  const entries = isOwn
    ? readAcknowledgements(io.cwd, options.ack)
    : acknowledgedInBase(io, options.ack).acknowledgements;
  return { acknowledgements: approved === null ? entries : reliedOnBy(approved, entries) };
}

/**
 * Asks on the terminal, unless the deploy was approved beforehand. Any answer but "yes" declines it.
 *
 * @throws QuorateError `QRT-CONFIRM` without a terminal
 */
export async function confirm(run: Run, question: string): Promise<void> {
  assertConfirmable(run, `a deploy of ${run.stack}`, UNATTENDED);
  if (!run.asks || (await ask(`\n${question} Only "yes" is accepted: `)) === 'yes') return;
  run.io.note('Nothing was changed.');
  run.result = 'declined';
}

/** Who approved this deploy, for the journal: what its caller says, and what was seen here. */
export function approvalOf({ io, approved, asks }: DeployRequest): string | undefined {
  const sources = [approval(io.env), approved && `review ${approved.fingerprint}`, asks && `${who()} on the terminal`];
  return sources.filter(Boolean).join('; ') || undefined;
}

function refuse(run: Run, refusal: string | null): void {
  if (refusal === null) return;
  run.refusal = refusal;
  run.result = 'refused';
}

function unapproved({ io, review, plan: { dir, json } }: Run, approved: Review): string | null {
  const { configuration, variables = [] } = approved.approval ?? {};
  const root = findProjectDir(io.cwd);
  const digest = configuration && stackDigest(root, declarationOf(readStack({ root, dir })), toPlan(json), variables);
  const refusal = refusalOf(approved, review, digest);
  if (refusal === null) return null;
  return `QRT-REVIEW-NOT-APPROVED: ${refusal.join('\n')}\nNothing was applied. Review the new plan and have it approved.`;
}

function blockOf({ decision, findings }: Review): string | null {
  if (decision !== 'blocked') return null;
  const fix = findings.find(({ code }) => code === 'QRV-QUORUM-LOST')?.cure;
  return (
    'QRT-REVIEW-BLOCKED: the review blocks this plan, see above; nothing was applied\n' +
    (fix ??
      'Change the stack, or acknowledge the finding in review-acknowledgements.json and merge that first. In an emergency, pass the file with --ack.')
  );
}
