import type { Socket } from 'node:net';
import { pipeline } from 'node:stream';

export const SLOW_LINK = { bytesPerSecond: 20e6 / 8, roundTripMs: 40 };
const QUEUE_MS = 100;

/** The operator's only link, which all connections share. It is shaped here, because not every kernel has netem. */
export class Link {
  /** For connections that are opened from now on. */
  shape: typeof SLOW_LINK | undefined;
  readonly #sockets: Socket[] = [];
  readonly #busyUntil = { up: 0, down: 0 };

  get uploadedBytes(): number {
    return this.#sockets.reduce((sum, { bytesRead }) => sum + bytesRead, 0);
  }

  carry(operator: Socket, server: Socket): void {
    this.#sockets.push(operator);
    // As ssh does on a connection of its own.
    server.setNoDelay();
    if (this.shape) {
      this.#forward(operator, server, 'up', this.shape);
      this.#forward(server, operator, 'down', this.shape);
    } else pipeline(operator, server, operator, () => undefined);
  }

  /** Breaks all open connections. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #forward(from: Socket, to: Socket, direction: 'up' | 'down', shape: typeof SLOW_LINK): void {
    const queue: Buffer[] = [];
    from.on('error', () => undefined).on('close', () => to.destroy());
    from.on('data', (chunk: Buffer) => {
      const now = performance.now();
      const sentAt = Math.max(now, this.#busyUntil[direction]) + (1000 * chunk.length) / shape.bytesPerSecond;
      this.#busyUntil[direction] = sentAt;
      // Timers of different lengths may fire out of order.
      queue.push(chunk);
      setTimeout(() => to.write(queue.shift() ?? ''), sentAt - now + shape.roundTripMs / 2);
      if (sentAt - now <= QUEUE_MS) return;
      from.pause();
      setTimeout(() => from.resume(), sentAt - now - QUEUE_MS);
    });
  }
}
