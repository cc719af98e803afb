import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { notLocked, platformFor, readProjectLock, releaseName, systemFor } from '../engine/index.js';
import {
  type Architecture,
  type BaseSystem,
  digestOf,
  type EngineRelease,
  type ImageInputs,
  type ImagePlugin,
  isKmsPlugin,
  type OwnBase,
  type ProvisioningStep,
  USUAL_ARCHITECTURE,
  USUAL_DEBIAN,
  withUnixLineEnds,
} from '../schema/index.js';
import { baseRecipe } from './machine/base.js';
import { NODE_RUNTIME } from './machine/node-runtime.js';

const MACHINE_TEMPLATES = 'templates/machine/';

const assetList = z.object({ files: z.record(z.string(), z.string()) });
const engineLock = z.object({
  engines: z.array(
    z.object({
      name: z.string(),
      version: z.string(),
      platform: z.string(),
      artefacts: z.array(z.object({ source: z.string().optional(), sha256: z.string() })),
    }),
  ),
});

/** The engine of an image: a release in the lock file, or a file with its checksum. */
export interface ImageEngine extends EngineRelease {
  readonly sha256: string | null;
  /** @default 'amd64' */
  readonly architecture?: Architecture | null;
}

/** What a stack adds to its images: a base and provisioning steps for machines, and the engine's plugins. */
export interface Customization extends BaseSystem {
  readonly base: OwnBase | null;
  /**
   * Digest of the stock image that the platform bakes from.
   * @default that of the Debian which this host installs from packages
   */
  readonly recipe?: string | undefined;
  /** Debian packages beside those of every machine. @default none */
  readonly packages?: readonly string[] | null;
  readonly provision: readonly ProvisioningStep[];
  /** @default none */
  readonly plugins?: readonly ImagePlugin[] | null;
}

const NONE: Customization = { base: null, provision: [] };

/**
 * The declared inputs of an image, read from the assets that are shipped with the provider and from the project's lock.
 *
 * @throws QuorateError `QRT-ENGINE-UNKNOWN` when no lock has an entry for this release.
 */
export function readImageInputs(
  assets: string,
  form: ImageInputs['form'],
  engine: ImageEngine,
  custom: Customization = NONE,
  projectDir?: string,
): ImageInputs {
  const { files } = assetList.parse(readJson(join(assets, 'assets.json')));
  const { name, version, sha256 } = engine;
  const architecture = engine.architecture ?? USUAL_ARCHITECTURE;
  const platform = platformFor(architecture, systemFor(form));
  const artefacts = sha256 ? [{ sha256 }] : lockedArtefacts(assets, engine, platform, projectDir);
  if (artefacts.length === 0) throw notLocked([releaseName(engine)], platform, projectDir);
  const plugins = (custom.plugins ?? []).map((plugin) => [keyOf(plugin), plugin.sha256]);
  const below = (dir: string) => Object.entries(files).filter(([path]) => path.startsWith(dir));
  const templates = below('templates/').filter(([path]) => form !== 'process' || !path.startsWith(MACHINE_TEMPLATES));
  return {
    schema: 1,
    form,
    engine: { name, version, platform, artefacts: artefacts.map((artefact) => artefact.sha256) },
    ...(form === 'process' ? {} : { machine: machineInputs(architecture, custom) }),
    ...(plugins.length > 0 && { plugins: Object.fromEntries(plugins) }),
    agent: Object.fromEntries(below('agent/')),
    templates: Object.fromEntries(templates),
  };
}

/** Everything of a plugin that a manifest has, but for its checksum. For that of a seal it is only the name. */
function keyOf(plugin: ImagePlugin): string {
  const { name, type, version, command } = plugin;
  return [isKmsPlugin(plugin) ? null : type, name, version, command && `as ${command}`].filter(Boolean).join(' ');
}

function machineInputs(
  architecture: Architecture,
  { base, packages, recipe = baseRecipe(architecture, packages ?? []), provision, debian, updated }: Customization,
): ImageInputs['machine'] {
  return {
    base: base ? `sha256:${base.sha256}` : recipe,
    ...(debian && debian !== USUAL_DEBIAN ? { debian } : {}),
    ...(updated && { updated }),
    node: NODE_RUNTIME[architecture].integrity,
    ...(provision.length > 0 && { provision: provision.map((step) => digestOf(withUnixLineEnds(step))) }),
  };
}

/** The artifacts of a release in the project's lock, else in the package's; none if it is not locked. */
export function lockedArtefacts(
  assets: string,
  { name, version }: EngineRelease,
  platform: string,
  projectDir?: string,
): readonly { readonly source?: string | undefined; readonly sha256: string }[] {
  const shipped = engineLock.parse(readJson(join(assets, 'engines', 'lock.json'))).engines;
  const entry = [...readProjectLock(projectDir).engines, ...shipped].find(
    (one) => one.name === name && one.version === version && one.platform === platform,
  );
  return entry?.artefacts ?? [];
}

function readJson(path: string): unknown {
  return JSON.parse(readFileSync(path, 'utf8'));
}
