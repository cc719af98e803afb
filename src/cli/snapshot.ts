import { existsSync } from 'node:fs';
import { resolve, sep } from 'node:path';
import { Command, InvalidArgumentError } from 'commander';
import {
  type ClusterAccess,
  copyStored,
  findStored,
  isDeleted,
  list,
  readStored,
  type StoredSnapshot,
  storedSnapshots,
  verifyStored,
} from '../cluster/index.js';
import { fetchSnapshot, findProjectDir, withCluster, withCopies } from '../environment/index.js';
import { type CommandIO, ignoreInGit, processIO } from '../lib/index.js';
import { recordPull } from '../operations/backup/records.js';
import { escrowJob } from '../operations/snapshots/escrow.js';
import { pruneSnapshotsJob } from '../operations/snapshots/prune.js';
import { takeSnapshotJob } from '../operations/snapshots/take.js';
import { paintFor, reasonOf } from '../schema/index.js';
import { allCopies, SnapshotDir, type StoredCopy } from '../snapshots/index.js';
import { recorded } from './backup-record.js';
import { asDayTwo, type DayTwoOptions, deployed } from './day-two.js';
import { EXIT, environmentCommand, runCommand, withExitCodes } from './exit.js';
import {
  renderKept,
  renderSnapshot,
  renderSnapshots,
  renderVerdicts,
  type SnapshotVerdict,
} from './render/snapshots.js';
import { enoughShares, keptShares, takesShares } from './unseal/own-shares.js';
import { ownInput, type ShareInput } from './unseal/read-share.js';

/** `quorate snapshot take|escrow|list|inspect|verify|pull|copies|fetch|prune ENV`. */
export function snapshotCommand(io: CommandIO = processIO, input: ShareInput = ownInput): Command {
  return new Command('snapshot')
    .addCommand(takeCommand(io))
    .addCommand(escrowCommand(io, input))
    .addCommand(listCommand(io))
    .addCommand(inspectCommand(io))
    .addCommand(verifyCommand(io))
    .addCommand(pullCommand(io))
    .addCommand(copiesCommand(io))
    .addCommand(fetchCommand(io))
    .addCommand(pruneCommand(io));
}

function takeCommand(io: CommandIO): Command {
  const command = environmentCommand('take')
    .description('take a snapshot from the active node, verify its checksums, and keep it')
    .option('--reason <text>', 'a note that is shown in the list of snapshots', 'asked for');
  return asDayTwo(io, command, (_name: string, options: { plan: boolean; json: boolean; reason: string }) => ({
    kind: 'snapshot',
    prepare: () => takeSnapshotJob(options.reason),
    render: (manifest) => renderSnapshot(manifest),
  }));
}

function escrowCommand(io: CommandIO, input: ShareInput): Command {
  const command = environmentCommand('escrow')
    .description(
      'take a snapshot that the key shares open without the auto-seal, in case the seal key is lost. The snapshot and enough shares give access to all secrets',
    )
    .summary('take a snapshot that opens without the auto-seal')
    .addHelpText(
      'after',
      '\nWhere people hold the shares, they are asked for one by one and not shown, or read from a pipe, one per line.',
    );
  const source = takesShares(io, command, input);
  return asDayTwo(io, command, (name: string) => ({
    kind: 'snapshot-escrow',
    prepare: (environment, spec) =>
      escrowJob((threshold) =>
        enoughShares(source, { environment, spec }, keptShares({ environment, spec }), threshold),
      ),
    render: (manifest) =>
      `${renderSnapshot(manifest)}\nkeep it apart from the key service: quorate snapshot pull ${name} ${manifest.id} --to DIR`,
  }));
}

/** Counts given on the command line; for the others the stack's counts apply. */
interface PruneOptions extends DayTwoOptions {
  readonly hourly?: number;
  readonly daily?: number;
  readonly weekly?: number;
}

