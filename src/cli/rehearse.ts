import { access, constants, writeFile } from 'node:fs/promises';
import { dirname, extname, resolve } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { parseRelease } from '../engine/index.js';
import { type CommandIO, processIO, wrap, writeFileAtomically } from '../lib/index.js';
import { type BackupReport, checkBackup } from '../operations/rehearse/backup.js';
import { backupDocument, backupMetrics } from '../operations/rehearse/backup-render.js';
import { asMarkdown, asPage, asText, type Document } from '../operations/rehearse/document.js';
import { givenText, refusal } from '../operations/rehearse/input-files.js';
import { readLogins } from '../operations/rehearse/logins.js';
import { type RehearsalRequest, rehearse } from '../operations/rehearse/rehearse.js';
import { rehearsalDocument } from '../operations/rehearse/render.js';
import { engineName, paintFor, reasonOf, secondsOf } from '../schema/index.js';
import { EXIT, runCommand, withExitCodes } from './exit.js';
import { connector, type OpeningOptions, opening, openingOptions, snapshotPath, tokenOf } from './foreign-snapshot.js';
import { table } from './render/table.js';
import { foreignAddress } from './server-address.js';
import { ownInput, type ShareInput } from './unseal/read-share.js';

interface Options extends OpeningOptions {
  readonly snapshot?: string;
  readonly from?: string;
  readonly to?: string;
  readonly via?: readonly string[];
  readonly logins?: string;
  readonly auditLog?: readonly string[];
  readonly changelog?: string;
  /** Milliseconds. */
  readonly maxAge?: number;
  readonly metrics?: string;
  readonly out?: readonly string[];
  readonly json: boolean;
}

const asJson = (report: object): string => JSON.stringify(report, null, 2);
const FORMATS: Readonly<Record<string, (document: Document, report: object) => string>> = {
  '.html': asPage,
  '.md': asMarkdown,
  '.json': (_, report) => asJson(report),
};
const CODES = { works: EXIT.done, breaks: EXIT.failed, unknown: EXIT.cannotTell } as const;
const LARGEST_CHANGELOG_BYTES = 16 * 2 ** 20;
/** A daily snapshot, and time for its job to be late. */
const DEFAULT_AGE = '26h';

/** `quorate rehearse` upgrades an isolated copy of any cluster, or checks its backup. It needs no project. */
export function rehearseUpgradeCommand(io: CommandIO = processIO, input: ShareInput = ownInput): Command {
  const command = new Command('rehearse')
    .description(
      'upgrade an isolated copy of any Vault or OpenBao with Raft storage, and report what breaks; without --to, verify that its backup restores; needs no project',
    )
    .addOption(
      new Option(
        '--snapshot <file>',
        'file that `vault operator raft snapshot save` wrote; of a directory or bucket, the newest one',
      ).conflicts('from'),
    )
    .option('--from <url>', 'take the snapshot from this cluster, with the token in VAULT_TOKEN')
    .option('--to <release>', 'such as vault@2.0.1 or openbao@2.7.2; newest or openbao@newest asks the vendor')
    .option('--via <release...>', 'intermediate releases (default: the required ones)')
    .option('--logins <file>', 'JSON object of login paths and their bodies, to try with every release')
    .option('--audit-log <file...>', "the cluster's audit logs, whose requests are checked against every release")
    .option('--changelog <file>', "the target's CHANGELOG.md (default: the vendor's is fetched)")
    .addOption(
      new Option(
        '--max-age <age>',
        `without --to: fail if the snapshot is older, such as 90m or 7d (default: ${DEFAULT_AGE})`,
      )
        .argParser(ageOf)
        .conflicts('to'),
    )
    .addOption(
      new Option(
        '--metrics <file>',
        'without --to: write the result to this file, in the text format of Prometheus',
      ).conflicts('to'),
    );
  openingOptions(command, 'with --from')
    .option('--out <file>', 'also write the report to this file; .html .md .json set its format', outputs)
    .option('--json', 'print the report as JSON', false)
    .action((options: Options) => {
      const { snapshot, from, to, via, logins, auditLog, changelog } = options;
      if (snapshot === undefined && from === undefined) {
        command.error("error: specify the data with '--snapshot <file>' or '--from <url>'");
      }
      if (to === undefined && (from ?? via ?? logins ?? auditLog ?? changelog) !== undefined) {
        command.error("error: required option '--to <release>' not specified");
      }
      return runCommand(io, EXIT.cannotTell, async () => {
        for (const file of [...(options.out ?? []), ...(options.metrics ? [options.metrics] : [])])
          await assertWritable(resolve(io.cwd, file));
        return await (to === undefined ? backup(io, input, options) : upgrade(io, input, options, to));
      });
    });
  return withExitCodes(command, {
    0: 'no break was found, or the backup passes',
    1: 'something breaks, or the backup is missing, old or damaged',
    2: 'cannot tell',
  });
}

