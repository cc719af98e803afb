import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ClusterSpec } from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import { type CommandIO, ignoreInGit } from '../../lib/index.js';
import { recordExport } from '../../operations/backup/records.js';
import { peerSealShares } from '../../operations/keys/peer-seal.js';
import { type KeptShares, readShares } from '../../operations/keys/report.js';
import { onCode, QuorateError } from '../../schema/index.js';
import { recorded } from '../backup-record.js';

/** Writes all shares of the holders, and records that. @param pending those of a rekey that is not verified yet */
export async function exportShares(
  io: CommandIO,
  { environment, spec }: { readonly environment: Environment; readonly spec: ClusterSpec },
  dir: string,
  pending = false,
) {
  const kept = await readShares(environment, spec, pending);
  const peers = pending ? null : await peerSealShares(environment, spec);
  const files = [
    ...(await writeShares(dir, 'share', kept)),
    ...(peers ? await writeShares(dir, 'seal-share', peers.shares) : []),
  ];
  await recorded(io, recordExport(environment, peers ? [kept, peers.shares] : [kept]));
  return files;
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
