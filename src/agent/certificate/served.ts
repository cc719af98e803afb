import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { connect, type DetailedPeerCertificate } from 'node:tls';
import { type ChainSummary, certificatesIn, listenerOf, reasonOf, summarizeChain } from '../../protocol/index.js';
import type { Node } from '../node.js';

const POLL_MS = 60_000;
const HANDSHAKE_MS = 5_000;

/** By the digest of a certificate file: the chain that the engine serves instead, because it has not loaded the file. */
const servedInstead = new WeakMap<Node, ReadonlyMap<string | undefined, ChainSummary>>();

/** The chain that clients get from the listener with this certificate file. */
export function servedChain(node: Node, file: string): ChainSummary {
  const stored = summarizeChain(certificatesIn(readFileSync(file, 'utf8')));
  return servedInstead.get(node)?.get(stored.chain_digest) ?? stored;
}

/** Runs {@link checkServed} every minute. */
export function keepCheckingServed(node: Node): void {
  const failed = (error: unknown) => node.log.warn({ reason: reasonOf(error) }, 'the certificates were not checked');
  setInterval(() => void checkServed(node).catch(failed), POLL_MS).unref();
}

/** Connects to the engine's listeners, and has it reload if one serves a certificate that is not in its file. */
export async function checkServed(node: Node): Promise<void> {
  if (!node.memory.get().admitted || node.faults.has('disk')) return;
  const { certificate, names } = node.home.tls;
  const found = new Map<string | undefined, ChainSummary>();
  for (const listener of ['api', 'named'] as const) {
    const file = listener === 'api' ? certificate : names;
    if (!existsSync(file)) continue;
    const stored = certificatesIn(readFileSync(file, 'utf8'));
    const served = await chainAt(listenerOf(node.identity.address, listener)).catch(() => []);
    if (served.some(({ raw }) => !stored.some((one) => one.raw.equals(raw))))
      found.set(summarizeChain(stored).chain_digest, summarizeChain(served));
  }
  servedInstead.set(node, found);
  if (found.size > 0) await node.supervisor.reload();
}

/** Sends no request, and so needs to trust nobody. */
async function chainAt({ host, port }: { readonly host: string; readonly port: number }): Promise<X509Certificate[]> {
  const socket = connect({ host, port, ca: [], rejectUnauthorized: false }).on('error', () => {});
  socket.setTimeout(HANDSHAKE_MS, () => socket.destroy(new Error('timeout')));
  await once(socket, 'secureConnect');
  const chain = new Set<DetailedPeerCertificate>();
  for (let one = socket.getPeerCertificate(true); one?.raw && !chain.has(one); one = one.issuerCertificate)
    chain.add(one);
  socket.end().resume();
  return Array.from(chain, ({ raw }) => new X509Certificate(raw));
}
