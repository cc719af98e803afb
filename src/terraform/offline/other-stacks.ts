// CDKTF passes an attribute from one stack of an app to another as an output, which the second reads from the first's state.
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { placeholderFor } from '../../schema/index.js';
import { type StackConfiguration, without } from './configuration.js';
import { readStack, type SynthesizedStack } from './revision.js';
import { rewriteTemplates } from './templates.js';

const SOURCE = /^cross-stack-reference-input-([\w-]+)$/;
const REFERENCE = /(?<![\w.-])data\.terraform_remote_state\.([\w-]+)\.outputs\.([\w-]+)/g;
const ATTRIBUTE = /^\$\{([\w.-]+)\}$/;

/**
 * Gives each such attribute a placeholder with its name, so that a review can say which one is meant. Call it before an
 * offline plan overwrites the other stack's directory.
 */
export function withOtherStacks({ root, dir, stack }: SynthesizedStack): StackConfiguration {
  const sources = stack.data['terraform_remote_state'] ?? {};
  const outputs = new Map<string, StackConfiguration['output']>();
  for (const [name, source] of Object.entries(sources)) {
    const [, id] = SOURCE.exec(name) ?? [];
    const other = id === undefined ? undefined : readStack({ root, dir: join(dir, '..', id) }).stack;
    if (other && isDeepStrictEqual(source, sourceFor(other))) outputs.set(name, other.output);
  }
  if (outputs.size === 0) return stack;
  const named = (reference: string, source: string, output: string) => {
    const [, attribute] = ATTRIBUTE.exec(String(outputs.get(source)?.[output]?.['value'])) ?? [];
    return attribute === undefined ? reference : `"${placeholderFor(attribute)}"`;
  };
  const rewritten = rewriteTemplates(stack, { expression: (text) => text.replace(REFERENCE, named) });
  const text = JSON.stringify(rewritten);
  const unused = [...outputs.keys()].filter((name) => !text.includes(`terraform_remote_state.${name}`));
  const rest = without(sources, unused) as typeof sources;
  return { ...rewritten, data: { ...rewritten.data, terraform_remote_state: rest } };
}

/** The data source that reads the state of this stack, and no other. */
function sourceFor({ terraform }: StackConfiguration) {
  const [backend, settings] = Object.entries(terraform['backend'] ?? {})[0] ?? [];
  return { backend, config: without(settings ?? {}, ['use_lockfile']), workspace: '${terraform.workspace}' };
}
