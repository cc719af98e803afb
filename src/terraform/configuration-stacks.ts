import { readFileSync } from 'node:fs';
import * as z from 'zod';
import { ADMINISTRATORS, hasCode } from '../schema/index.js';
import { lastConfigurations, type SynthesisedStack } from './synthesis.js';

const configurationStack = z.looseObject({
  '//': z.object({ metadata: z.object({ stackName: z.string() }) }),
  variable: z.looseObject({
    quorate_environment: z.object({ validation: z.array(z.object({ condition: z.string() })) }),
  }),
  locals: z.looseObject({ quorate_state_with: z.string().optional() }).optional(),
});

/** The configuration stacks of the project's last synthesis; none if there was none. */
export function configurationStacks(root: string, output?: string) {
  return synthesized(root, output).flatMap((stack) => configurationStackOf(stack) ?? []);
}

/** Undefined if this synthesized stack is not a configuration stack. */
export function configurationStackIn({ configurationFile }: Pick<SynthesisedStack, 'configurationFile'>) {
  return configurationStackOf(JSON.parse(readFileSync(configurationFile, 'utf8')));
}

function configurationStackOf(stack: unknown) {
  const configuration = configurationStack.safeParse(stack).data;
  if (configuration === undefined) return undefined;
  return {
    name: configuration['//'].metadata.stackName,
    environment: /"(.+)"/.exec(configuration.variable.quorate_environment.validation[0]?.condition ?? '')?.[1],
    /** Original name of the environment whose state takes this stack's along when it moves. */
    stateWith: configuration.locals?.quorate_state_with,
    /** Whether it asks for the samples, and does not just have them by default. */
    wantsSamples: configuration.locals?.['quorate_samples'] === true,
    /** Whether it may create policies that cannot be compared with the cluster's. */
    allowsUncheckedPolicies: configuration.locals?.['quorate_unchecked_policies'] === true,
    configuration,
  };
}

/** Name of the stack that declares an environment's administrators. */
export function administratorsStack(root: string, environment: string): string | undefined {
  return configurationStacks(root).find(
    (stack) => stack.environment === environment && ADMINISTRATORS.variable in stack.configuration.variable,
  )?.name;
}

function synthesized(root: string, output?: string): readonly unknown[] {
  try {
    return lastConfigurations(root, output);
  } catch (error) {
    // Stacks may have been synthesized as HCL.
    if (error instanceof SyntaxError || hasCode(error, 'ENOENT', 'QRT-PROJECT')) return [];
    throw error;
  }
}
