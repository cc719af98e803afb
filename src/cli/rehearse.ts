import { access, constants, writeFile } from 'node:fs/promises';
import { dirname, extname, resolve } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { EngineClient, parseRelease } from '../engine/index.js';
import { interruptible, processShell, type Shell, wrap } from '../lib/index.js';
import { givenText, refusal } from '../operations/rehearse/input-files.js';
import { readLogins } from '../operations/rehearse/logins.js';
import { type RehearsalOrder, rehearse } from '../operations/rehearse/rehearse.js';
import { rehearsalMarkdown, rehearsalPage, rehearsalText } from '../operations/rehearse/render.js';
import type { RehearsalReport } from '../operations/rehearse/report.js';
import { programAt } from '../operations/rehearse/route.js';
import { serverSettings } from '../operations/rehearse/server-settings.js';
import { engineName, paintFor, QuorateError, reasonOf } from '../schema/index.js';
import { EXIT, ending, withExitCodes } from './exit.js';
import { table } from './render/table.js';
import { foreignAddress } from './server-address.js';
import { ownInput, readShares, type ShareInput, sharesIn } from './unseal/read-share.js';

interface Options {
  readonly snapshot?: string;
  readonly from?: string;
  readonly to: string;
  readonly via?: readonly string[];
  readonly config?: string;
  readonly credentials?: string;
  readonly shares?: readonly string[];
  readonly logins?: string;
  readonly program?: readonly string[];
  readonly changelog?: string;
  readonly caFile?: string;
  readonly allowHttp?: string;
  readonly out?: readonly string[];
  readonly json: boolean;
}

const asJson = (report: RehearsalReport): string => JSON.stringify(report, null, 2);
const FORMATS: Readonly<Record<string, (report: RehearsalReport) => string>> = {
  '.html': rehearsalPage,
  '.md': rehearsalMarkdown,
  '.json': asJson,
};
const CODES = { works: EXIT.done, breaks: EXIT.failed, unknown: EXIT.cannotTell } as const;
const LARGEST_CHANGELOG_BYTES = 16 * 2 ** 20;
/** A step that takes longer says so. */
const PATIENCE_MS = 15_000;

/** `quorate rehearse` upgrades an isolated copy of any cluster and reports what breaks. It needs no project. */
export function rehearseUpgradeCommand(shell: Shell = processShell, input: ShareInput = ownInput): Command {
  const command = new Command('rehearse')
    .description(
      'upgrade an isolated copy of any Vault or OpenBao with Raft storage, and report what breaks; needs no project',
    )
    .addOption(new Option('--snapshot <file>', 'file that `vault operator raft snapshot save` wrote').conflicts('from'))
    .option('--from <url>', 'take the snapshot from this cluster, with the token in VAULT_TOKEN')
    .requiredOption('--to <release>', 'such as vault@2.0.1 or openbao@2.7.2; newest or openbao@newest asks the vendor')
    .option('--via <release...>', 'intermediate releases (default: the required ones)')
    .option('--config <file>', "the servers' configuration, for its seal, plugins and license")
    .option('--credentials <file>', 'token, key or cloud credentials for the seal, if its stanza has none')
    .option('--shares <file...>', 'files with unseal shares or recovery shares (default: they are asked for)')
    .option('--logins <file>', 'JSON object of login paths and their bodies, to try with every release')
    .option('--program <file...>', "binaries to run instead of the vendor's, each for its own release")
    .option('--changelog <file>', "the target's CHANGELOG.md (default: the vendor's is fetched)")
    .option('--ca-file <file>', 'with --from: PEM file of the CA that issued its certificate (default: VAULT_CACERT)')
    .option(
      '--allow-http <host>',
      'with --from: send the token to this host without TLS; loopback needs no such option',
    )
    .option('--out <file>', 'also write the report to this file; .html .md .json set its format', outputs)
    .option('--json', 'print the report as JSON', false)
    .action((options: Options) => {
      if (options.snapshot === undefined && options.from === undefined) {
        command.error("error: specify the data with '--snapshot <file>' or '--from <url>'");
      }
      return ending(shell, EXIT.cannotTell, () => run(shell, input, options));
    });
  return withExitCodes(command, { 0: 'the upgrade works', 1: 'something breaks', 2: 'cannot tell' });
}

function outputs(file: string, before: readonly string[] = []): string[] {
  if (FORMATS[extname(file)] === undefined)
    throw new InvalidArgumentError('Its name has to end in .html, .md or .json.');
  return [...before, file];
}

