import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { KeptShares } from '../../operations/keys/report.js';

/** Writes an encrypted file for each holder, and replaces none. @param kind beginning of their names */
export async function writeShares(folder: string, kind: string, { recipients, messages }: KeptShares) {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  return await Promise.all(
    messages.map(async (message, index) => {
      const { name: holder = 'unknown', fingerprint = '' } = recipients[index] ?? {};
      const file = join(folder, `${kind}-${index + 1}-${fingerprint.slice(-16)}.pgp`);
      await writeFile(file, Buffer.from(message, 'base64'), { mode: 0o600, flag: 'wx' });
      return { holder, fingerprint, file };
    }),
  );
}
