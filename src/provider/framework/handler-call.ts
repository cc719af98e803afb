import type { CallContext, Diagnostic } from '../protocol/index.js';
import { diagnostic, failureDiagnostic, Refusals } from './failure.js';
import type { HandlerContext } from './handlers.js';

/** Runs the handler of one call and collects its diagnostics. */
export class HandlerCall<TContext> {
  readonly diagnostics: Diagnostic[] = [];

  constructor(
    private readonly context: CallContext,
    private readonly provider: TContext,
    private readonly resource: string,
  ) {}

  /** @throws the handler's error, or Interrupted. */
  run<T>(handler: (ctx: HandlerContext<TContext>) => T | Promise<T>): Promise<T> {
    return this.context.run(async (signal) =>
      handler({
        provider: this.provider,
        signal,
        progress: (line, phase) => this.context.progress(line, phase ? `${this.resource}:${phase}` : this.resource),
        warn: (summary, detail = '') => void this.diagnostics.push(diagnostic('WARNING', summary, detail)),
      }),
    );
  }

  fail(error: unknown, doing: string): void {
    if (error instanceof Refusals) for (const one of error.errors) this.fail(one, doing);
    else this.diagnostics.push(failureDiagnostic(error, doing));
  }
}
