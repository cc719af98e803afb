import {
  chmodSync,
  constants,
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { PROVIDER } from '../schema/resources/index.js';
import { type ProviderPackage, providerPackage } from './provider-package.js';

/** Older packages stay for a while: another terminal may be applying with one of them. */
const KEPT_PACKAGES = 3;

const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386' };
const OWN_PLATFORM = `${process.platform}_${ARCHITECTURES[process.arch] ?? process.arch}`;

/** Terraform's names of platforms. A stack that was synthesized on one may be planned or applied on another. */
const PLATFORMS = ['darwin_amd64', 'darwin_arm64', 'linux_amd64', 'linux_arm64'];

/**
 * Puts a package where Terraform looks before it asks a registry: `terraform.d/plugins` in the directory it runs in.
 *
 * Files are copied, not linked: a rebuilt asset must not change a package that is in use.
 *
 * @param dir the stack's directory
 */
export function writeImpliedMirror(dir: string, provider: ProviderPackage): void {
  const versions = versionsIn(dir);
  writeVersion(versions, provider);
  prune(versions, provider.version);
}

/** The script that Node.js runs as this version of the provider, in the mirror of a stack's directory. */
export function mirroredScript(dir: string, version: string): string {
  return path.join(versionsIn(dir), version, OWN_PLATFORM, 'provider.mjs');
}

const versionsIn = (dir: string): string => path.join(dir, 'terraform.d', 'plugins', PROVIDER.source);

/** Puts a package into the directory of its provider in a mirror, beside other versions. */
function writeVersion(versions: string, provider: ProviderPackage): void {
  const target = path.join(versions, provider.version, OWN_PLATFORM);
  if (!isComplete(target, provider)) install(target, provider);
  for (const other of PLATFORMS) if (other !== OWN_PLATFORM) offer(path.join(versions, provider.version, other));
}

function isComplete(target: string, { files }: ProviderPackage): boolean {
  return files.every(({ name, size }) => statSync(path.join(target, name), { throwIfNoEntry: false })?.size === size);
}

/** Writes beside the target and renames, so that a half copied package is never run. */
function install(target: string, { files, launcher }: ProviderPackage): void {
  const draft = `${target}.${process.pid}.draft`;
  rmSync(draft, { recursive: true, force: true });
  for (const { name, from } of files) {
    const file = path.join(draft, name);
    mkdirSync(path.dirname(file), { recursive: true });
    if ('path' in from) copyFileSync(from.path, file, constants.COPYFILE_FICLONE);
    else writeFileSync(file, from.text);
  }
  chmodSync(path.join(draft, launcher), 0o755);
  rmSync(target, { recursive: true, force: true });
  renameSync(draft, target);
}

/** The package is a script that runs on every platform: directories of other platforms are links to this one's. */
function offer(link: string): void {
  if (existsSync(link)) return;
  const draft = `${link}.${process.pid}.draft`;
  symlinkSync(OWN_PLATFORM, draft);
  renameSync(draft, link);
}

function prune(versions: string, current: string): void {
  const others = readdirSync(versions)
    .filter((version) => version !== current)
    .map((version) => ({ dir: path.join(versions, version), age: statSync(path.join(versions, version)).mtimeMs }))
    .toSorted((a, b) => b.age - a.age);
  for (const { dir } of others.slice(KEPT_PACKAGES - 1)) rmSync(dir, { recursive: true, force: true });
}

/** The default registries of Terraform and of OpenTofu, for a provider source without a host. */
const HOSTS = ['registry.terraform.io', 'registry.opentofu.org'];

export interface InstalledProvider {
  /** The version to write into `required_providers`. */
  readonly version: string;
  /** The mirror. */
  readonly plugins: string;
  readonly dirs: readonly string[];
}

/**
 * Installs the provider where Terraform and OpenTofu look for it for every configuration of this user. It gets the
 * plain version of the release, because a range such as `~> 0.1` never matches a content-addressed version.
 *
 * @param plugins - directory of the mirror
 * @throws Error when the assets are not built
 */
export function installProvider(assets: string, plugins = userPlugins()): InstalledProvider {
  const provider = providerPackage(assets, PROVIDER.release);
  const name = PROVIDER.source.split('/').slice(1).join('/');
  const dirs = HOSTS.map((host) => path.join(plugins, host, name));
  for (const dir of dirs) {
    // What is installed under this version may be another build.
    rmSync(path.join(dir, provider.version), { recursive: true, force: true });
    writeVersion(dir, provider);
  }
  return { version: provider.version, plugins, dirs };
}

function userPlugins(): string {
  return path.join(process.env['HOME'] || homedir(), '.terraform.d', 'plugins');
}
