import { maskShapes, QuorateError, reasonOf, visible } from '../../schema/index.js';
import { type Diagnostic, Interrupted, type PathStep } from '../protocol/index.js';

/** An update that failed after it changed something: the state keeps these computed attributes beside the error. */
export class PartialFailure extends Error {
  override readonly name = 'PartialFailure';

  constructor(
    override readonly cause: unknown,
    /** Computed attributes as they are now; checked against the schema. */
    readonly computed: Readonly<Record<string, unknown>>,
  ) {
    super(reasonOf(cause));
  }
}

/** The errors of independent checks, each of which becomes a diagnostic. */
export class Refusals extends AggregateError {}

/** Checks every item in turn, so that one plan reports all that is wrong. @throws Refusals */
export async function checkAll<T>(items: Iterable<T>, check: (item: T) => unknown): Promise<void> {
  const errors: unknown[] = [];
  for (const item of items) {
    try {
      await check(item);
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw new Refusals(errors);
}

/** An error as Terraform prints it: operational ones with code and fix, others with what was being done. */
export function failureDiagnostic(error: unknown, doing: string): Diagnostic {
  const cause = error instanceof PartialFailure ? error.cause : error;
  if (cause instanceof QuorateError) {
    return { severity: 'ERROR', summary: `${cause.code}: ${cause.message}`, detail: cause.fix };
  }
  const failure = diagnostic('ERROR', maskShapes(reasonOf(cause)), `This happened while ${doing}.`);
  return cause instanceof Interrupted ? { ...failure, isInterruption: true } : failure;
}

export function diagnostic(
  severity: Diagnostic['severity'],
  summary: string,
  detail: string,
  steps?: readonly PathStep[],
): Diagnostic {
  return {
    severity,
    summary: visible(summary),
    detail: visible(detail),
    ...(steps && steps.length > 0 && { attribute: { steps } }),
  };
}
