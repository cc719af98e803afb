import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { Command, Option } from 'commander';
import {
  decryptMessage,
  type PersonalKey,
  personalKeyDirectory,
  personalKeyFile,
  personalKeyFiles,
  readPersonalKey,
} from '../../custody/index.js';
import type { CommandIO } from '../../lib/index.js';
import { peerSealShares } from '../../operations/keys/peer-seal.js';
import { readShares } from '../../operations/keys/report.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import { deployed } from '../day-two.js';
import { withExitCodes } from '../exit.js';

interface Options {
  readonly key?: string;
  readonly new: boolean;
  readonly seal: boolean;
  readonly file?: readonly string[];
}

/** `quorate keys decrypt ENV`: what `gpg --decrypt` does, for a holder whose key `quorate init` generated. */
export function decryptCommand(io: CommandIO): Command {
  const command: Command = new Command('decrypt')
    .description('decrypt your share with the private key that `quorate init` generated, for a pipe to another command')
    .summary('decrypt your share without gpg')
    .argument('[environment]', 'environment, for example prod; not with --file')
    .option('--key <file>', 'the private key (default: the matching one in ~/.config/quorate/keys)')
    .option('--new', 'your new share of a rekey, which is not verified yet', false)
    .addOption(new Option('--seal', "your share of the peer seal's key").default(false).conflicts('new'))
    .addOption(
      new Option('--file <files...>', 'exported shares instead of those in the store').conflicts(['new', 'seal']),
    )
    .addHelpText('after', '\nUse: quorate keys decrypt prod | quorate keys root prod')
    .action(async (name: string | undefined, options: Options) => {
      if ((name === undefined) === (options.file === undefined))
        command.error('error: specify either an environment or --file');
      if (io.interactive) throw onTerminal(name ?? 'ENV');
      const shares = name === undefined ? await fromFiles(io, options) : [await ownShare(io, name, options)];
      io.print(shares.join('\n'));
    });
  return withExitCodes(command, { 0: 'the share was printed', 1: 'no matching private key, or failed' });
}

/** Decrypts the caller's share in the store. @throws QuorateError `QRT-PRIVATE-KEY` */
async function ownShare({ cwd, env }: CommandIO, name: string, options: Options): Promise<string> {
  const { environment, spec } = await deployed(cwd, name);
  const kept = options.seal
    ? (await peerSealShares(environment, spec))?.shares
    : await readShares(environment, spec, options.new);
  if (kept === undefined) {
    const message = `--seal is for a peer seal, and the seal of ${name} is ${spec.seal.type}`;
    throw new QuorateError('QRT-SEAL', message, 'Run the command without it.');
  }
  const { recipients, messages } = kept;
  const file = options.key === undefined ? personalKeyFile(env, recipients) : resolve(cwd, options.key);
  const key = file === undefined ? undefined : await readPersonalKey(file);
  const message = messages[recipients.findIndex(({ fingerprint }) => fingerprint === key?.fingerprint)];
  if (key && message) return await decryptMessage(message, key);
  const holders = new Set(recipients.map((holder) => `${holder.name} (${holder.fingerprint})`));
  throw noKey(file ?? personalKeyDirectory(env), `a share of ${name}, whose holders are ${[...holders].join(', ')}`);
}

/** Skips the files of other holders, so that a pattern may name a whole export. */
async function fromFiles({ cwd, env }: CommandIO, { key, file: files = [] }: Options): Promise<readonly string[]> {
  const keyFiles = key === undefined ? await personalKeyFiles(env) : [resolve(cwd, key)];
  const keys = await Promise.all(keyFiles.map(readPersonalKey));
  const shares = (await Promise.all(files.map((file) => decryptFile(resolve(cwd, file), keys)))).flat();
  if (shares.length > 0) return shares;
  throw noKey(key ?? personalKeyDirectory(env), files.join(' or '));
}

async function decryptFile(file: string, keys: readonly PersonalKey[]): Promise<readonly string[]> {
  const message = await readFile(file, 'base64').catch((error: unknown) => {
    const fix = 'Specify files that `quorate keys export` wrote.';
    throw new QuorateError('QRT-WRONG-SHARE', `${file} cannot be read: ${reasonOf(error)}`, fix);
  });
  const tried = await Promise.all(keys.map((key) => decryptMessage(message, key).catch(() => [])));
  return tried.flat().slice(0, 1);
}

function noKey(where: string, what: string): QuorateError {
  return new QuorateError(
    'QRT-PRIVATE-KEY',
    `no private key in ${where} decrypts ${what}`,
    'Specify your key file with --key. If gpg has your key, export the shares with `quorate keys export`, and decrypt yours with gpg.',
  );
}

function onTerminal(name: string): QuorateError {
  return new QuorateError(
    'QRT-SHARE-SHOWN',
    'the share was not decrypted, because the terminal would display it',
    `Pipe it to the command that needs it: \`npx quorate keys decrypt ${name} | npx quorate keys root ${name}\`.`,
  );
}
