// Containers share the host's clock, and Go ignores libfaketime. So the clock of a process is moved where it reads it: in
// its own copy of the vDSO.
import { closeSync, openSync, readFileSync, readSync, writeSync } from 'node:fs';

export const CAN_MOVE_CLOCKS = process.platform === 'linux' && process.arch === 'x64';

const DYNAMIC_SYMBOLS = 11;

/** x86-64: makes the system call, and adds eight bytes that follow the code to the seconds of its result. */
const REPLACEMENTS = {
  // Only for CLOCK_REALTIME and CLOCK_REALTIME_COARSE.
  __vdso_clock_gettime: 'b8e4000000 0f05 85ff 7405 83ff05 750a 488b1504000000 480116 c3',
  __vdso_gettimeofday: 'b860000000 0f05 4885ff 740a 488b1504000000 480117 c3',
};

function withVdso<T>(pid: number, use: (memory: number, start: number, size: number) => T): T {
  const [, from = '', to = ''] = /^(\w+)-(\w+) .*\[vdso\]$/m.exec(readFileSync(`/proc/${pid}/maps`, 'utf8')) ?? [];
  const [start, end] = [Number.parseInt(from, 16), Number.parseInt(to, 16)];
  const memory = openSync(`/proc/${pid}/mem`, 'r+');
  try {
    return use(memory, start, end - start);
  } finally {
    closeSync(memory);
  }
}

function ownImage(): Buffer {
  return withVdso(process.pid, (memory, start, size) => {
    const image = Buffer.alloc(size);
    readSync(memory, image, 0, size, start);
    return image;
  });
}

const sectionTableOf = (image: Buffer) => image.readUInt32LE(0x28);

function offsetOf(image: Buffer, symbol: string): number {
  const headers = Array.from({ length: image.readUInt16LE(0x3c) }, (_, index) => sectionTableOf(image) + 64 * index);
  const table = headers.find((at) => image.readUInt32LE(at + 4) === DYNAMIC_SYMBOLS) ?? 0;
  const names = image.readUInt32LE((headers[image.readUInt32LE(table + 40)] ?? 0) + 24);
  const [first, size] = [image.readUInt32LE(table + 24), image.readUInt32LE(table + 32)];
  for (let at = first; at < first + size; at += 24) {
    const name = names + image.readUInt32LE(at);
    if (image.toString('latin1', name, image.indexOf(0, name)) === symbol) return image.readUInt32LE(at + 8);
  }
  throw new Error(`the vDSO has no ${symbol}`);
}

/** Makes the wall clock of a process differ from the host's by so many seconds. */
export function moveClock(pid: number, seconds: number): void {
  const image = ownImage();
  withVdso(pid, (memory, start) => {
    for (const [index, [symbol, hex]] of Object.entries(REPLACEMENTS).entries()) {
      // No running program reads the section table, so the code takes its place.
      const [entry, place] = [offsetOf(image, symbol), sectionTableOf(image) + 64 * index];
      const code = Buffer.from(`${hex.replaceAll(' ', '')}${'00'.repeat(8)}`, 'hex');
      code.writeBigInt64LE(BigInt(seconds), code.length - 8);
      const jump = Buffer.from('e900000000', 'hex');
      jump.writeInt32LE(place - entry - jump.length, 1);
      writeSync(memory, code, 0, code.length, start + place);
      writeSync(memory, jump, 0, jump.length, start + entry);
    }
  });
}