async function run(shell: Shell, input: ShareInput, options: Options): Promise<number> {
  const files = (options.out ?? []).map((file) => resolve(shell.cwd, file));
  for (const file of files) {
    await access(dirname(file), constants.W_OK).catch((cause: unknown) => {
      throw refusal(
        `${file} cannot be written: ${reasonOf(cause)}`,
        'Give --out a file in a directory that exists.',
        cause,
      );
    });
  }
  let waiting: NodeJS.Timeout | undefined;
  const progress = (line: string) => {
    const began = Date.now();
    clearInterval(waiting);
    shell.note(line);
    waiting = setInterval(
      () => shell.note(`  still working after ${Math.round((Date.now() - began) / 1000)} s`),
      PATIENCE_MS,
    );
  };
  const order = await orderOf(shell, input, options);
  const shares: RehearsalOrder['shares'] = (seal) => {
    clearInterval(waiting);
    return order.shares(seal);
  };
  const report = await interruptible((signal) => rehearse({ ...order, shares, progress, signal })).finally(() =>
    clearInterval(waiting),
  );
  for (const file of files) await writeFile(file, FORMATS[extname(file)]?.(report) ?? '');
  const paint = paintFor(shell.interactive, shell.env);
  const text = () =>
    rehearsalText(report, paint, (header, rows) =>
      table(
        header.map((name) => name.toUpperCase()),
        rows,
        paint,
      ),
    );
  shell.print(options.json ? asJson(report) : wrap(`\n${text()}`, shell.columns));
  return CODES[report.verdict];
}

/** Reads all files before anything is started, so that a mistake in one shows at once. */
async function orderOf(
  shell: Shell,
  input: ShareInput,
  options: Options,
): Promise<Omit<RehearsalOrder, 'progress' | 'signal'>> {
  const { env } = shell;
  const path = (file: string) => resolve(shell.cwd, file);
  const optional = (file: string | undefined) => (file === undefined ? undefined : path(file));
  const token = env['VAULT_TOKEN'] || env['BAO_TOKEN'] || undefined;
  const texts = await Promise.all((options.shares ?? []).map((file) => givenText(path(file), 'the shares')));
  const given = sharesIn(texts.join('\n'));
  return {
    to: targetOf(options.to),
    via: (options.via ?? []).map(parseRelease),
    source:
      options.from === undefined
        ? { file: path(options.snapshot ?? '') }
        : await liveSource(shell, options.from, token, options),
    settings: await serverSettings(optional(options.config), optional(options.credentials), env),
    programs: await Promise.all((options.program ?? []).map((file) => programAt(path(file)))),
    logins: options.logins === undefined ? [] : await readLogins(path(options.logins)),
    changelog:
      options.changelog && (await givenText(path(options.changelog), 'the changelog', LARGEST_CHANGELOG_BYTES)),
    token: options.shares ? undefined : token,
    env,
    shares: async ({ type, shares, threshold }) => {
      const needed = `${threshold} of the ${shares} ${type === 'shamir' ? 'unseal' : 'recovery'} shares`;
      if (given.length >= threshold) return given.slice(0, threshold);
      if (options.shares) {
        const cure = 'Specify more files. Decrypt shares that are encrypted: --shares <(gpg --decrypt share.asc).';
        throw new QuorateError('QRT-WRONG-SHARE', `expected ${needed}, and the files have ${given.length}`, cure);
      }
      shell.note(
        type === 'shamir'
          ? `Unsealing the copy requires ${needed}.`
          : `Reading the copy requires ${needed}, or a token of the cluster in VAULT_TOKEN.`,
      );
      return await readShares(input, threshold);
    },
  };
}

function targetOf(text: string): RehearsalOrder['to'] {
  if (text === 'newest') return { newest: null };
  const name = engineName.safeParse(/^(\w+)@newest$/.exec(text)?.[1]);
  return name.success ? { newest: name.data } : parseRelease(text);
}

async function liveSource(
  shell: Shell,
  url: string,
  token: string | undefined,
  { caFile = shell.env['VAULT_CACERT'], allowHttp }: Options,
): Promise<RehearsalOrder['source']> {
  const from = foreignAddress(url, allowHttp, 'QRT-REHEARSE');
  if (!token) throw refusal('VAULT_TOKEN is empty', 'Give a token that may read sys/storage/raft/snapshot.');
  const tls = caFile ? { ca: await givenText(resolve(shell.cwd, caFile), 'the CA') } : {};
  // The server names its leader, whose address is held to the same rule as its own.
  const connect = (address: string) =>
    new EngineClient({
      address: foreignAddress(address, allowHttp, 'QRT-REHEARSE'),
      tls,
      token: () => token,
      allowHttp: true,
    });
  return { from, connect };
}
