import { Listr, type ListrTask } from 'listr2';

interface Running {
  readonly key: string;
  readonly title: string;
  readonly outcome: Promise<string>;
  readonly resolve: (detail: string) => void;
  readonly reject: (error: Error) => void;
  /** Lines that came before the step was drawn. */
  readonly early: string[];
  /** Shows a line below the step. */
  output: (line: string) => void;
}

/** Number of lines that stay visible below a step. */
const OUTPUT_LINES = 8;

/**
 * Shows steps on a terminal as they start. Steps that start while a list is running appear in the next list, because
 * nobody knows in advance how many steps there will be.
 */
export class LiveList {
  /** Keys can repeat. */
  private readonly running: Running[] = [];
  private waiting: Running[] = [];
  private drawing: Promise<void> = Promise.resolve();

  start(key: string, title: string): void {
    const { promise, resolve, reject } = deferred<string>();
    const early: string[] = [];
    const step: Running = { key, title, outcome: promise, resolve, reject, early, output: (line) => early.push(line) };
    this.running.push(step);
    this.waiting.push(step);
    if (this.waiting.length === 1) this.afterwards(() => this.draw());
  }

  /** Shows a line about what a running step is doing. */
  detail(key: string, line: string): void {
    this.running.find((step) => step.key === key)?.output(line);
  }

  finish(key: string, detail: string): void {
    this.take(key)?.resolve(detail);
  }

  /** @param why - text that replaces the step's title */
  fail(key: string, why: string): void {
    this.take(key)?.reject(new Error(why));
  }

  /** Fails every step that has not ended. */
  failRest(why: string): void {
    for (const { title, reject } of this.running.splice(0)) reject(new Error(`${title}: ${why}`));
  }

  /** Runs some work after the current list and before the next one. */
  afterwards(work: () => void | Promise<void>): void {
    this.drawing = this.drawing.then(work);
  }

  /** Fails the steps that are still running, and resolves when everything has been shown. */
  async close(why: string): Promise<void> {
    this.failRest(why);
    await this.drawing;
  }

  /** Removes the oldest running step with this key. */
  private take(key: string): Running | undefined {
    const index = this.running.findIndex((step) => step.key === key);
    return index < 0 ? undefined : this.running.splice(index, 1)[0];
  }

  /** Draws one list of all steps that have started since the previous list. */
  private async draw(): Promise<void> {
    const steps = this.waiting;
    this.waiting = [];
    const tasks = steps.map(
      (step): ListrTask => ({
        title: step.title,
        task: async (_, task) => {
          step.output = (line) => {
            task.output = line;
          };
          for (const line of step.early.slice(-OUTPUT_LINES)) step.output(line);
          task.title = `${step.title}${await step.outcome}`;
        },
        rendererOptions: { outputBar: OUTPUT_LINES },
      }),
    );
    const list = new Listr(tasks, {
      concurrent: true,
      exitOnError: false,
      renderer: 'default',
      registerSignalListeners: false,
    });
    // The list shows which step failed; the caller reports what that means.
    await list.run().catch(() => undefined);
  }
}

function deferred<T>() {
  let resolve: (value: T) => void = () => undefined;
  let reject: (error: Error) => void = () => undefined;
  const promise = new Promise<T>((yes, no) => {
    resolve = yes;
    reject = no;
  });
  promise.catch(() => undefined);
  return { promise, resolve, reject };
}
