import { type JournalEntry, WHOLE } from '../../state/index.js';
import type { Outcome } from './follow.js';
import type { OperationView } from './view.js';

/** Prints one line per entry, for logs and pipes. */
export class LinesView implements OperationView {
  constructor(private readonly print: (line: string) => void) {}

  entry(entry: JournalEntry): void {
    this.print(entryLine(entry));
  }

  ended(operation: string, outcome: Outcome): void {
    if (outcome === 'interrupted') this.print(interruptedLine(operation));
  }

  async close(): Promise<void> {}
}

/** `2026-01-31T12:00:00.000Z done join b-…: reason (voters 2, quorum 2, tolerance 0)`. */
export function entryLine(entry: JournalEntry): string {
  const what = entry.step === WHOLE ? `${entry.kind} of ${entry.who}` : entry.step;
  return `${entry.when} ${entry.state.padEnd(7)} ${what}${detailOf(entry)}`;
}

/** Details of an entry beside its step: the reason, the result, and the voters afterwards. */
export function detailOf({ state, reason, result, voters, quorum, tolerance }: JournalEntry): string {
  const why = state === 'started' && reason ? `: ${reason}` : '';
  const outcome = result ? `: ${result}` : '';
  const after = state === 'done' && voters !== undefined;
  return `${why}${outcome}${after ? ` (voters ${voters}, quorum ${quorum}, tolerance ${tolerance})` : ''}`;
}

/** The message for an operation that has no recorded end. */
export function interruptedLine(operation: string): string {
  return `${operation} was interrupted: its process is gone. The next deploy continues from where the cluster is.`;
}
