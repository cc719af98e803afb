// What a deploy or a destroy was asked to do, checked before anything is planned.
import { readFileSync } from 'node:fs';
import { type CommandIO, isCi, textOf } from '../../lib/index.js';
import { isReviewJson, parseJson, projectsOf, type Review, toReview } from '../../review/index.js';
import { plannedEnvironment, QuorateError, type RunOptions, reasonOf, runOptions } from '../../schema/index.js';
import type { VariableOptions } from '../../terraform/variables.js';

export interface DeployOptions extends VariableOptions {
  readonly autoApprove: boolean;
  readonly approved?: string;
  readonly ack?: string;
  readonly post?: 'github';
  readonly json: boolean;
  readonly details: boolean;
  readonly local?: boolean;
  readonly rebuildState?: boolean;
  readonly allowOlder?: boolean;
  /** Whether another command runs it, which shows its own plan and result. */
  readonly isStep?: boolean;
  /** What that command tells the constructs and the provider. */
  readonly run?: RunOptions;
}

export interface DeployRequest {
  readonly io: CommandIO;
  readonly stack: string;
  /** Differs from the stack's name with `--local`. */
  readonly environment: string;
  readonly options: DeployOptions;
  /** Whether it is about the stack's local copy. */
  readonly rehearsal: boolean;
  /** The review of `--approved`. */
  readonly approved: Review | null;
  /** Whether the operator confirms on the terminal. */
  readonly asks: boolean;
}

/** @throws QuorateError `QRT-REVIEW-INPUT` or `QRT-REVIEW-FILE` */
export function readRequest(io: CommandIO, stack: string, options: DeployOptions): DeployRequest {
  const approved = options.approved === undefined ? null : readApproved(options.approved, stack);
  // The output of `deploy | tee` is no terminal, but a person is there. Some CI systems have a terminal, and nobody.
  const hasOperator = (io.interactive || process.stdin.isTTY === true) && !isCi(io);
  const asks = !options.autoApprove && (approved === null || hasOperator);
  const rehearsal = options.local || runOptions(process.env).rehearsal;
  const environment = plannedEnvironment(stack, process.env, { rehearsal });
  return { io, stack, environment, options, rehearsal, approved, asks };
}

export function canAsk({ io, options, approved, asks }: DeployRequest): boolean {
  return asks && (approved !== null || (io.interactive && !options.json));
}

/** @throws QuorateError `QRT-CONFIRM` when the operator has to be asked, and cannot be */
export function assertConfirmable(request: DeployRequest, what: string, fix: string): void {
  if (!request.asks || canAsk(request)) return;
  throw new QuorateError('QRT-CONFIRM', `${what} has to be confirmed, and there is no terminal to ask on`, fix);
}

/**
 * Reads the approved review of an environment.
 *
 * @throws QuorateError `QRT-REVIEW-INPUT` when the file cannot be read, `QRT-REVIEW-FILE` when it is not a review of
 *   this environment
 */
function readApproved(file: string, environment: string): Review {
  let text: string;
  try {
    text = textOf(readFileSync(file));
  } catch (error) {
    throw new QuorateError(
      'QRT-REVIEW-INPUT',
      `cannot read ${file}: ${reasonOf(error)}`,
      'Specify the approved review.',
    );
  }
  const json = parseJson(text);
  if (!isReviewJson(json)) {
    throw new QuorateError(
      'QRT-REVIEW-FILE',
      `${file} is not a review`,
      `Create it with \`quorate review --stack ${environment} --out approved.json\` and have it approved.`,
    );
  }
  const review = toReview(json);
  const stack = review.plan.base && projectsOf(review)?.find(({ name }) => name === environment);
  if (stack) return stack.review;
  if (review.environment === environment) return review;
  throw new QuorateError(
    'QRT-REVIEW-FILE',
    `${file} is a review of ${review.environment ?? 'no environment'}, not of ${environment}`,
    'Specify the review that was approved for this environment.',
  );
}
