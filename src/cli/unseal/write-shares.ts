import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { findProjectDir } from '../../environment/index.js';
import { type CommandIO, ignoreInGit, writeFileAtomically } from '../../lib/index.js';
import { recordExport, recordKits } from '../../operations/backup/records.js';
import { peerSealShares } from '../../operations/keys/peer-seal.js';
import { type KeptShares, readShares } from '../../operations/keys/report.js';
import { createKits } from '../../operations/kits/create.js';
import { onCode, QuorateError, reasonOf, visible } from '../../schema/index.js';
import { recorded } from '../backup-record.js';
import type { Deployed } from '../day-two.js';

/** Writes the holders' shares and recovery kits, and records that. @param pending only the shares of a rekey that is not verified yet */
export async function exportShares(io: CommandIO, { environment, spec }: Deployed, dir: string, pending = false) {
  const kept = await readShares(environment, spec, pending);
  const peers = pending ? null : await peerSealShares(environment, spec);
  const files = [
    ...(await writeShares(dir, 'share', kept)),
    ...(peers ? await writeShares(dir, 'seal-share', peers.shares) : []),
  ];
  await recorded(io, recordExport(environment, peers ? [kept, peers.shares] : [kept]));
  const kits = pending ? [] : await writeKits(io, { environment, spec }, dir);
  return { files, kits };
}

/** @throws QuorateError `QRT-KIT` */
async function writeKits(io: CommandIO, { environment, spec }: Deployed, dir: string) {
  const made = await createKits(environment, spec).catch((error: unknown) => {
    const message = `the shares are written to ${dir}, but no recovery kits: ${reasonOf(error)}`;
    throw new QuorateError('QRT-KIT', message, 'Correct that, and run the command again.', { cause: error });
  });
  if (!made) return [];
  ignoreInGit(dir, ['/kit-*.tar.gpg']);
  const present = await readdir(dir);
  const withoutTime = (file: string) => file.replace(/T\d{6}Z-/, '-');
  const written = made.kits.map(async ({ name, fingerprint, file, content }) => {
    // One of the same day, edition and holder is as good.
    const same = present.find((one) => withoutTime(one) === withoutTime(file));
    if (same === undefined) await writeFileAtomically(join(dir, file), content, { mode: 0o600 });
    return { holder: visible(name), fingerprint, file: join(dir, same ?? file) };
  });
  const kits = await Promise.all(written);
  await recorded(io, recordKits(environment, made.edition));
  return kits;
}

/** Exports into a new directory below `shares` in the project. Returns one line about each file to hand out. */
export async function exportForHandOut(io: CommandIO, deployed: Deployed) {
  const time = new Date().toISOString().slice(0, 19).replaceAll(':', '');
  const dir = join(findProjectDir(io.cwd), 'shares', `${deployed.environment.name}-${time}`);
  const { files, kits } = await exportShares(io, deployed, dir);
  return (kits.length > 0 ? kits : files).map(({ file, holder }) => `Give ${relative(io.cwd, file)} to ${holder}.`);
}

/** This name for a new directory, with a number if it is taken. */
export function unusedDirectory(cwd: string, name: string, number = 1): string {
  const numbered = number === 1 ? name : `${name}-${number}`;
  return existsSync(join(cwd, numbered)) ? unusedDirectory(cwd, name, number + 1) : numbered;
}

/**
 * Writes an encrypted file for each holder, which Git ignores. Can be repeated, and replaces no file.
 *
 * @param kind beginning of their names
 * @throws QuorateError `QRT-SHARE-EXISTS` when one of the files exists with another share; none is written then
 */
export async function writeShares(dir: string, kind: string, { recipients, messages }: KeptShares) {
  const shares = await Promise.all(
    messages.map(async (message, index) => {
      const { name: holder = 'unknown', fingerprint = '' } = recipients[index] ?? {};
      const file = join(dir, `${kind}-${index + 1}-${fingerprint.slice(-16)}.pgp`);
      const content = Buffer.from(message, 'base64');
      const present = await readFile(file).catch(onCode(undefined, 'ENOENT'));
      if (present && !present.equals(content)) throw otherShare(file);
      return { holder, fingerprint, file, content, present };
    }),
  );
  const isNew = (await mkdir(dir, { recursive: true, mode: 0o700 })) !== undefined;
  // A directory that exists may have files that belong in the repository.
  ignoreInGit(dir, isNew ? ['*'] : [`/${kind}-[0-9]*`]);
  for (const { file, content, present } of shares) {
    if (!present) await writeFile(file, content, { mode: 0o600, flag: 'wx', flush: true });
  }
  return shares.map(({ holder, fingerprint, file }) => ({ holder, fingerprint, file }));
}

function otherShare(file: string): QuorateError {
  return new QuorateError(
    'QRT-SHARE-EXISTS',
    `${file} exists and contains another share`,
    'Specify another directory. Keep that file: older snapshots or another cluster may need it.',
  );
}