function pruneCommand(io: CommandIO): Command {
  const keptFor = (unit: string) =>
    `for how many ${unit} to keep the newest snapshot of each (default: as the stack says)`;
  const command = environmentCommand('prune')
    .description(
      'keep the newest snapshot of each hour, day and week, and delete the rest; snapshots not taken on schedule are kept longest',
    )
    .summary('delete the snapshots that the stack does not keep')
    .option('--hourly <count>', keptFor('hours'), wholeNumber)
    .option('--daily <count>', keptFor('days'), wholeNumber)
    .option('--weekly <count>', keptFor('weeks'), wholeNumber);
  return asDayTwo(io, command, (_name: string, { plan, json, ...asked }: PruneOptions) => ({
    kind: 'snapshot-prune',
    prepare: () => pruneSnapshotsJob(asked),
    render: ({ deleted }) => `${deleted.length} deleted`,
  }));
}

function wholeNumber(text: string): number {
  if (/^\d{1,4}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('expected a whole number from 0 to 9999');
}

/** `quorate snapshot copies ENV` */
function copiesCommand(io: CommandIO): Command {
  const command = environmentCommand('copies')
    .description('list the copies in object storage, newest first')
    .option('--json', 'print it as JSON', false)
    .action(async (name: string, { json }: { json: boolean }) => {
      const { environment, spec } = await deployed(io.cwd, name);
      const newer = new Set<string>();
      const warn = ({ kind, id }: StoredCopy) => {
        const reason = newer.has(id) ? NEWER_MANIFEST : 'its manifest is damaged or forged';
        io.note(`Warning: ${kind}/${id} is not listed, because ${reason}`);
      };
      const all = await withCopies(environment, spec, (copies) => allCopies(copies, warn, (id) => newer.add(id)));
      io.print(json ? JSON.stringify(all, null, 2) : renderSnapshots(all, paintFor(io.interactive, io.env)));
    });
  return withExitCodes(command, { 0: 'shown', 1: 'the storage cannot be read' });
}

/** `quorate snapshot fetch ENV ID` */
function fetchCommand(io: CommandIO): Command {
  const command = environmentCommand('fetch')
    .description('download a snapshot from object storage and verify it, so that it can be restored')
    .argument('<snapshot>', 'id of the snapshot, or latest')
    .option('--json', 'print it as JSON', false)
    .action(async (name: string, id: string, { json }: { json: boolean }) => {
      const { environment, spec } = await deployed(io.cwd, name);
      const manifest = await withCopies(environment, spec, (copies) => fetchSnapshot(environment, copies, id));
      io.print(json ? JSON.stringify(manifest, null, 2) : renderSnapshot(manifest));
    });
  return withExitCodes(command, { 0: 'downloaded and intact', 1: 'broken, unknown or failed' });
}

const WHICH = 'id of the snapshot, or latest';
const NEWER_MANIFEST = 'a newer Quorate wrote its manifest';

/** The snapshots whose manifest cannot be used, and why. */
function unreadable({ damaged, newer }: Record<'damaged' | 'newer', readonly string[]>): SnapshotVerdict[] {
  return [
    ...damaged.map((id) => ({ id, problem: 'its manifest is damaged or cannot be read' })),
    ...newer.map((id) => ({ id, problem: NEWER_MANIFEST })),
  ];
}

/** `quorate snapshot list ENV` */
function listCommand(io: CommandIO): Command {
  const command = new Command('list').description('list the snapshots on this host and on machines, newest first');
  return reading(io, command, async (access, { json }) => {
    const { kept, silent, ...others } = await storedSnapshots(access);
    const missing = unreadable(others);
    tellOfSilent(io, silent);
    for (const { id, problem } of missing) io.note(`snapshot ${id} is missing: ${problem}`);
    const listed = kept.map(({ manifest, ...where }) => ({ ...manifest, ...where }));
    io.print(json ? JSON.stringify(listed, null, 2) : renderKept(kept, paintFor(io.interactive, io.env)));
    return silent.length + missing.length === 0 ? EXIT.done : EXIT.failed;
  });
}

/** `quorate snapshot inspect ENV ID` */
function inspectCommand(io: CommandIO): Command {
  const command = new Command('inspect').description('show the details of a snapshot, and verify it');
  return reading(io, command, async (access, { json }, id = 'latest') => {
    const { manifest, ...where } = await readStored(access, id, (found) => verifyStored(access, found));
    io.print(json ? JSON.stringify({ ...manifest, ...where }, null, 2) : renderSnapshot(manifest, where.machines));
    return EXIT.done;
  }).argument('<snapshot>', WHICH);
}

/** `quorate snapshot verify ENV [ID]` */
function verifyCommand(io: CommandIO): Command {
  const command = new Command('verify').description('verify the checksums of one snapshot, or of all');
  return reading(io, command, async (access, { json }, id) => {
    const { verdicts, silent } = await verifySnapshots(access, id);
    tellOfSilent(io, silent);
    io.print(json ? JSON.stringify(verdicts, null, 2) : renderVerdicts(verdicts, paintFor(io.interactive, io.env)));
    return silent.length === 0 && verdicts.every(({ problem }) => problem === null) ? EXIT.done : EXIT.failed;
  }).argument('[snapshot]', `${WHICH}; default: all`);
}

/** `quorate snapshot pull ENV ID --to DIR` */
function pullCommand(io: CommandIO): Command {
  const command = new Command('pull')
    .description('copy a snapshot and its manifest to a directory, and verify the copy')
    .requiredOption('--to <dir>', 'directory for the copy; git ignores a new one in the project');
  return reading(io, command, async (access, { json, to = '.' }, id = 'latest') => {
    const path = resolve(io.cwd, to);
    // Any other directory may be committed on purpose, as a backup.
    const isNewInProject = !existsSync(path) && path.startsWith(`${findProjectDir(io.cwd)}${sep}`);
    const dir = new SnapshotDir(path);
    const kept = await readStored(access, id, (found) => copyStored(access, found, dir)).finally(() => {
      if (isNewInProject && existsSync(path)) ignoreInGit(path, ['*']);
    });
    await recorded(io, recordPull(access, kept.manifest));
    const file = dir.archiveOf(kept.manifest.id);
    io.print(json ? JSON.stringify({ ...kept.manifest, file }, null, 2) : file);
    if (!json) io.note(whatOpens(kept.manifest.seal));
    return EXIT.done;
  }).argument('<snapshot>', WHICH);
}

/** What has to be kept outside the store for a copy of a snapshot to be of use. */
function whatOpens({ type, key }: StoredSnapshot['manifest']['seal']): string {
  const needs =
    type === 'shamir'
      ? 'a threshold of the shares that were valid when it was taken'
      : `a threshold of the recovery shares that were valid when it was taken, and ${type === 'peers' ? 'of the seal shares' : `the ${type} key ${key}`}`;
  return `Without the store, restoring it requires ${needs}. \`quorate keys export\` writes the share files: their holders must keep them.`;
}

function reading(
  io: CommandIO,
  command: Command,
  read: (access: ClusterAccess, options: { json: boolean; to?: string }, id?: string) => Promise<number>,
): Command {
  command
    .argument('<environment>', 'environment, for example lab')
    .option('--json', 'print it as JSON', false)
    .action((name: string, ...rest: unknown[]) =>
      runCommand(io, EXIT.failed, async () => {
        const { environment, spec } = await deployed(io.cwd, name);
        const id = typeof rest[0] === 'string' ? rest[0] : undefined;
        return await withCluster(environment, spec, (access) => read(access, command.opts(), id));
      }),
    );
  return withExitCodes(command, { 0: 'shown, and intact', 1: 'broken, unknown, incomplete or failed' });
}

/** Verifies one snapshot, or all. One that retention deletes meanwhile is left out: it is not damaged. */
async function verifySnapshots(
  access: ClusterAccess,
  id: string | undefined,
): Promise<{ verdicts: readonly SnapshotVerdict[]; silent: readonly string[] }> {
  const { kept, silent, ...others } =
    id === undefined
      ? await storedSnapshots(access)
      : { kept: [await findStored(access, id)], silent: [], damaged: [], newer: [] };
  const verdicts: SnapshotVerdict[] = [];
  for (const one of kept) {
    const problem = await verifyStored(access, one).then(() => null, reasonOf);
    if (problem === null || !(await isDeleted(access, one))) verdicts.push({ id: one.manifest.id, problem });
  }
  const allDeleted = kept.length > 0 && verdicts.length === 0;
  if (allDeleted) return await verifySnapshots(access, id);
  return { verdicts: [...verdicts, ...unreadable(others)], silent };
}

function tellOfSilent(io: CommandIO, silent: readonly string[]): void {
  if (silent.length > 0) io.note(`snapshots on ${list(silent)} are missing: it cannot be reached`);
}
