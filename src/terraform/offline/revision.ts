// One stack as one revision of the project synthesizes it.
import { scryptSync } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { hexSha256 } from '../../lib/index.js';
import { withUnixLineEnds } from '../../schema/index.js';
import { PROVIDER } from '../../schema/resources/index.js';
import { type StackConfiguration, stackConfiguration, without } from './configuration.js';

export interface Revision {
  /** The project's directory. */
  readonly root: string;
  /** The stack's output directory. An offline plan overwrites its configuration. */
  readonly dir: string;
  /** Absolute paths, lowest precedence first. */
  readonly variableFiles: readonly string[];
}

export const CONFIGURATION_FILE = 'cdk.tf.json';

/** The configuration in a stack's directory; an empty one if the revision has no such stack. */
export function readConfiguration(dir: string): StackConfiguration {
  const file = join(dir, CONFIGURATION_FILE);
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '{}';
  return stackConfiguration.parse(JSON.parse(text, (key, value) => (key === '//' ? undefined : value)));
}

/** Names of the files in a directory that Terraform reads as configuration. */
export function configurationFilesIn(dir: string, recursive = false): string[] {
  const names = existsSync(dir) ? readdirSync(dir, { recursive, encoding: 'utf8' }) : [];
  return names.filter((name) => /\.(?:tf|tofu)(?:\.json)?$/.test(name)).sort();
}

/** What an offline plan leaves out of a stack, by a name for reviewers. */
function omittedParts({ root, dir }: Pick<Revision, 'root' | 'dir'>): Record<string, unknown> {
  const stack = readConfiguration(dir);
  const digestOf = (file: string) => hexSha256(readFileSync(file, 'utf8').replaceAll('\r\n', '\n'));
  const parts = {
    ...without(stack, Object.keys(stackConfiguration.shape)),
    ...stack.terraform,
    required_providers: without(stack.terraform.required_providers, [PROVIDER.name]),
    moved: stack.moved.filter((one) => JSON.stringify(one).includes('"module.')),
  };
  const ofResources = Object.entries(stack.resource).flatMap(([type, named]) =>
    Object.entries(named).flatMap(([name, body]) => {
      // With a placeholder, such a block may have no instances.
      const isConditional = /\b(?:data|module)\./.test(`${body['count']} ${body['for_each']}`);
      const hasCode = 'provisioner' in body || /"p(?:re|ost)condition"/.test(JSON.stringify(body['lifecycle'] ?? null));
      const omitted = isConditional || hasCode ? body : body['provider'];
      return omitted === undefined ? [] : [[`${type}.${name}`, omitted]];
    }),
  );
  const ofModules = Object.entries(stack.module).map(([name, { source }]) => {
    const local = resolve(dir, String(source));
    return [`module.${name}`, configurationFilesIn(local, true).map((file) => digestOf(join(local, file)))];
  });
  const ofFiles = configurationFilesIn(dir)
    .filter((name) => name !== CONFIGURATION_FILE)
    .map((name) => [name, digestOf(join(dir, name))]);
  const text = JSON.stringify({ ...parts, ...Object.fromEntries([...ofResources, ...ofModules, ...ofFiles]) });
  // A workstation may still have its state in a build directory.
  return JSON.parse(portable(text, root).replace(/"(?:\.\.\/)+(?=\.quorate\/)/g, '"'));
}

/** The parts that an offline plan leaves out, and in which the revisions differ. */
export function omittedDifferences(base: Revision, head: Revision): string[] {
  const [before, after] = [omittedParts(base), omittedParts(head)];
  const isNew = !existsSync(join(base.dir, CONFIGURATION_FILE));
  const settings = isNew ? Object.keys(readConfiguration(head.dir).terraform) : [];
  return Object.keys(without({ ...before, ...after }, settings)).filter(
    (name) => !isDeepStrictEqual(before[name], after[name]),
  );
}

/**
 * Identifies what a stack declares, in any checkout. It is slow to compute, because it is published, and a stack may have
 * a secret in its configuration.
 */
export function configurationDigest(revision: Pick<Revision, 'root' | 'dir'>): string {
  const { terraform: _, provider, ...blocks } = readConfiguration(revision.dir);
  const declared = withUnixLineEnds([blocks, without(provider, [PROVIDER.name]), omittedParts(revision)]);
  return scryptSync(portable(JSON.stringify(declared), revision.root), 'quorate', 32).toString('hex');
}

function portable(json: string, root: string): string {
  return json.replaceAll(JSON.stringify(`${root}/`).slice(0, -1), '"./');
}
