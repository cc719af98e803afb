// The digest by which a deploy recognizes the stack that an offline review has seen.
import { scryptSync } from 'node:crypto';
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { PlanDocument } from '../../review/index.js';
import { withUnixLineEnds } from '../../schema/index.js';
import { PROVIDER } from '../../schema/resources/index.js';
import { without } from './configuration.js';
import { fileDigest, omittedParts, portable, type SynthesizedStack } from './revision.js';
import { expressionsIn } from './templates.js';

/** What a stack declares, with the contents of its files. Read it before an offline plan overwrites the directory. */
export function declarationOf(synthesized: SynthesizedStack): unknown {
  const { terraform: _, provider, ...blocks } = synthesized.stack;
  const files = pathsReadBy(blocks)
    .map((path) => resolve(synthesized.dir, path))
    .map((file) => (statSync(file, { throwIfNoEntry: false })?.isFile() ? fileDigest(file) : null));
  return [blocks, without(provider, [PROVIDER.name]), omittedParts(synthesized), ...files];
}

/** The literal paths in calls of `file` and its relatives. A provisioner's SSH key is not in a reviewer's checkout. */
function pathsReadBy(blocks: unknown): string[] {
  const evaluated = JSON.parse(JSON.stringify(blocks, (key, value) => (key === 'connection' ? undefined : value)));
  const sources = expressionsIn(evaluated).join('\n');
  const calls = sources.replace(/\$\{path\.\w+\}/g, '.').matchAll(/\b(?:template)?file\w*\(\s*"([^"$]+)"/g);
  return [...calls].flatMap(([, path]) => path ?? []);
}

/**
 * Identifies a declaration and the values of these variables in a plan, in any checkout. It is slow to compute, because it
 * is published, and a stack may have a secret in its configuration.
 *
 * @param root the project's directory
 */
export function stackDigest(
  root: string,
  declaration: unknown,
  plan: PlanDocument,
  variables: readonly string[],
): string {
  // A plan has each value as it was given: `3` from a file, and `"3"` from the command line.
  const asText = (_: string, value: unknown) => (typeof value === 'object' ? value : String(value));
  const values = variables.map((name) => [name, plan.variables?.[name]?.value ?? null]);
  const text =
    JSON.stringify(withUnixLineEnds(declaration)) +
    values.map((one) => JSON.stringify(withUnixLineEnds(one), asText)).join();
  return scryptSync(portable(text, root), 'quorate', 32).toString('hex');
}
