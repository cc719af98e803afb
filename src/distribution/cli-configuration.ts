import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { PROVIDER, terraformToolOf } from '../schema/resources/index.js';

type Variables = Readonly<Record<string, string | undefined>>;

/**
 * What to add to a `provider_installation` block so that our provider is found beside the stack. With its host, because
 * OpenTofu takes a source without one for a source of its own registry.
 */
export const MIRROR_FIX =
  `Add to that block: filesystem_mirror { path = "terraform.d/plugins" include = ["${PROVIDER.source}"] }, and ` +
  `exclude = ["${PROVIDER.source}"] to its other methods.`;

/**
 * Why Terraform, or OpenTofu, will not find our provider beside the stack, or null when it will: a
 * `provider_installation` block in the user's own configuration switches implied mirrors off.
 */
export function mirrorObstacle(environment: Variables): string | null {
  const file = obstructingFile(environment);
  if (file === null) return null;
  return `${file} has a provider_installation block, which keeps Terraform from looking for providers next to the stack. ${MIRROR_FIX}`;
}

/**
 * The configuration file whose `provider_installation` block leaves our provider out, or null.
 *
 * @param source - the provider as the configuration requires it; without a host it is in the program's own registry
 */
export function obstructingFile(environment: Variables, source: string = PROVIDER.source): string | null {
  const registry = isOpenTofu(environment) ? 'registry.opentofu.org' : 'registry.terraform.io';
  const full = (name: string) => (name.split('/').length === 2 ? `${registry}/${name}` : name);
  return configurationFiles(environment).find((file) => !finds(file, (name) => full(name) === full(source))) ?? null;
}

const isOpenTofu = (environment: Variables) => terraformToolOf(environment) === 'opentofu';

/**
 * The user's CLI configuration files, found as Terraform and OpenTofu find them: only the file that a variable names,
 * if one does; else the file in the home directory and every `*.tfrc` in the configuration directory.
 */
export function configurationFiles(environment: Variables): readonly string[] {
  const named = environment['TF_CLI_CONFIG_FILE'] || environment['TERRAFORM_CONFIG'];
  if (named) return existsSync(named) ? [named] : [];
  const home = environment['HOME'] || homedir();
  const tofu = isOpenTofu(environment);
  const opentofu = tofu && environment['XDG_CONFIG_HOME'] && path.join(environment['XDG_CONFIG_HOME'], 'opentofu');
  const main = [
    ...(tofu ? [path.join(home, '.tofurc')] : []),
    path.join(home, '.terraformrc'),
    ...(opentofu ? [path.join(opentofu, 'tofurc')] : []),
  ].find((file) => existsSync(file));
  const dir = [path.join(home, '.terraform.d'), ...(opentofu ? [opentofu] : [])].find((each) => existsSync(each));
  return [...(main === undefined ? [] : [main]), ...(dir === undefined ? [] : filesOf(dir))];
}

function filesOf(dir: string): readonly string[] {
  const names = readdirSync(dir).filter((name) => /\.tfrc(\.json)?$/.test(name));
  return names.toSorted().map((name) => path.join(dir, name));
}

/** Whether the file has no `provider_installation` block, or one that names our provider. */
function finds(file: string, isOurs: (name: string) => boolean): boolean {
  const text = readFileSync(file, 'utf8').replace(/\/\*[\s\S]*?\*\/|^\s*(#|\/\/).*$/gm, '');
  if (!/^\s*\{?\s*"?provider_installation"?\s*[:{]/m.test(text)) return true;
  return Array.from(text.matchAll(/"([^"\s]+)"/g), ([, name = '']) => name).some(isOurs);
}
