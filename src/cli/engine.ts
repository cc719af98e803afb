import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import {
  type AcquireEvent,
  type AcquireOptions,
  acquireEngine,
  addEngine,
  describeProgress,
  type ListedEngine,
  listEngines,
  PROJECT_LOCK,
  parsePlugin,
  parseRelease,
  platformFor,
  releaseName,
  type VerifiedEngine,
  verifyEngines,
} from '../engine/index.js';
import { findProjectDir } from '../environment/index.js';
import { type CommandIO, interruptible } from '../lib/index.js';
import { lockRelease } from './engine/lock.js';
import { newsCommand } from './engine/news.js';
import {
  architectureOption,
  type EngineCommandContext,
  type EngineDirectories,
  exportCommand,
  type ForMachines,
  importCommand,
} from './engine/transfer.js';
import { EXIT, runCommand, withExitCodes } from './exit.js';

/** `quorate engine list | news | add | fetch | verify | export | import`. */
export function engineCommand(context: EngineCommandContext): Command {
  return new Command('engine')
    .addCommand(listCommand(context))
    .addCommand(newsCommand(context))
    .addCommand(addCommand(context))
    .addCommand(fetchCommand(context))
    .addCommand(verifyCommand(context))
    .addCommand(exportCommand(context))
    .addCommand(importCommand(context));
}

function listCommand({ print, note, ...options }: EngineCommandContext): Command {
  const command = new Command('list')
    .description('list the releases that the package or the project has locked, and whether each is in the cache')
    .option('--json', 'print a JSON array', false)
    .action(async ({ json }: { json: boolean }) => {
      const engines = await listEngines(options);
      print(json ? JSON.stringify(engines, null, 2) : renderListed(engines));
    });
  return withExitCodes(command, { 0: 'done', 1: 'failed' });
}

function addCommand({ print, note, ...options }: EngineCommandContext): Command {
  const command = new Command('add')
    .description(
      `download signed releases of engines or of OpenBao's plugins, and record their checksums in ${PROJECT_LOCK}`,
    )
    .argument('<releases...>', 'for example openbao@2.7.3 or kms-aws@v0.1.1')
    .option('--json', 'print a JSON object for each, and no progress', false)
    .addOption(architectureOption())
    .action(async (names: readonly string[], { json, architecture }: ForMachines & { json: boolean }) => {
      for (const name of names) if (!parsePlugin(name)) parseRelease(name);
      for (const name of names) {
        const { lock, ...added } = await add(name, { ...options, architecture }, json ? undefined : note);
        const what = added.changed ? `is now in ${lock}: commit it` : 'is already locked';
        print(json ? JSON.stringify(added, null, 2) : `${name} ${what}\n${added.path}`);
      }
    });
  return withExitCodes(command, { 0: 'recorded, or already recorded', 1: 'failed; that release is not recorded' });
}

/** In a checkout of Quorate an engine goes into the package's own lock. */
async function add(name: string, options: Omit<AcquireOptions, 'policy'>, note: CommandIO['note'] | undefined) {
  const root = findProjectDir(process.cwd());
  const isCheckout = ['engines/lock.json', 'scripts/bundle.mjs'].every((file) => existsSync(join(root, file)));
  const enginesDir = options.enginesDir ?? (isCheckout ? join(root, 'engines') : undefined);
  if (enginesDir === undefined || options.projectDir !== undefined || parsePlugin(name))
    return { ...(await lockRelease(name, options, note)), lock: PROJECT_LOCK };
  const onProgress = (event: AcquireEvent) => note?.(`${name}: ${describeProgress(event)}`);
  const added = await interruptible((signal) =>
    addEngine(parseRelease(name), { ...options, enginesDir, signal, onProgress }),
  );
  return { ...added, lock: 'engines/lock.json' };
}

function fetchCommand({ note, ...options }: EngineCommandContext): Command {
  const command = new Command('fetch')
    .description('download or build locked releases into the cache, so that a deploy does not wait for them')
    .argument('[releases...]', 'for example vault@1.21.4; default: all in the lock file')
    .addOption(architectureOption())
    .action(async (texts: readonly string[], { architecture }: ForMachines) => {
      const names = texts.length > 0 ? texts : (await lockedFor(platformFor(architecture), options)).map(releaseNameOf);
      for (const release of names.map(parseRelease)) {
        const onProgress = (event: AcquireEvent) => note(`${releaseName(release)}: ${describeProgress(event)}`);
        await interruptible((signal) =>
          acquireEngine(release, { ...options, policy: 'lab', architecture, signal, onProgress }),
        );
      }
    });
  return withExitCodes(command, { 0: 'they are in the cache', 1: 'at least one is not available' });
}

/** Releases of the lock that run on this platform. */
async function lockedFor(wanted: string, options: EngineDirectories): Promise<readonly ListedEngine[]> {
  return (await listEngines(options)).filter(({ platform }) => platform === wanted);
}

function releaseNameOf({ name, version }: ListedEngine): string {
  return `${name}@${version}`;
}

function verifyCommand({ print, note, ...options }: EngineCommandContext): Command {
  const command = new Command('verify')
    .description('verify the checksum of every cached engine; damaged ones are removed, and fetched again when needed')
    .option('--json', 'print a JSON array', false)
    .action(({ json }: { json: boolean }) =>
      runCommand({ note }, EXIT.cannotTell, async () => {
        const engines = await verifyEngines(options);
        print(json ? JSON.stringify(engines, null, 2) : renderVerified(engines));
        return engines.every(({ intact }) => intact) ? EXIT.done : EXIT.failed;
      }),
    );
  return withExitCodes(command, { 0: 'all intact', 1: 'at least one was damaged', 2: 'cannot tell' });
}

/** One line per release: name, platform, and its path in the cache or the sources to get it from. */
function renderListed(engines: readonly ListedEngine[]): string {
  const lines = engines.map(({ name, version, platform, sources, cached }) => {
    const location =
      cached === null ? `not cached yet; from ${sources.join(' or ')}` : `${cached.path} (${cached.source})`;
    return `${`${name}@${version}`.padEnd(18)} ${platform.padEnd(12)} ${location}`;
  });
  return lines.join('\n') || 'the lock file lists no engine';
}

/** One line per engine in the cache, the verdict first. */
function renderVerified(engines: readonly VerifiedEngine[]): string {
  const lines = engines.map(({ name, version, source, path, sha256, intact }) => {
    const verdict = intact ? 'intact' : 'DAMAGED, removed';
    return `${`${name}@${version}`.padEnd(18)} ${verdict}: ${path} (${source}, sha256 ${sha256})`;
  });
  return lines.join('\n') || 'no engine is in the cache';
}
