// Adds existing objects to a state. `terraform import` needs an importer and a declaration, and some have neither.
import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { privateDir } from './private-directory.js';
import { planningFailed, runTerraform, type TerraformOptions } from './run.js';

/** An instance of a managed resource of the root module. The next refresh reads the attributes that it does not have. */
export interface StateObject {
  readonly type: string;
  readonly name: string;
  /** @default the resource has neither `count` nor `for_each` */
  readonly index?: string | number | undefined;
  /** Of the resource's schema. @default 0 */
  readonly version?: number;
  readonly attributes: Readonly<Record<string, unknown>>;
  /** Addresses of the resources that are destroyed after it. @default none */
  readonly dependencies?: readonly string[];
}

const state = z.looseObject({
  version: z.literal(4),
  lineage: z.string(),
  serial: z.number(),
  resources: z.array(z.looseObject({ instances: z.array(z.looseObject({})) })),
});

export function addressOf({ type, name, index }: Pick<StateObject, 'type' | 'name' | 'index'>): string {
  return `${type}.${name}${index === undefined ? '' : `[${JSON.stringify(index)}]`}`;
}

/**
 * Replaces any instance at the same address. Terraform rejects the write if somebody else has written in between.
 *
 * @param provider its source address
 * @throws QuorateError `QRT-REVIEW-PLAN`
 */
export async function addToState(
  stack: TerraformOptions,
  provider: string,
  objects: readonly StateObject[],
): Promise<void> {
  const pulled = /^\{$.*^\}$|^\{.*\}$/ms.exec(await terraform(stack, ['state', 'pull']))?.[0];
  const next = state.parse(pulled ? JSON.parse(pulled) : { version: 4, lineage: '', serial: 0, resources: [] });
  for (const { type, name, index, version = 0, attributes, dependencies } of objects) {
    const known = next.resources.find(
      (one) => one['mode'] === 'managed' && !one['module'] && one['type'] === type && one['name'] === name,
    );
    const instance = { index_key: index, schema_version: version, attributes, dependencies };
    if (known) known.instances = [...known.instances.filter((one) => one['index_key'] !== index), instance];
    else
      next.resources.push({ mode: 'managed', type, name, provider: `provider["${provider}"]`, instances: [instance] });
  }
  const scratch = privateDir('state');
  try {
    const file = join(scratch.path, 'terraform.tfstate');
    await writeFile(file, JSON.stringify({ ...next, lineage: next.lineage || randomUUID(), serial: next.serial + 1 }));
    await terraform(stack, ['state', 'push', file]);
  } finally {
    scratch.remove();
  }
}

async function terraform(stack: TerraformOptions, args: readonly string[]): Promise<string> {
  const { succeeded, output, stateError } = await runTerraform(args, stack);
  if (succeeded) return output;
  throw planningFailed('existing objects could not be added to the state', stateError ?? output.replace(/^\{.*/ms, ''));
}
