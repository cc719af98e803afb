import type { Duplex } from 'node:stream';
import { type CallOptions, EngineClient, EngineError, type EngineTls, type TokenGrant } from '../../engine/index.js';

/** What a canary writes, and how it finds out later whether an acknowledged write is still there. */
export interface Probe<T> {
  /** Time between acknowledgement and proof, in milliseconds; null proves everything at the end. */
  readonly proveAfterMs: number | null;
  /** Returns what is needed to prove the write later. Throws when the write was not acknowledged. */
  write(client: EngineClient, number: number, call: CallOptions): Promise<T>;
  /** Whether the write was kept; undefined when nobody can ever tell. Throws when it should be asked again. */
  prove(client: EngineClient, number: number, receipt: T, call: CallOptions): Promise<boolean | undefined>;
}

/** Longer than a planned leadership move, so that the new leader has to prove the logins from just before the move. */
const PROVE_AFTER_MS = 2_000;

interface Receipt {
  readonly token: string;
  readonly expires: number;
  /** True once a revocation was sent. If its answer was lost, it may have worked, and a refusal proves nothing. */
  asked: boolean;
}

/**
 * Writes without touching any mount of a user: each write is a certificate login for a service token, which the engine
 * has to store. Two seconds later, the token revokes itself. This is the proof, because a lost token cannot do that.
 *
 * @param mount of the certificate auth method
 * @param role whose tokens may revoke themselves
 */
export function loginProbe(mount: string, role: string): Probe<Receipt> {
  return {
    proveAfterMs: PROVE_AFTER_MS,
    write: async (client, _number, call) => receiptOf(Date.now(), await client.cert(mount).login(role, call)),
    prove: async (client, _number, receipt, call) => {
      const askedBefore = receipt.asked;
      receipt.asked = true;
      try {
        await client.withToken(receipt.token).token.revokeSelf(call);
        return true;
      } catch (error) {
        if (!(error instanceof EngineError) || error.status !== 403) throw error;
        return askedBefore || Date.now() >= receipt.expires ? undefined : false;
      }
    },
  };
}

/** The token's life begins before a slow answer arrives, and the engine counts it in whole seconds. */
function receiptOf(sentAt: number, { client_token, lease_duration }: TokenGrant): Receipt {
  return { token: client_token, expires: sentAt + (lease_duration - 1) * 1000, asked: false };
}

/**
 * Makes clients with this client certificate and trusted CA, each with its own connections.
 *
 * @param dial connects to `HOST:PORT`. @default directly
 * @param slowness how many times as long as usual a connection may take. @default 1
 */
export function clientsWith(
  tls: EngineTls,
  dial: ((to: string, slowness: number) => Promise<Duplex>) | null = null,
  slowness = 1,
): (address: string) => EngineClient {
  return (address) => {
    const { hostname, port } = new URL(address);
    return new EngineClient({
      address,
      tls,
      slowness,
      dial: dial ? () => dial(`${hostname}:${port || 443}`, slowness) : undefined,
    });
  };
}
