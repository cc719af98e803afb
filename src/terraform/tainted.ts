import { readFileSync } from 'node:fs';
import { execa } from 'execa';
import * as z from 'zod';
import type { StoredObject } from '../platforms/index.js';
import { runTerraform, type TerraformOptions, terraformBinary } from './run.js';
import { stateWrapper } from './shared-state.js';
import type { SynthesisedStack } from './synthesis.js';

const state = z.object({
  resources: z
    .array(
      z.object({
        module: z.string().optional(),
        type: z.string(),
        name: z.string(),
        instances: z.array(
          z.object({
            index_key: z.union([z.string(), z.number()]).optional(),
            status: z.string().optional(),
            attributes: z.object({ id: z.string().nullish(), region: z.string().nullish() }).nullish(),
          }),
        ),
      }),
    )
    .default([]),
});

const configuration = z.object({
  provider: z.record(z.string(), z.array(z.object({ region: z.string().optional() })).catch([])).optional(),
});

/** An object whose creation failed half way, so that Terraform wants to replace it. */
interface HalfMade extends StoredObject {
  readonly address: string;
}

/** Addresses that Terraform would have to destroy, which the stack forbids: the reason why a plan failed. */
export function forbiddenIn(output: string): readonly string[] {
  return [...output.matchAll(/Resource\s+(\S+)\s+has\s+lifecycle\.prevent_destroy/g)].map(
    ([, address = '']) => address,
  );
}

/**
 * Finds out whether a plan failed only because protected objects count as half made. Terraform would replace them, and
 * their protection forbids that forever.
 *
 * @param output of Terraform
 */
export async function taintedIn(
  stack: SynthesisedStack,
  output: string,
  env = process.env,
): Promise<readonly HalfMade[]> {
  const forbidden = forbiddenIn(output);
  if (forbidden.length === 0) return [];
  const [program, ...words] = [...stateWrapper(stack.dir), terraformBinary(env), 'state', 'pull'];
  const pulled = await execa(program, words, { cwd: stack.dir, env, extendEnv: false, reject: false, stdin: 'ignore' });
  if (pulled.exitCode !== 0) return [];
  const { provider } = configuration.parse(JSON.parse(readFileSync(stack.configurationFile, 'utf8')));
  const all = state.parse(JSON.parse(pulled.stdout)).resources.flatMap(({ module, type, name, instances }) =>
    instances
      .filter(({ status }) => status === 'tainted')
      .map(({ index_key: key, attributes }) => ({
        type,
        address: `${module ? `${module}.` : ''}${type}.${name}${key === undefined ? '' : `[${JSON.stringify(key)}]`}`,
        id: attributes?.id ?? '',
        region: attributes?.region ?? provider?.[type.slice(0, type.indexOf('_'))]?.[0]?.region ?? '',
      })),
  );
  const found = all.filter(({ address }) => forbidden.includes(address));
  return found.length === forbidden.length ? found : [];
}

/** The way out, for people who want to do it manually. */
export function wayOut(found: readonly HalfMade[], env: NodeJS.ProcessEnv): string {
  const commands = found.map(({ address }) => `  ${terraformBinary(env)} untaint '${address}'`);
  return `Their creation failed half way, so Terraform would replace them. \`quorate deploy\` keeps those that are complete. To do that manually, in the directory of the stack:\n${commands.join('\n')}`;
}

/**
 * Has Terraform keep these objects, if each of them is whole. It locks the state for that.
 *
 * @returns whether all are kept now
 */
export async function keepWhole(
  stack: TerraformOptions,
  found: readonly HalfMade[],
  isWhole: (object: StoredObject) => Promise<boolean>,
): Promise<boolean> {
  for (const object of found) if (!(await isWhole(object))) return false;
  for (const { address } of found) {
    if (!(await runTerraform(['untaint', '-no-color', address], stack)).succeeded) return false;
  }
  return found.length > 0;
}
