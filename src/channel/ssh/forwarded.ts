import type { Duplex } from 'node:stream';

/**
 * Calls `release` once, when a forwarded stream of ssh2 closes or is destroyed. The library itself emits `close` only
 * after everything was read and the server has confirmed it, which a server that hangs never does.
 */
export function releasing(stream: Duplex, release: () => void): Duplex {
  let isReleased = false;
  const releaseOnce = () => {
    if (isReleased) return;
    isReleased = true;
    release();
  };
  const destroy = stream.destroy.bind(stream);
  stream.destroy = () => {
    // The former reader would pause the stream again when late data arrives.
    destroy().removeAllListeners('data').resume();
    releaseOnce();
    return stream;
  };
  return stream.once('close', releaseOnce);
}
