// Prepares a machine of the cluster for a copy that cannot run on the local host.
import { stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { runtimeConfigurationOf, type StepContext } from '../../cluster/index.js';
import { acquireEngine } from '../../engine/index.js';
import type { EngineBinary, Environment } from '../../environment/index.js';
import { imageDir, readManifest } from '../../image/index.js';
import { type Opened, RESERVE_BYTES, TRANSIT } from '../../protocol/sandbox/commands.js';
import {
  type Architecture,
  type EngineRelease,
  needsSealPlugin,
  QuorateError,
  type SnapshotManifest,
  sizeIn,
} from '../../schema/index.js';
import type { CopyHost } from '../cluster-copy.js';
import { machineSealAccess, sealEndpoints, settingsOf } from '../cluster-seal.js';
import { SPACE_FACTOR } from '../enclosure.js';
import type { NotServing } from '../sandbox.js';
import { noSpace, TrialUnit } from './unit.js';

/** Where the unit keeps the current engine, if it has to be sent. */
const SENT = '/copy/current';

/** The image and release of the nodes that are being replaced. */
export interface CurrentImage {
  readonly digest: string;
  readonly release: EngineRelease;
}

/** An isolated unit with the engines for a trial. */
export interface TrialHost extends CopyHost {
  readonly enclosure: TrialUnit;
  readonly next: EngineBinary;
  /** Null if neither the machine nor the local host has it. */
  readonly current: EngineBinary | null;
}

/**
 * Starts the trial's unit on a machine, and verifies its isolation. The caller has to close the enclosure.
 *
 * @throws QuorateError `QRT-FENCE` when no such machine can run a copy of this cluster; `QRT-TRIAL-MACHINE` or
 * `QRT-DISK-FULL` when this one should and cannot
 */
export async function openOnMachine(
  ctx: StepContext,
  environment: Environment,
  { machine, manifest, image }: { machine: string; manifest: SnapshotManifest; image: CurrentImage | null },
  onIsolated: () => void,
): Promise<TrialHost> {
  const configuration = runtimeConfigurationOf(ctx.spec);
  const { seal } = configuration;
  const { identity, transit, files = [], ...given } = await machineSealAccess(environment, seal, manifest, TRANSIT);
  const agent = await ctx.access.platform.agent(machine);
  const request = { configuration, key_services: [...sealEndpoints(seal)], identity };
  const { openings, variables } = await agent.startTrial(request, ctx.signal);
  const line = await agent.dialTrial('control').catch(async (error: unknown) => {
    await agent.stopTrial().catch(() => undefined);
    throw error;
  });
  const unit = new TrialUnit(machine, agent, line, ctx.signal);
  try {
    const found = await unit.open({ openings, ...(transit && { transit }) });
    onIsolated();
    const neighbour = found.neighbours.find(({ release }) => isSame(release, image?.release));
    const local = neighbour || !image ? null : await binaryFor(ctx, environment, image, found.architecture);
    await assertFree(machine, found, manifest, local);
    if (local) ctx.progress(`copy ${local.release.name} ${local.release.version} to ${machine}`);
    const current = neighbour ? { ...neighbour, isFromImage: true } : local && (await sent(unit, local));
    for (const [path, content] of files) await unit.write(path, content);
    return {
      enclosure: unit,
      settings: ({ plugins }) => settingsOf(seal, { ...given, variables }, plugins, dirname(plugins[0]?.file ?? '')),
      denied: (cause) => (identity ? withoutKey(machine, cause) : null),
      next: { ...found.own, isFromImage: true },
      current,
    };
  } catch (error) {
    await unit.close();
    throw error;
  }
}

function withoutKey(machine: string, cause: NotServing): QuorateError {
  const message = `the copy cannot use the seal key with the identity of ${machine}: ${cause.reason}`;
  return new QuorateError('QRT-FENCE', message, 'The cluster was not changed.', { cause });
}

function isSame(one: EngineRelease, other: EngineRelease | undefined): boolean {
  return one.name === other?.name && one.version === other.version;
}

/** The current engine for the machine's system, as files of the local host; null if it is not available. */
async function binaryFor(
  { spec, signal }: StepContext,
  { paths }: Environment,
  { digest, release }: CurrentImage,
  architecture: Architecture,
): Promise<EngineBinary | null> {
  const dir = imageDir(paths.images, digest);
  const manifest = readManifest(dir);
  if (manifest?.form === 'stock' && isSame(manifest.engine, release)) {
    const plugins = (manifest.plugins ?? []).map((plugin) => ({ ...plugin, file: join(dir, plugin.file) }));
    return { release, path: join(dir, manifest.engine.file), plugins, isFromImage: true };
  }
  if (needsSealPlugin(release, spec.seal.type)) return null;
  const policy = spec.custody.type === 'lab' ? 'lab' : 'vendor';
  return await acquireEngine(release, { policy, architecture, projectDir: dirname(paths.root), signal }).then(
    ({ path }) => ({ release, path, plugins: [], isFromImage: false }),
    nullIfUnavailable,
  );
}

/** For `catch`: a trial continues without the current engine. */
export function nullIfUnavailable(error: unknown): null {
  if (error instanceof QuorateError) return null;
  throw error;
}

function filesOf({ path, plugins }: EngineBinary): readonly string[] {
  return [path, ...new Set(plugins.map(({ file }) => file))];
}

async function assertFree(machine: string, found: Opened, manifest: SnapshotManifest, local: EngineBinary | null) {
  const sizes = await Promise.all((local ? filesOf(local) : []).map(async (file) => (await stat(file)).size));
  const needed = sizes.reduce((sum, size) => sum + size, SPACE_FACTOR * manifest.size + RESERVE_BYTES);
  if (found.freeBytes >= needed) return;
  throw noSpace(machine, `it needs ${sizeIn(needed, 'MB')}, and has ${sizeIn(found.freeBytes, 'MB', Math.floor)}`);
}

async function sent(unit: TrialUnit, local: EngineBinary): Promise<EngineBinary> {
  const there = (file: string) => `${SENT}/${file === local.path ? 'engine' : 'plugins'}/${basename(file)}`;
  for (const file of filesOf(local)) await unit.send(file, there(file));
  const plugins = local.plugins.map((plugin) => ({ ...plugin, file: there(plugin.file) }));
  return { ...local, path: there(local.path), plugins };
}
