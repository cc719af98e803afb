import type { Duplex } from 'node:stream';

/** TLS settings of a client. All certificates and keys are PEM. */
export interface EngineTls {
  /** CAs that may have signed the server's certificate. @default the CAs that Node.js trusts */
  readonly ca?: string | readonly string[];
  /** Client certificate, with its chain. @default none */
  readonly cert?: string;
  /** Private key of `cert`. @default none */
  readonly key?: string;
  /** Name that the server's certificate must have. @default host of the address */
  readonly servername?: string;
}

/** Opens a connection on which TLS has not started yet. */
export type Dial = () => Promise<Duplex>;

/** How to reach an engine. */
export interface EngineClientOptions {
  /** `https://host:port`. Anything but https is refused, so that tokens are never sent unencrypted. */
  readonly address: string;
  /** Accepts `http://` as well, for a cluster that others run. @default false */
  readonly allowHttp?: boolean;
  /** @default the CAs that Node.js trusts, no client certificate */
  readonly tls?: EngineTls;
  /**
   * Opens the connections, for example through a tunnel.
   * @default they go directly to the address
   */
  readonly dial?: Dial | undefined;
  /** Called for every request, so that a renewed token is used. @default no token is sent */
  readonly token?: () => string | undefined;
  /** Milliseconds that a request may take, including its answer. @default 10000 times `slowness` */
  readonly deadlineMs?: number;
  /** How many times as long as usual the engine may take to connect and to answer. @default 1 */
  readonly slowness?: number;
}

/** Options of one call. */
export interface CallOptions {
  /** Aborts the call, which then throws the signal's reason. @default the call runs until its deadline */
  readonly signal?: AbortSignal;
  /** Milliseconds that this call may take. @default the client's */
  readonly deadlineMs?: number;
}
