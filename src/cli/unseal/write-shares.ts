import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ignoreInGit } from '../../lib/index.js';
import type { KeptShares } from '../../operations/keys/report.js';
import { onCode, QuorateError } from '../../schema/index.js';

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
