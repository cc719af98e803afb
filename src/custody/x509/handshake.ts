import { once } from 'node:events';
import { Duplex, PassThrough } from 'node:stream';
import { connect, createSecureContext, TLSSocket } from 'node:tls';
import { reasonOf } from '../../schema/index.js';

/** Like current clients, rejects SHA-1 signatures and RSA keys below 2048 bits. */
const CIPHERS = 'DEFAULT:@SECLEVEL=2';
/** The key types that the engine can serve. */
const SIGNATURES = 'ecdsa_secp256r1_sha256:ecdsa_secp384r1_sha384:ecdsa_secp521r1_sha512:ed25519:rsa_pss_rsae_sha256';
/** Callers check the times, with their own clock and tolerance. */
const OF_TIMES = /^certificate (is not yet valid|has expired)/;

/**
 * Runs a TLS handshake in memory, so that OpenSSL checks the chain's constraints, usages and algorithms. It does not
 * check names or times. All arguments are PEM.
 *
 * @returns why a client that trusts `root` rejects the server; null if it accepts it
 */
export async function clientRejection(key: string, chain: string, root: string): Promise<string | null> {
  const [up, down] = [new PassThrough(), new PassThrough()];
  const sockets: TLSSocket[] = [];
  try {
    const secureContext = createSecureContext({ key, cert: chain, ciphers: CIPHERS });
    const server = new TLSSocket(Duplex.from({ readable: up, writable: down }), { isServer: true, secureContext });
    const client = connect({
      socket: Duplex.from({ readable: down, writable: up }),
      ca: root,
      allowPartialTrustChain: true,
      rejectUnauthorized: true,
      ciphers: CIPHERS,
      sigalgs: SIGNATURES,
      checkServerIdentity: () => undefined,
    });
    sockets.push(server, client);
    for (const socket of sockets) socket.on('error', (error) => client.destroy(error));
    await once(client, 'secureConnect');
    return null;
  } catch (error) {
    const reason = error instanceof Error && 'reason' in error ? String(error.reason) : reasonOf(error);
    return OF_TIMES.test(reason) ? null : reason;
  } finally {
    for (const socket of sockets) socket.destroy();
  }
}
