import type { Socket } from 'node:net';
import { pipeline } from 'node:stream';

/** How often a client sends data until its first request is out: hello, end of the handshake, request, settings. */
const FIRST_REQUEST = 4;

/** Passes all bytes between a client and its target, and half-closes too. */
export class Relay {
  #targetSpokeLast = true;
  #turns = 0;
  #lastByte = performance.now();

  /** @param onEnd called once, when both connections are closed. */
  constructor(
    readonly client: Socket,
    readonly upstream: Socket,
    onEnd: (relay: Relay) => void,
  ) {
    client.on('data', () => this.#heard(false));
    upstream.on('data', () => this.#heard(true));
    // Pass a reset on as a reset. Registered before the pipelines, whose clean-up would close the other side normally.
    client.on('error', () => upstream.resetAndDestroy());
    upstream.on('error', () => client.resetAndDestroy());

    let open = 2;
    const closed = (): void => {
      if (--open === 0) onEnd(this);
    };
    client.once('close', closed);
    upstream.once('close', closed);
    pipeline(client, upstream, () => {});
    pipeline(upstream, client, () => {});
  }

  /** Whether no request is pending: the target sent the last data, and both sides have been silent for this long. */
  isQuiescent(ms: number): boolean {
    return this.#targetSpokeLast && performance.now() - this.#lastByte >= ms;
  }

  /**
   * Whether the first request may be unanswered although the target sent the last data. That data may only have ended
   * the TLS handshake or, over HTTP/2, confirmed the settings, while the client is slow or its request hangs.
   */
  get isFirstRequest(): boolean {
    return this.#turns <= FIRST_REQUEST;
  }

  /** Closes both sides in an orderly way. */
  close(): void {
    this.client.destroySoon();
    this.upstream.destroySoon();
  }

  /** Cuts both sides. */
  reset(): void {
    this.client.resetAndDestroy();
    this.upstream.resetAndDestroy();
  }

  #heard(target: boolean): void {
    if (!target && this.#targetSpokeLast) this.#turns += 1;
    this.#targetSpokeLast = target;
    this.#lastByte = performance.now();
  }
}