function outputs(file: string, before: readonly string[] = []): string[] {
  if (FORMATS[extname(file)] === undefined)
    throw new InvalidArgumentError('Its name has to end in .html, .md or .json.');
  return [...before, file];
}

function ageOf(text: string): number {
  if (secondsOf(text) > 0) return secondsOf(text) * 1_000;
  throw new InvalidArgumentError('Write a number and s, m, h or d, such as 26h.');
}

async function assertWritable(file: string): Promise<void> {
  await access(dirname(file), constants.W_OK).catch((cause: unknown) => {
    throw refusal(`${file} cannot be written: ${reasonOf(cause)}`, 'Specify a file in a directory that exists.', cause);
  });
}

async function upgrade(io: CommandIO, input: ShareInput, options: Options, to: string): Promise<number> {
  const path = (file: string) => resolve(io.cwd, file);
  const auditLogs = (options.auditLog ?? []).map(path);
  for (const file of auditLogs) {
    await access(file, constants.R_OK).catch((cause: unknown) => {
      throw refusal(
        `the audit log cannot be read: ${reasonOf(cause)}`,
        'Specify a file that this user can read.',
        cause,
      );
    });
  }
  const given = {
    to: targetOf(to),
    via: (options.via ?? []).map(parseRelease),
    source:
      options.from === undefined
        ? { file: snapshotPath(io, options.snapshot ?? '') }
        : await liveSource(io, options.from, options),
    logins: options.logins === undefined ? [] : await readLogins(path(options.logins)),
    changelog:
      options.changelog && (await givenText(path(options.changelog), 'the changelog', LARGEST_CHANGELOG_BYTES)),
    auditLogs,
  };
  const report = await opening({ io, input, options, needsShares: true }, (request) =>
    rehearse({ ...request, ...given }),
  );
  await publish(io, options, rehearsalDocument(report), report);
  return CODES[report.verdict];
}

async function backup(io: CommandIO, input: ShareInput, options: Options): Promise<number> {
  const { snapshot = '', maxAge: maxAgeMs = ageOf(DEFAULT_AGE), metrics } = options;
  const source = snapshotPath(io, snapshot);
  let report: BackupReport | null = null;
  try {
    report = await opening({ io, input, options, needsShares: false }, (request) =>
      checkBackup({ ...request, source, maxAgeMs }),
    );
  } finally {
    // Also after an error, or yesterday's success would stand. The collector runs as another user.
    if (metrics)
      await writeFileAtomically(resolve(io.cwd, metrics), backupMetrics(report, Date.now()), { mode: 0o644 });
  }
  await publish(io, options, backupDocument(report), report);
  return report.verdict === 'passes' ? EXIT.done : EXIT.failed;
}

async function publish(io: CommandIO, { out = [], json }: Options, document: Document, report: object): Promise<void> {
  for (const file of out) await writeFile(resolve(io.cwd, file), FORMATS[extname(file)]?.(document, report) ?? '');
  const paint = paintFor(io.interactive, io.env);
  const layOut = (header: string[], rows: string[][]) =>
    table(
      header.map((name) => name.toUpperCase()),
      rows,
      paint,
    );
  io.print(json ? asJson(report) : wrap(`\n${asText(document, paint, layOut)}`, io.columns));
}

function targetOf(text: string): RehearsalRequest['to'] {
  if (text === 'newest') return { newest: null };
  const name = engineName.safeParse(/^(\w+)@newest$/.exec(text)?.[1]);
  return name.success ? { newest: name.data } : parseRelease(text);
}

async function liveSource(io: CommandIO, url: string, options: Options): Promise<RehearsalRequest['source']> {
  const from = foreignAddress(url, options.allowHttp, 'QRT-REHEARSE');
  if (!tokenOf(io)) throw refusal('VAULT_TOKEN is empty', 'Give a token that may read sys/storage/raft/snapshot.');
  return { from, connect: await connector(io, options, 'QRT-REHEARSE') };
}
