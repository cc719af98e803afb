import { maskShapes, QuorateError, reasonOf, visible, withDiskFix } from '../../schema/index.js';
import { type Diagnostic, Interrupted, type PathStep } from '../protocol/index.js';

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
export function failureDiagnostic(thrown: unknown, doing: string): Diagnostic {
  const error = withDiskFix(thrown, 'a local');
  if (error instanceof QuorateError) {
    return { severity: 'ERROR', summary: `${error.code}: ${error.message}`, detail: error.fix };
  }
  const failure = diagnostic('ERROR', maskShapes(reasonOf(error)), `This happened while ${doing}.`);
  return error instanceof Interrupted ? { ...failure, isInterruption: true } : failure;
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
