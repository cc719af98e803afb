import type { JournalEntry } from '../../state/index.js';
import type { Outcome } from './follow.js';

/** Shows operations as they go. Calls come in the order of the journal. */
export interface OperationView {
  entry(entry: JournalEntry): void;
  ended(operation: string, outcome: Outcome): void;
  /** Resolves when everything has been shown. */
  close(): Promise<void>;
}
