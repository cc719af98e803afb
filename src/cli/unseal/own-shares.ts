// The shares of the holders at this workstation, which their private keys decrypt without a pipe.
import { once } from 'node:events';
import { resolve } from 'node:path';
import { Readable } from 'node:stream';
import type { Command } from 'commander';
import type { TurnShares } from '../../cluster/index.js';
import { HolderKeys } from '../../custody/index.js';
import { type CommandIO, sha256Of } from '../../lib/index.js';
import { manifestOf } from '../../operations/adopt/snapshot-file.js';
import { type KeptShares, labHoldsShares, readShares as readKept } from '../../operations/keys/report.js';
import { kitError } from '../../operations/kits/format.js';
import { chooseShares, extractOf } from '../../operations/kits/verify.js';
import { onCode, QuorateError, visible } from '../../schema/index.js';
import type { Deployed } from '../day-two.js';
import { openKits } from '../restore/kit-files.js';
import { readShare, readShares, type ShareInput } from './read-share.js';

/** Standard input, and what the options name instead. */
export interface ShareSource extends ShareInput {
  readonly io: CommandIO;
  readonly named: () => { readonly kit?: readonly string[]; readonly key?: readonly string[] };
}

/** Adds `--kit` and `--key` to a command that takes shares. */
export function takesShares(io: CommandIO, command: Command, input: ShareInput): ShareSource {
  command
    .option('--kit <files...>', 'take the shares from these recovery kits, and not from standard input')
    .option('--key <files...>', 'private keys for the shares that gpg does not have');
  return { ...input, io, named: () => command.opts() };
}

/**
 * Those of these shares that the keys on this workstation decrypt. None if a pipe has shares, unless an option names a
 * kit or a key: several holders may take turns at one workstation.
 *
 * @throws QuorateError `QRT-PRIVATE-KEY` if what is named gives no share, or `gpg` fails with one of its keys; `QRT-KIT`
 */
export async function ownShares(
  source: ShareSource,
  { environment }: Deployed,
  kept: () => Promise<KeptShares | undefined>,
): Promise<readonly string[]> {
  const { io, stdin } = source;
  const { kit = [], key = [] } = source.named();
  const isNamed = kit.length + key.length > 0;
  if (!isNamed && stdin.isTTY !== true && !(await isEmpty(stdin))) return [];
  const kits = await openKits(io, environment.name, { kit, key });
  const files = key.map((file) => resolve(io.cwd, file));
  const keys = await (kit.length === 0 && isNamed ? HolderKeys.only(...files) : HolderKeys.open(io.env, files));
  const { recipients = [], messages = [] } = (await kept()) ?? {};
  const shares: string[] = [];
  for (const [index, { name, fingerprint }] of recipients.entries()) {
    if (kit.length > 0 && kits.every(({ holder }) => holder.fingerprint !== fingerprint)) continue;
    const share = await keys.decrypt(Buffer.from(messages[index] ?? '', 'base64'));
    if (share === undefined) continue;
    io.note(`using the share of ${visible(name)}`);
    shares.push(share.toString().trim());
  }
  if (shares.length > 0 || !isNamed) return shares;
  throw new QuorateError(
    'QRT-PRIVATE-KEY',
    `no holder of these shares is among ${[...kit, ...key].join(', ')}`,
    `Specify the kit or the key of one of: ${recipients.map(({ name }) => visible(name)).join(', ')}.`,
  );
}

/** Waits for the first byte of a pipe, and consumes nothing. */
async function isEmpty(stdin: Readable): Promise<boolean> {
  if (stdin.readable && stdin.readableLength === 0) await once(stdin, 'readable');
  return stdin.readableLength === 0;
}

/** The unseal or recovery shares in the store. @param which `pending`: the new shares of a rekey, if there are any */
export function keptShares({ environment, spec }: Deployed, which: 'in force' | 'pending' = 'in force') {
  const read = (pending: boolean) =>
    readKept(environment, spec, pending).catch(onCode(undefined, 'QRT-NOT-DEPLOYED', 'QRT-NO-REKEY'));
  return async () => (which === 'pending' ? await read(true) : undefined) ?? (await read(false));
}

/** The {@link ownShares}, or one from standard input; null in a lab, which has its own key to decrypt all shares. */
export async function personalShares(
  source: ShareSource,
  deployed: Deployed,
  which: 'in force' | 'pending' = 'in force',
): Promise<TurnShares> {
  if (await labHoldsShares(deployed.environment, deployed.spec, which)) return null;
  const own = await ownShares(source, deployed, keptShares(deployed, which));
  return own.length > 0 ? own : await readShare(source);
}

/** This many shares: the {@link ownShares}, and the others from standard input. */
export async function enoughShares(
  source: ShareSource,
  deployed: Deployed,
  kept: () => Promise<KeptShares | undefined>,
  count: number,
): Promise<readonly string[]> {
  const own = (await ownShares(source, deployed, kept)).slice(0, count);
  return own.length === count ? own : [...own, ...(await readShares(source, count - own.length))];
}

/**
 * The input for the shares of a snapshot file, which needs no store: those in the named kits, else standard input.
 *
 * @throws QuorateError `QRT-KIT`, `QRT-PRIVATE-KEY`
 */
export async function inputForSnapshot(source: ShareSource, path: string): Promise<ShareInput> {
  const { kit = [], key = [] } = source.named();
  if (kit.length === 0) return source;
  const manifest = await manifestOf(path, await sha256Of(path));
  if (!manifest) throw kitError(`${path} has no manifest next to it`, 'Keep ID.snap and ID.json in one directory.');
  const kits = await openKits(source.io, null, { kit, key });
  const { shares, sealShares } = await chooseShares(kits, await extractOf(kits), manifest, path);
  return { ...source, stdin: Readable.from([[...sealShares, ...shares, ''].join('\n')]) };
}
