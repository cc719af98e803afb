import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as z from 'zod';
import { recordApply } from '../environment/index.js';
import { type CommandIO, tryParseJson } from '../lib/index.js';
import { type PlanMask, planMaskOf } from '../review/index.js';
import { APPROVED_BY, PROGRESS_FILE, type RunOptions, runVariables } from '../schema/index.js';
import { Heartbeat } from './heartbeat.js';
import { FileTail, runTerraform } from './run.js';
import type { StackPlan } from './stack-plan.js';

/** Shows the progress of an apply. */
export interface ApplyView {
  /** Terraform begins to create, change or destroy a resource. */
  started(address: string, action: string): void;
  finished(address: string, action: string, seconds: number): void;
  failed(address: string, action: string): void;
  /** The change stopped on purpose. @param awaited see {@link awaitedBy} */
  waits(address: string, action: string, awaited: string): void;
  /** A progress message of the Quorate provider, with the phase if it is a step of a convergence. */
  progress(line: string, phase?: string): void;
  /** Whether such a message would be left out. @default all are shown */
  hides?(phase?: string): boolean;
  /** Resolves when everything has been shown. */
  close(): Promise<void>;
}

export interface Applied {
  readonly succeeded: boolean;
  readonly interrupted: boolean;
  /** Terraform's errors and warnings in full. Here and below, what the review of the plan masks is masked, too. */
  readonly problems: readonly string[];
  /** Those of the problems that are errors. */
  readonly errors: readonly string[];
  /** Terraform's whole output, as readable lines. */
  readonly log: string;
  /** Outputs that are not sensitive, by name. */
  readonly outputs: Readonly<Record<string, unknown>>;
  readonly seconds: number;
}

/** Errors with which a deploy stops on purpose, and what it waits for then. */
const WAITS = { 'QRT-UNSEAL-NEEDED': 'its share holders', 'QRT-KEYS-WITHOUT-CLUSTER': 'a restore' };

/** What a deploy that ends with this error waits for; undefined if the error is a failure. */
export function awaitedBy(error: string): string | undefined {
  return Object.entries(WAITS).find(([code]) => error.includes(code))?.[1];
}

const hook = z.object({
  resource: z.object({ addr: z.string() }),
  action: z.string().default(''),
  elapsed_seconds: z.number().default(0),
});

const diagnostic = z.object({
  severity: z.string(),
  summary: z.string(),
  detail: z.string().default(''),
  address: z.string().optional(),
});

/** Terraform's machine-readable log: https://developer.hashicorp.com/terraform/internals/machine-readable-ui */
const event = z.object({
  '@message': z.string().default(''),
  type: z.string().default(''),
  hook: z.unknown().optional(),
  diagnostic: z.unknown().optional(),
  outputs: z.unknown().optional(),
});

const outputValues = z.record(
  z.string(),
  z.object({ sensitive: z.boolean().default(false), value: z.unknown().optional() }),
);

/**
 * Applies exactly this plan and shows its progress.
 *
 * @param approved who approved it, for the journal; undefined when nobody did
 * @param variables further variables for the provider
 */
