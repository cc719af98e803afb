// One stack as one revision of the project synthesizes it.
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

/** A stack's directory with the configuration that synthesis has written there. */
export interface SynthesizedStack extends Pick<Revision, 'root' | 'dir'> {
  readonly stack: StackConfiguration;
}

/** The configuration is empty if the revision has no such stack. */
export function readStack({ root, dir }: Pick<Revision, 'root' | 'dir'>): SynthesizedStack {
  const file = join(dir, CONFIGURATION_FILE);
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '{}';
  const json: unknown = JSON.parse(text, (key, value) => (key === '//' ? undefined : value));
  return { root, dir, stack: stackConfiguration.parse(json) };
}

/** Names of the files in a directory that Terraform reads as configuration. */
export function configurationFilesIn(dir: string, recursive = false): string[] {
  const names = existsSync(dir) ? readdirSync(dir, { recursive, encoding: 'utf8' }) : [];
  return names.filter((name) => /\.(?:tf|tofu)(?:\.json)?$/.test(name)).sort();
}

/** The same with either kind of line ends, which git may convert. */
export function fileDigest(file: string): string {
  return hexSha256(withUnixLineEnds(readFileSync(file, 'latin1')));
}

/** What an offline plan leaves out of a stack, by a name for reviewers. */
export function omittedParts({ root, dir, stack }: SynthesizedStack): Record<string, unknown> {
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
    return [`module.${name}`, configurationFilesIn(local, true).map((file) => fileDigest(join(local, file)))];
  });
  const ofFiles = configurationFilesIn(dir)
    .filter((name) => name !== CONFIGURATION_FILE)
    .map((name) => [name, fileDigest(join(dir, name))]);
  const text = JSON.stringify({ ...parts, ...Object.fromEntries([...ofResources, ...ofModules, ...ofFiles]) });
  // A workstation may still have its state in a build directory.
  return JSON.parse(portable(text, root).replace(/"(?:\.\.\/)+(?=\.quorate\/)/g, '"'));
}

/** The parts that an offline plan leaves out, and in which the revisions differ. */
export function omittedDifferences(base: SynthesizedStack, head: SynthesizedStack): string[] {
  const [before, after] = [omittedParts(base), omittedParts(head)];
  const isNew = !existsSync(join(base.dir, CONFIGURATION_FILE));
  const settings = isNew ? Object.keys(head.stack.terraform) : [];
  return Object.keys(without({ ...before, ...after }, settings)).filter(
    (name) => !isDeepStrictEqual(before[name], after[name]),
  );
}

/** Makes the paths in a JSON text relative to the project. */
export function portable(json: string, root: string): string {
  return json.replaceAll(JSON.stringify(`${root}/`).slice(0, -1), '"./');
}
