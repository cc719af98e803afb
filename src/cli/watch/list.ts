import { type JournalEntry, WHOLE } from '../../state/index.js';
import { LiveList } from '../render/live-list.js';
import type { Outcome } from './follow.js';
import { detailOf, interruptedLine } from './lines.js';
import type { OperationView } from './view.js';

/** A live list on a terminal. The operation plans again after every step, so the steps come one by one. */
export class ListView implements OperationView {
  private readonly list = new LiveList();

  constructor(private readonly print: (line: string) => void) {}

  entry(entry: JournalEntry): void {
    const { step, state } = entry;
    if (step === WHOLE) this.headline(entry);
    else if (state === 'started') this.list.start(step, `${step}${detailOf(entry)}`);
    else if (state === 'done') this.list.finish(step, detailOf(entry));
    else this.list.fail(step, `${step}${detailOf(entry)}`);
  }

  ended(operation: string, outcome: Outcome): void {
    this.list.failRest('no end was recorded');
    if (outcome === 'interrupted') this.list.afterwards(() => this.print(interruptedLine(operation)));
  }

  async close(): Promise<void> {
    await this.list.close('still in progress');
  }

  private headline(entry: JournalEntry): void {
    const { kind, who, state, when } = entry;
    const text = state === 'started' ? `${kind} of ${who}, started ${when}` : `${kind} ${state}${detailOf(entry)}`;
    this.list.afterwards(() => this.print(text));
  }
}
