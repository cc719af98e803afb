// What the commands share that open a snapshot of a cluster that Quorate does not manage.
import { resolve } from 'node:path';
import { Readable } from 'node:stream';
import type { Command } from 'commander';
import { EngineClient } from '../engine/index.js';
import { type CommandIO, decodeText, interruptible } from '../lib/index.js';
import type { OpenRequest } from '../operations/rehearse/foreign-copy.js';
import { givenText } from '../operations/rehearse/input-files.js';
import { isBucket } from '../operations/rehearse/newest-snapshot.js';
import { programAt } from '../operations/rehearse/route.js';
import { serverSettings } from '../operations/rehearse/server-settings.js';
import { QuorateError } from '../schema/index.js';
import { foreignAddress } from './server-address.js';
import { readShares, type ShareInput, sharesIn } from './unseal/read-share.js';

export interface OpeningOptions {
  readonly config?: string;
  readonly credentials?: string;
  readonly shares?: readonly string[];
  readonly program?: readonly string[];
  readonly caFile?: string;
  readonly allowHttp?: string;
}

/** A step that takes longer says so. */
const PATIENCE_MS = 15_000;
/** More than `operator init` prints for 255 shares. */
const LONGEST_PIPE_BYTES = 64 * 1024;

/** @param when the case in which the command contacts the cluster, such as `with --from` */
export function openingOptions(command: Command, when: string): Command {
  return command
    .option('--config <file>', "the servers' configuration, a file or a directory: for its seal, plugins and license")
    .option('--credentials <file>', 'token, key or cloud credentials for the seal, if its stanza has none')
    .option('--shares <file...>', 'files with unseal shares or recovery shares; - reads them from standard input')
    .option('--program <file...>', "binaries to run instead of the vendor's, each for its own release")
    .option('--ca-file <file>', `${when}: PEM file of the CA that issued its certificate (default: VAULT_CACERT)`)
    .option('--allow-http <host>', `${when}: send the token to this host without TLS; loopback needs no such option`);
}

export function tokenOf({ env }: CommandIO): string | undefined {
  return env['VAULT_TOKEN'] || env['BAO_TOKEN'] || undefined;
}

/** The URL of a bucket as it is, and a path from the working directory. */
export function snapshotPath({ cwd }: CommandIO, source: string): string {
  return isBucket(source) ? source : resolve(cwd, source);
}

/** Returns a function that opens a client with the user's token. Every address is held to the same rule for TLS. */
export async function connector(io: CommandIO, options: OpeningOptions, code: QuorateError['code']) {
  const { caFile = io.env['VAULT_CACERT'], allowHttp } = options;
  const tls = caFile ? { ca: await givenText(resolve(io.cwd, caFile), 'the CA') } : {};
  return (address: string) =>
    new EngineClient({
      address: foreignAddress(address, allowHttp, code),
      tls,
      token: () => tokenOf(io),
      allowHttp: true,
    });
}

/**
 * Reads the user's files, so that a mistake in one shows at once, and then runs `work` until it ends or is interrupted.
 *
 * @param needsShares false if shares are only read when `--shares` is given
 */
export async function opening<R>(
  {
    io,
    input,
    options,
    needsShares,
  }: { io: CommandIO; input: ShareInput; options: OpeningOptions; needsShares: boolean },
  work: (request: OpenRequest) => Promise<R>,
): Promise<R> {
  const { env, cwd } = io;
  const optional = (file: string | undefined) => (file === undefined ? undefined : resolve(cwd, file));
  const files = (options.shares ?? []).filter((file) => file !== '-');
  const given = sharesIn(
    (await Promise.all(files.map((file) => givenText(resolve(cwd, file), 'the shares')))).join('\n'),
  );
  const settings = await serverSettings(optional(options.config), optional(options.credentials), env);
  const programs = await Promise.all((options.program ?? []).map((file) => programAt(resolve(cwd, file))));
  let waiting: NodeJS.Timeout | undefined;
  const progress = (line: string) => {
    const began = Date.now();
    clearInterval(waiting);
    io.note(line);
    waiting = setInterval(
      () => io.note(`  still working after ${Math.round((Date.now() - began) / 1000)} s`),
      PATIENCE_MS,
    );
  };
  const shares: OpenRequest['shares'] = async ({ type, shares: all, threshold }) => {
    const needed = `${threshold} of the ${all} ${type === 'shamir' ? 'unseal' : 'recovery'} shares`;
    if (given.length >= threshold) return given.slice(0, threshold);
    if (options.shares && !options.shares.includes('-')) {
      const fix = 'Specify more files. Decrypt shares that are encrypted: --shares <(gpg --decrypt share.asc).';
      throw new QuorateError('QRT-WRONG-SHARE', `expected ${needed}, and the files have ${given.length}`, fix);
    }
    if (!options.shares && !needsShares) return [];
    clearInterval(waiting);
    io.note(
      type === 'shamir'
        ? `Unsealing the copy requires ${needed}.`
        : `Reading the copy requires ${needed}, or a token of the cluster in VAULT_TOKEN.`,
    );
    return [...given, ...(await sharesFrom(input, threshold - given.length))];
  };
  const token = options.shares ? undefined : tokenOf(io);
  return await interruptible((signal) => work({ settings, programs, token, env, shares, progress, signal })).finally(
    () => clearInterval(waiting),
  );
}

/** A pipe may hold whatever `--shares` accepts, such as the output of `operator init`, and may stay open. */
async function sharesFrom(input: ShareInput, count: number): Promise<readonly string[]> {
  if (input.stdin.isTTY === true) return await readShares(input, count);
  let bytes = Buffer.alloc(0);
  for await (const chunk of input.stdin) {
    bytes = Buffer.concat([bytes, Buffer.from(chunk)]);
    const text = decodeText(bytes);
    // The last line may be incomplete.
    if (sharesIn(text.slice(0, text.lastIndexOf('\n') + 1)).length >= count || bytes.length > LONGEST_PIPE_BYTES) break;
  }
  const found = sharesIn(decodeText(bytes));
  // With too few, reading them one by one tells what is wrong.
  return found.length >= count
    ? found.slice(0, count)
    : await readShares({ ...input, stdin: Readable.from([bytes]) }, count);
}
