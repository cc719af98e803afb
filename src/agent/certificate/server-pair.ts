// The certificate and key that an existing server has for its clients. The engine reads only a verified copy, so that
// neither a reload nor a restart can find half a renewal.
import { createPrivateKey, type KeyObject } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { writeDurably } from '../../lib/atomic-file.js';
import { certificatesIn, QuorateError, reasonOf, servableChain, subjectOf } from '../../protocol/index.js';
import { rootAnswer } from '../engine/root-command.js';
import { layoutOf } from '../home.js';
import type { Node } from '../node.js';

const POLL_MS = 10_000;
/** A file that is written certificate by certificate looks complete in between. */
const SETTLE_MS = 1_000;

/** The text of both files. */
interface Pair {
  readonly certificate: string;
  readonly key: string;
}

/**
 * Key and chain as one PEM text.
 *
 * @param current the text that is served; empty for none
 * @throws Error that says why they must not be served; it never quotes the key
 */
export function verifiedPair(pair: Pair, current: string, now: number): string {
  const chain = servableChain(pair.certificate, now);
  const key = privateKeyOf(pair.key);
  if (!chain[0].checkPrivateKey(key)) throw new Error('the key does not match the certificate');
  const served = certificatesIn(current);
  const [, issuer] = served;
  const hadIntermediate = issuer !== undefined && issuer.subject !== issuer.issuer;
  if (chain.length === 1 && hadIntermediate && chain[0].issuer !== served.at(-1)?.issuer) {
    throw new Error(`the certificate is not followed by its issuer, as the current one is by '${subjectOf(issuer)}'`);
  }
  return `${key.export({ type: 'pkcs8', format: 'pem' })}${chain.join('')}`;
}

function privateKeyOf(text: string): KeyObject {
  try {
    return createPrivateKey(text);
  } catch {
    throw new Error('the key file has no complete PEM key without a passphrase');
  }
}

/** Follows the renewals of the server's certificate, if the node serves it. */
export function keepFollowingPair(node: Node): void {
  if (!node.identity.services?.listener?.tls_cert_file) return;
  const poll = () => void follow(node).finally(() => setTimeout(poll, POLL_MS).unref());
  poll();
}

/** @throws QuorateError `QRT-SERVER-CERTIFICATE` when the node has no copy yet, and the files cannot be served */
export async function ensurePair(node: Node): Promise<void> {
  const file = node.identity.services?.listener?.tls_cert_file;
  if (!file || existsSync(node.home.tls.names)) return;
  await follow(node);
  if (existsSync(node.home.tls.names)) return;
  throw new QuorateError(
    'QRT-SERVER-CERTIFICATE',
    `${node.identity.machine_id} cannot serve ${file}: ${node.pairFailure ?? 'it is being written'}`,
    'Correct the files on its server, then deploy again.',
  );
}

async function follow(node: Node): Promise<void> {
  if (node.faults.has('disk')) return;
  try {
    await copyPair(node);
    node.pairFailure = undefined;
  } catch (error) {
    const reason = reasonOf(error);
    if (reason !== node.pairFailure) node.log.warn({ reason }, "the server's certificate files are not served");
    node.pairFailure = reason;
  }
}

async function copyPair(node: Node): Promise<void> {
  const { tls, engineReads } = node.home;
  const current = existsSync(tls.names) ? readFileSync(tls.names, 'utf8') : '';
  const read = async () => verifiedPair(await readPair(node), current, Date.now());
  const first = await read().catch(() => null);
  if (first === current) return;
  await sleep(SETTLE_MS);
  const second = await read();
  if (second !== first) return;
  writeDurably(tls.names, second, engineReads);
  node.log.info({ serial: certificatesIn(second)[0]?.serialNumber }, "the server's certificate is loaded");
  if (current !== '') await node.supervisor.reload();
}

async function readPair({ identity }: Node): Promise<Pair> {
  const answer = await rootAnswer(layoutOf(identity).verbs, 'certificate');
  const [result = '', ...files] = answer.split('\n');
  if (result !== 'ok') throw new Error(result.replace(/^head: /, '') || 'root did not read them');
  const [certificate = '', key = ''] = files.map((file) => Buffer.from(file, 'base64').toString());
  return { certificate, key };
}
