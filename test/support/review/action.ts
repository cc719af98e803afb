import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';

const ROOT = join(import.meta.dirname, '../../..');

const step = z.object({
  id: z.string().optional(),
  if: z.string().optional(),
  uses: z.string().optional(),
  run: z.string().optional(),
  env: z.record(z.string(), z.string()).default({}),
});
const job = z.object({
  if: z.string().optional(),
  permissions: z.record(z.string(), z.string()),
  steps: z.array(step.extend({ with: z.record(z.string(), z.string().or(z.number()).or(z.boolean())).optional() })),
});

/** The composite action of this repository. */
export const action = z
  .object({
    inputs: z.record(z.string(), z.object({ default: z.string().optional() })),
    outputs: z.record(z.string(), z.object({ value: z.string() })),
    runs: z.object({ using: z.literal('composite'), steps: z.array(step) }),
  })
  .parse(parse(readFileSync(join(ROOT, 'action.yml'), 'utf8')));

/** How a workflow refers to the action in the installed package. */
export const OWN_ACTION = './node_modules/quorate';

/** The workflow that users copy. */
export const workflow = z
  .object({ on: z.record(z.string(), z.unknown()), jobs: z.record(z.string(), job) })
  .parse(parse(readFileSync(join(ROOT, 'docs/examples/workflow.yml'), 'utf8')));

/** What GitHub's runner knows when it fills in the expressions of a step of the action. */
export interface Known {
  readonly inputs: Readonly<Record<string, string>>;
  /** Outputs of the step `review`. */
  readonly outputs?: Readonly<Record<string, string>>;
  /** Directory of the action. */
  readonly actionPath: string;
  readonly temp: string;
}

/**
 * The script of one step of the action, and its variables. Expressions are filled in only there.
 *
 * @param name - id of the step, or one of its variables
 */
export function scriptOf(
  name: string,
  known: Known,
): { readonly script: string; readonly env: Record<string, string> } {
  const found = action.runs.steps.find(({ id, env }) => id === name || Object.hasOwn(env, name));
  if (found?.run === undefined) throw new Error(`no step ${name} with a script`);
  const filled = (expression: string): string => {
    const [, kind = '', key = ''] = /^(inputs|steps\.review\.outputs|runner|github)\.([\w-]+)$/.exec(expression) ?? [];
    if (kind === 'inputs') return known.inputs[key] ?? action.inputs[key]?.default ?? '';
    if (kind === 'runner') return known.temp;
    if (kind === 'github') return known.actionPath;
    return known.outputs?.[key] ?? '';
  };
  const env = Object.entries(found.env).map(([key, text]) => [
    key,
    text.replace(/\$\{\{\s*([^\s}]+)\s*\}\}/g, (_all, expression: string) => filled(expression)),
  ]);
  return { script: found.run, env: Object.fromEntries(env) };
}

/** The outputs that a step has written to the file `GITHUB_OUTPUT`. */
export function outputsIn(text: string): Readonly<Record<string, string>> {
  const lines = text.trim().split('\n');
  return Object.fromEntries(lines.map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]));
}
