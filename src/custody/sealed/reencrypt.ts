import { decryptMessage, encryptMessage, type PgpKeyPair } from '../pgp/key-pair.js';
import type { EntryIn, ShareSet } from './entry.js';

type Encrypted = Pick<ShareSet, 'recipients' | 'messages'>;

/**
 * The same entry, with the shares of every generation that `from` holds encrypted to `to` instead. The shares of other
 * holders stay as they are.
 *
 * @throws QuorateError `QRT-PGP-DECRYPT` if a share is damaged
 */
export async function reencrypted(
  entry: EntryIn<'confirmed'>,
  from: PgpKeyPair,
  to: Pick<PgpKeyPair, 'fingerprint' | 'public'>,
): Promise<EntryIn<'confirmed'>> {
  if (from.fingerprint === to.fingerprint) return entry;
  const move = async <T extends Encrypted>(set: T): Promise<T> => {
    const isMoved = (index: number) => set.recipients[index]?.fingerprint === from.fingerprint;
    const messages = set.messages.map(async (message, index) =>
      isMoved(index) ? await encryptMessage(await decryptMessage(message, from), to) : message,
    );
    const recipients = set.recipients.map((one, index) =>
      isMoved(index) ? { ...one, fingerprint: to.fingerprint } : one,
    );
    return { ...set, recipients, messages: await Promise.all(messages) };
  };
  return {
    ...(await move(entry)),
    pending: entry.pending && (await move(entry.pending)),
    former: await Promise.all(entry.former.map(move)),
  };
}
