import { resolve } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import {
  type AcquireEvent,
  type AcquireOptions,
  describeProgress,
  listEngines,
  parseRelease,
  platformFor,
} from '../../engine/index.js';
import { exportCaches, importCaches } from '../../image/index.js';
import { type CommandIO, cacheDirectory, interruptible } from '../../lib/index.js';
import {
  type Architecture,
  architecture as architectures,
  type EngineRelease,
  QuorateError,
} from '../../schema/index.js';
import { withExitCodes } from '../exit.js';

/** Directories of `quorate engine`. All have defaults; tests pass their own. */
export type EngineDirectories = Pick<AcquireOptions, 'enginesDir' | 'projectDir' | 'cacheDir' | 'mirror' | 'env'>;
export type EngineCommandContext = EngineDirectories & Pick<CommandIO, 'print' | 'note'>;

/** The option with which a command works for other machines than this host. */
export function architectureOption(): Option {
  return new Option('--architecture <name>', "of the machines; this host's by default").choices(architectures.options);
}

/** What {@link architectureOption} gives. */
export interface ForMachines {
  readonly architecture?: Architecture;
}

interface ExportOptions extends ForMachines {
  readonly out: string;
  readonly machines: boolean;
  readonly hosts?: boolean;
}

/** `quorate engine export`: one file with all that a computer without a network needs to make images. */
export function exportCommand({ print, note, ...options }: EngineCommandContext): Command {
  const command = new Command('export')
    .description(
      'write engines, locked plugins, and what machine images are baked from, into one file for an offline host',
    )
    .argument('[releases...]', 'for example openbao@2.7.2; default: all in the cache')
    .requiredOption('--out <file>', 'file to write')
    .option('--no-machines', 'leave out what only machine images need: Debian base, Node runtime and packages')
    .addOption(new Option('--hosts', 'also write the Debian bases of Platform.hosts').conflicts('machines'))
    .addOption(architectureOption())
    .action(async (texts: readonly string[], { out, machines, hosts = false, architecture }: ExportOptions) => {
      const releases =
        texts.length > 0 ? texts.map(parseRelease) : await cachedHere(options, platformFor(architecture));
      const onProgress = (event: AcquireEvent) => note(describeProgress(event));
      const { names, sha256 } = await interruptible((signal) =>
        exportCaches(resolve(out), releases, {
          ...options,
          cache: cacheDirectory(options.env),
          machines,
          hosts,
          architecture,
          signal,
          onProgress,
        }),
      );
      for (const name of names) note(`exported ${name}`);
      print(`quorate engine import ${out} --checksum ${sha256}`);
    });
  return withExitCodes(command, { 0: 'written; the command that imports it is printed', 1: 'nothing was written' });
}

/** `quorate engine import`: takes such a file into the caches of this host. */
export function importCommand({ note, ...dirs }: EngineCommandContext): Command {
  const command = new Command('import')
    .description('import what `quorate engine export` wrote on another host')
    .argument('<file>', 'the file')
    .option('--checksum <sum>', 'sha256 of the file, as export printed it', checksum)
    .action(async (file: string, options: { checksum?: string }) => {
      const names = await interruptible((signal) =>
        importCaches(resolve(file), options.checksum ?? null, {
          ...dirs,
          cache: cacheDirectory(dirs.env),
          signal,
        }),
      );
      for (const name of names) note(`taken in: ${name}`);
    });
  return withExitCodes(command, { 0: 'all of it is in the cache', 1: 'it was refused; the message names the part' });
}

async function cachedHere(options: EngineDirectories, platform: string): Promise<readonly EngineRelease[]> {
  const cached = (await listEngines(options)).filter(
    (engine) => engine.cached !== null && engine.platform === platform,
  );
  if (cached.length > 0) return cached.map(({ name, version }) => parseRelease(`${name}@${version}`));
  throw new QuorateError(
    'QRT-ENGINE-UNKNOWN',
    'no engine is in the cache of this host',
    'Specify the releases that the other computer needs, for example openbao@2.7.2.',
  );
}

function checksum(text: string): string {
  if (/^[0-9a-f]{64}$/.test(text)) return text;
  throw new InvalidArgumentError('A sha256 has 64 lower-case hex digits.');
}