export async function applyPlan(
  plan: StackPlan,
  shown: ApplyView,
  onInterrupt: () => void,
  approved?: string,
  options: RunOptions = {},
): Promise<Applied> {
  const started = performance.now();
  const scratch = mkdtempSync(join(tmpdir(), 'quorate-progress-'));
  const file = join(scratch, 'progress');
  writeFileSync(file, '', { mode: 0o600 });
  const mask = planMaskOf(plan.json);
  const view = new WatchedView(shown);
  const progress = new FileTail(file, (line) => {
    const [, phase, said = line] = /^[^\s:]+(?::(\S+))? (.*)$/.exec(line) ?? [];
    view.progress(said, phase);
  });
  const problems: string[] = [];
  const errors: string[] = [];
  const log: string[] = [];
  let outputs: Applied['outputs'] = {};
  // Only the cluster's error tells a wait from a failure, and Terraform prints errors last.
  const stopped: z.output<typeof hook>[] = [];
  const onLine = (line: string): void => {
    const said = eventOf(line);
    log.push(mask.message(said ? said['@message'] : line));
    if (!said) return;
    const resource = hook.safeParse(said.hook).data;
    if (said.type === 'apply_errored' && resource && isCluster(resource.resource.addr)) stopped.push(resource);
    else if (resource) show(view, said.type, resource, mask);
    const problem = said.type === 'diagnostic' ? diagnostic.safeParse(said.diagnostic).data : undefined;
    if (problem) {
      const text = diagnosticText(problem, mask);
      log.push(text);
      problems.push(text);
      if (problem.severity === 'error') errors.push(text);
    }
    if (said.type === 'outputs') outputs = plainOutputs(said.outputs, mask);
  };
  let forget = (): void => undefined;
  try {
    const args = ['apply', '-input=false', '-json', plan.file];
    const { provider, dir } = plan;
    const own = {
      ...runVariables(options),
      [PROGRESS_FILE]: file,
      ...(approved !== undefined && { [APPROVED_BY]: approved }),
    };
    const env = { ...plan.env, ...own, ...(await provider.variablesToApply()) };
    const onStart = (pid: number) => {
      provider.handOver(pid, own);
      if (plan.paths) forget = recordApply(plan.paths, pid);
    };
    const run = await runTerraform(args, { dir, env, onStart, onLine, onInterrupt });
    const { succeeded, interrupted, stateError } = run;
    if (stateError) for (const list of [problems, errors]) list.push(`Error: ${stateError}`);
    // Interrupted work closes its journal and gives up the lock.
    await provider.end();
    const seconds = (performance.now() - started) / 1000;
    return { succeeded, interrupted, problems, errors, log: log.join('\n'), outputs, seconds };
  } finally {
    forget();
    progress.close();
    view.stop();
    for (const { resource, action } of stopped) showStop(shown, mask.name(resource.addr), action, errors);
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** The phase of a line that says what is still in progress. */
export const WAITING = 'waiting';

/** Passes progress on, and reports the resources in progress and their latest message when there is none for a while. */
class WatchedView implements Omit<ApplyView, 'waits' | 'close'> {
  readonly #heartbeat: Heartbeat;
  readonly #running: string[] = [];
  #latest = '';

  constructor(private readonly view: ApplyView) {
    this.#heartbeat = new Heartbeat(
      (line) => view.progress(line, WAITING),
      () => this.#awaited(),
    );
  }

  started(address: string, action: string): void {
    this.#running.push(describeChange(address, action));
    this.#heartbeat.reset();
    this.view.started(address, action);
  }

  finished(address: string, action: string, seconds: number): void {
    this.#ended(address, action);
    this.view.finished(address, action, seconds);
  }

  failed(address: string, action: string): void {
    this.#ended(address, action);
    this.view.failed(address, action);
  }

  progress(line: string, phase?: string): void {
    this.#latest = line;
    if (!this.view.hides?.(phase)) this.#heartbeat.reset();
    this.view.progress(line, phase);
  }

  stop(): void {
    this.#heartbeat.stop();
  }

  #ended(address: string, action: string): void {
    const index = this.#running.indexOf(describeChange(address, action));
    if (index >= 0) this.#running.splice(index, 1);
    if (this.#running.length === 0) this.#latest = '';
  }

  #awaited(): string {
    const [first, ...others] = this.#running;
    if (first === undefined) return 'Terraform';
    const more = others.length === 0 ? '' : ` and ${others.length} more`;
    return `Terraform to ${first}${more}${this.#latest && ` (latest: ${this.#latest})`}`;
  }
}

function show(
  view: WatchedView,
  type: string,
  { resource, action, elapsed_seconds }: z.output<typeof hook>,
  mask: PlanMask,
) {
  const address = mask.name(resource.addr);
  if (type === 'apply_start') view.started(address, action);
  else if (type === 'apply_complete') view.finished(address, action, elapsed_seconds);
  else if (type === 'apply_errored') view.failed(address, action);
}

/** Whether this is the address of a `quorate_cluster`. */
export function isCluster(address: string): boolean {
  return address.split('.').includes('quorate_cluster');
}

/** Shows a change that did not complete as a wait or as a failure. @param errors those of the whole apply */
export function showStop(view: ApplyView, address: string, action: string, errors: readonly string[]): void {
  const own = errors.filter((error) => error.endsWith(`(${address})`)).map(awaitedBy);
  const [awaited] = own;
  if (awaited === undefined || own.includes(undefined)) view.failed(address, action);
  else view.waits(address, action, awaited);
}

/** Parses an event of Terraform's JSON log; null for the plain lines that Terraform prints before that log begins. */
function eventOf(line: string): z.output<typeof event> | null {
  return event.safeParse(tryParseJson(line)).data ?? null;
}

function diagnosticText({ severity, summary, detail, address }: z.output<typeof diagnostic>, mask: PlanMask): string {
  const said = mask.message(detail === '' ? summary : `${summary}\n${detail}`);
  const where = address === undefined ? '' : `\n(${mask.name(address)})`;
  return `${severity === 'error' ? 'Error' : 'Warning'}: ${said}${where}`;
}

/** The outputs in a plan, for a deploy that applies nothing. */
export function outputsOf({ json }: StackPlan): Applied['outputs'] {
  const planned = z
    .object({ planned_values: z.object({ outputs: z.unknown().optional() }).optional() })
    .safeParse(json);
  return plainOutputs(planned.data?.planned_values?.outputs, planMaskOf(json));
}

function plainOutputs(outputs: unknown, mask: PlanMask): Record<string, unknown> {
  const values = Object.entries(outputValues.safeParse(outputs).data ?? {});
  return Object.fromEntries(
    values.filter(([, { sensitive }]) => !sensitive).map(([name, { value }]) => [name, mask.value(value)]),
  );
}

/** A change as a verb and its object, such as `destroy quorate_machine.a`. */
export function describeChange(address: string, action: string): string {
  return `${action === 'delete' ? 'destroy' : action} ${address}`;
}

/** Prints one line per event, for logs and pipes. */
export class LinesView implements ApplyView {
  constructor(protected readonly note: CommandIO['note']) {}

  started(address: string, action: string): void {
    this.note(`${describeChange(address, action)} …`);
  }

  finished(address: string, action: string, seconds: number): void {
    this.note(`${describeChange(address, action)}: done after ${seconds} s`);
  }

  failed(address: string, action: string): void {
    this.note(`${describeChange(address, action)}: FAILED`);
  }

  waits(address: string, action: string, awaited: string): void {
    this.note(`${describeChange(address, action)}: waits for ${awaited}`);
  }

  progress(line: string, _phase?: string): void {
    this.note(`  ${line}`);
  }

  async close(): Promise<void> {}
}
