// Brings shares from their holders' terminals to a running command. Before an adoption, a server is all that they have in
// common. Each share is encrypted to a key that exists only in that command's memory.
import { createHash, generateKeyPairSync, privateDecrypt, publicEncrypt } from 'node:crypto';
import { Readable } from 'node:stream';
import type { HostShell } from '../../../drivers/index.js';
import { waitUntil } from '../../../lib/index.js';
import { QuorateError } from '../../../schema/index.js';

/** In memory, and only root's. */
const DIR = '/run/quorate-shares';
const WAIT = { deadlineMs: 60 * 60_000, intervalMs: 1_000 };
const OAEP = { oaepHash: 'sha256' };

const codeOf = (publicKey: string) => createHash('sha256').update(publicKey.trim()).digest('hex').slice(0, 20);

interface Collecting {
  readonly threshold: number;
  readonly signal: AbortSignal;
  /** Gets the code that holders need, at the start and with each new share. */
  readonly report: (code: string, received: number) => void;
}

/** Waits for a threshold of different shares. @throws QuorateError `QRT-SHARE-NEEDED` after an hour */
export async function collectShares(shell: HostShell, { threshold, signal, report }: Collecting): Promise<string[]> {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 3072 });
  const pem = publicKey.export({ type: 'spki', format: 'pem' }).toString();
  const shares = new Set<string>();
  const poll = async () => {
    const before = shares.size;
    const lines = await shell.run('read the shares', `touch ${DIR}/key; cat ${DIR}/${codeOf(pem)}`);
    for (const line of lines.split('\n').slice(0, -1))
      shares.add(privateDecrypt({ key: privateKey, ...OAEP }, Buffer.from(line, 'base64')).toString());
    if (shares.size > before) report(codeOf(pem), shares.size);
    return shares.size >= threshold || undefined;
  };
  const script = `rm -rf ${DIR}; mkdir -m 0700 ${DIR}; touch ${DIR}/${codeOf(pem)}; cat > ${DIR}/key`;
  await shell.run('wait for shares', script, Readable.from([pem]));
  try {
    report(codeOf(pem), 0);
    if (await waitUntil(poll, { ...WAIT, signal })) return [...shares].slice(0, threshold);
    throw new QuorateError(
      'QRT-SHARE-NEEDED',
      `${shares.size} of ${threshold} shares arrived within an hour`,
      'Run the same command again when the share holders are ready.',
    );
  } finally {
    await shell.run('delete the shares', `rm -rf ${DIR}`).catch(() => undefined);
  }
}

/**
 * Sends one share to the command that printed this code. The code is a digest of its key, so the server cannot
 * substitute another one.
 *
 * @throws QuorateError `QRT-ADOPT` when no such command is waiting; the share is not read then
 */
export async function sendShare(shell: HostShell, code: string, read: () => Promise<string>): Promise<void> {
  // A command that was killed no longer touches its key.
  const key = await shell.run(
    'find the waiting command',
    `find ${DIR}/key -mmin -1 -exec cat {} + 2>/dev/null || true`,
  );
  if (key === '' || codeOf(key) !== code) {
    throw new QuorateError(
      'QRT-ADOPT',
      `no command with this code waits for shares on ${shell.host.address}`,
      'Ask whoever runs `quorate adopt` with --holders for the line that it printed: each run has a new code.',
    );
  }
  const message = publicEncrypt({ key, ...OAEP }, Buffer.from(await read())).toString('base64');
  await shell.run('deliver the share', `cat >> ${DIR}/${code}`, Readable.from([`${message}\n`]));
}
