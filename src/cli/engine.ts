import { Command } from 'commander';
import {
  type AcquireEvent,
  type AddedEngine,
  acquireEngine,
  addEngine,
  describeProgress,
  type ListedEngine,
  listEngines,
  parseRelease,
  platformFor,
  releaseName,
  type VerifiedEngine,
  verifyEngines,
} from '../engine/index.js';
import {
  architectureOption,
  type EngineCommandContext,
  exportCommand,
  type ForMachines,
  importCommand,
} from './engine/carry.js';
import { newsCommand } from './engine/news.js';
import { EXIT, ending, interruptible, withExitCodes } from './exit.js';
import { processShell } from './shell.js';

/**
 * `quorate engine list | news | add | fetch | verify | export | import`.
 *
 * @example
 * program.addCommand(engineCommand());
 */
export function engineCommand(context: EngineCommandContext = {}): Command {
  return new Command('engine')
    .addCommand(listCommand(context))
    .addCommand(newsCommand(context))
    .addCommand(addCommand(context))
    .addCommand(fetchCommand(context))
    .addCommand(verifyCommand(context))
    .addCommand(exportCommand(context))
    .addCommand(importCommand(context));
}

function listCommand({
  print = processShell.print,
  note = processShell.note,
  ...places
}: EngineCommandContext): Command {
  const command = new Command('list')
    .description('list the releases in engines/lock.json, and whether each is in the cache')
    .option('--json', 'print a JSON array', false)
    .action(({ json }: { json: boolean }) =>
      ending({ note }, EXIT.failed, async () => {
        const engines = await listEngines(places);
        print(json ? JSON.stringify(engines, null, 2) : renderListed(engines));
        return EXIT.done;
      }),
    );
  return withExitCodes(command, { 0: 'done', 1: 'failed' });
}

function addCommand({
  print = processShell.print,
  note = processShell.note,
  ...places
}: EngineCommandContext): Command {
  const command = new Command('add')
    .description("download the vendor's signed release and record its checksum in engines/lock.json")
    .argument('<release>', 'for example vault@1.21.4')
    .option('--json', 'print a JSON object, and no progress', false)
    .addOption(architectureOption())
    .action((text: string, { json, architecture }: ForMachines & { json: boolean }) =>
      ending({ note }, EXIT.failed, async () => {
        const release = parseRelease(text);
        const onProgress = (event: AcquireEvent) => note(`${releaseName(release)}: ${describeProgress(event)}`);
        const added = await interruptible((signal) =>
          addEngine(release, { ...places, architecture, signal, ...(json ? {} : { onProgress }) }),
        );
        print(json ? JSON.stringify(added, null, 2) : renderAdded(added));
        return EXIT.done;
      }),
    );
  return withExitCodes(command, { 0: 'recorded, or recorded before', 1: 'failed; the lock file is unchanged' });
}

function fetchCommand({ note = processShell.note, ...places }: EngineCommandContext): Command {
  const command = new Command('fetch')
    .description(
      'download or build releases of engines/lock.json into the cache, so that a deploy does not wait for them',
    )
    .argument('[releases...]', 'for example vault@1.21.4; all of the lock when none is named')
    .addOption(architectureOption())
    .action((texts: readonly string[], { architecture }: ForMachines) =>
      ending({ note }, EXIT.failed, async () => {
        const names =
          texts.length > 0 ? texts : (await lockedFor(platformFor(architecture), places)).map(releaseNameOf);
        for (const release of names.map(parseRelease)) {
          const onProgress = (event: AcquireEvent) => note(`${releaseName(release)}: ${describeProgress(event)}`);
          await interruptible((signal) =>
            acquireEngine(release, { ...places, policy: 'lab', architecture, signal, onProgress }),
          );
        }
        return EXIT.done;
      }),
    );
  return withExitCodes(command, { 0: 'they are in the cache', 1: 'at least one is not available' });
}

/** Releases of the lock that run on this platform. */
async function lockedFor(wanted: string, places: EngineCommandContext): Promise<readonly ListedEngine[]> {
  return (await listEngines(places)).filter(({ platform }) => platform === wanted);
}

function releaseNameOf({ name, version }: ListedEngine): string {
  return `${name}@${version}`;
}

function verifyCommand({
  print = processShell.print,
  note = processShell.note,
  ...places
}: EngineCommandContext): Command {
  const command = new Command('verify')
    .description('verify the checksum of every cached engine; damaged ones are removed, and fetched again when needed')
    .option('--json', 'print a JSON array', false)
    .action(({ json }: { json: boolean }) =>
      ending({ note }, EXIT.cannotTell, async () => {
        const engines = await verifyEngines(places);
        print(json ? JSON.stringify(engines, null, 2) : renderVerified(engines));
        return engines.every(({ intact }) => intact) ? EXIT.done : EXIT.failed;
      }),
    );
  return withExitCodes(command, { 0: 'all intact', 1: 'at least one was damaged', 2: 'cannot tell' });
}

/** One line per release: name, platform, and its path in the cache or the sources to get it from. */
function renderListed(engines: readonly ListedEngine[]): string {
  const lines = engines.map(({ name, version, platform, sources, cached }) => {
    const place = cached === null ? `not here yet; from ${sources.join(' or ')}` : `${cached.path} (${cached.source})`;
    return `${`${name}@${version}`.padEnd(18)} ${platform.padEnd(12)} ${place}`;
  });
  return lines.join('\n') || 'the lock names no engine';
}

function renderAdded({ entry, path, changed }: AddedEngine): string {
  const what = changed ? 'is now in engines/lock.json: commit it' : 'was in engines/lock.json already';
  return `${releaseName(entry)} ${what}\n${path}`;
}

/** One line per engine in the cache, the verdict first. */
function renderVerified(engines: readonly VerifiedEngine[]): string {
  const lines = engines.map(({ name, version, source, path, sha256, intact }) => {
    const verdict = intact ? 'intact' : 'DAMAGED, removed';
    return `${`${name}@${version}`.padEnd(18)} ${verdict}: ${path} (${source}, sha256 ${sha256})`;
  });
  return lines.join('\n') || 'no engine is in the cache';
}
