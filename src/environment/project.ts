import { existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { deployCommand, environmentName, QuorateError } from '../schema/index.js';
import { type Environment, openEnvironment } from './environment.js';
import { environmentPaths } from './paths.js';
import { locationsOf } from './store-locations.js';

/**
 * Opens an environment of the project that `cwd` is in. The environment need not be deployed.
 *
 * @throws QuorateError `QRT-ENVIRONMENT` when the name is not valid.
 */
export function environmentOf(cwd: string, name: string): Environment {
  if (isAppliedIn(cwd, validName(name))) return openEnvironment(cwd, name);
  return openEnvironment(findProjectDir(cwd), originalName(cwd, name));
}

/** The name that an environment was created with, which differs after `quorate rename`. */
export function originalName(cwd: string, name: string): string {
  return renamesOf(cwd).find(([stack]) => stack === name)?.[1] ?? name;
}

/** The id that the stack of an environment has, or is to get, after `quorate rename`. */
export function stackName(cwd: string, name: string): string {
  return renamesOf(cwd).find(([, original]) => original === name)?.[0] ?? name;
}

function renamesOf(cwd: string): readonly (readonly [stack: string, original: string])[] {
  return Object.entries(locationsOf(findProjectDir(cwd)).renamed);
}

/** Whether this directory is a configuration in HCL that has the environment. It may lie inside a CDKTF project. */
function isAppliedIn(dir: string, name: string): boolean {
  return existsSync(environmentPaths(dir, name).home) && readdirSync(dir).some((file) => file.endsWith('.tf'));
}

/** @throws QuorateError `QRT-ENVIRONMENT` when the name is not valid. */
export function validName(name: string): string {
  if (environmentName.safeParse(name).success) return name;
  throw new QuorateError(
    'QRT-ENVIRONMENT',
    `"${name}" is not the name of an environment: expected 1 to 31 lower-case letters, digits and dashes`,
    'Environments are the stacks of the project: specify one of them.',
  );
}

/** The nearest directory upwards that is a CDKTF project, or the directory itself. */
export function findProjectDir(cwd: string): string {
  for (let dir = cwd; ; dir = dirname(dir)) {
    if (existsSync(join(dir, 'cdktf.json'))) return dir;
    if (dirname(dir) === dir) return cwd;
  }
}

/** The error for an environment that is not deployed. */
export function notDeployed({ name, paths }: Environment): QuorateError {
  const others = environmentsIn(paths.root).filter((other) => other !== name);
  const here = others.length === 0 ? '' : ` Environments here: ${others.join(', ')}.`;
  return new QuorateError(
    'QRT-NOT-DEPLOYED',
    `${name} has no cluster here: nothing was deployed from this project, or it was destroyed`,
    `If somebody else deployed it, get its store from them first (.quorate/${name}), or pull the cdktf.json that \`quorate store move\` wrote. Otherwise deploy it with \`${deployCommand(name)}\`, or run the command in the project's directory.${here}`,
  );
}

/** Names of the environments below this directory to which a cluster was deployed. */
export function environmentsIn(root: string): string[] {
  if (!existsSync(root)) return [];
  const names = readdirSync(root, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return names.map(({ name }) => name).filter((name) => existsSync(join(root, name, 'cluster', 'spec')));
}
