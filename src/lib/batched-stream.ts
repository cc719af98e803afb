import { Duplex, type Readable, type Writable } from 'node:stream';

/**
 * Joins two pipes into one stream, whose writes of one turn of the event loop leave together. Over SSH, each write would
 * be a packet that wakes several processes, and the next one can wait 40 ms for a delayed acknowledgement.
 */
export function batchedStream(readable: Readable, writable: Writable): Duplex {
  const stream = Duplex.from({ readable, writable });
  const write = stream._write.bind(stream);
  stream._write = (...args) => {
    if (writable.writableCorked === 0) {
      writable.cork();
      setImmediate(() => writable.uncork());
    }
    write(...args);
  };
  return stream;
}
