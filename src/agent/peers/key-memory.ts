import { randomBytes } from 'node:crypto';
import { ftruncateSync, openSync, readdirSync, rmSync, statfsSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { writeDurably } from '../../lib/atomic-file.js';
import { type PeerKeys, peerKeys, QuorateError, SHARED_MEMORY } from '../../protocol/index.js';
import { DurableDocument } from '../durable-document.js';

/** Where a node has the keys of its peer seal, none of which is a disk. */
export interface KeyMemory {
  /** What an earlier run of the agent has left since the machine was booted. */
  read(): PeerKeys | undefined;
  /** Replaces the keys; null forgets them. @throws QuorateError `QRT-SEAL-MEMORY` */
  write(held: PeerKeys | null): void;
  /** The file from which the engine reads the key with this id. */
  fileOf(id: string): string;
}

/** From `linux/magic.h`. */
const RAMFS = 0x858458f6;
const TMPFS = 0x01021994;
const ENGINE_READS = 0o640;

/** On an nspawn machine: a ramfs, which is never swapped and outlasts the agent. Its files get the engine's group. */
export class RamfsMemory implements KeyMemory {
  readonly #document: DurableDocument<PeerKeys>;

  constructor(private readonly dir: string) {
    this.#document = new DurableDocument(join(dir, 'keys.json'), peerKeys);
  }

  read(): PeerKeys | undefined {
    return this.#document.read();
  }

  write(held: PeerKeys | null): void {
    assertKind(this.dir, RAMFS, 'ramfs');
    const keys = held?.state.stanza === 'static' ? held.keys : [];
    for (const { id, key } of keys) writeDurably(this.fileOf(id), key, ENGINE_READS);
    if (held) this.#document.write(held);
    else this.#document.remove();
    const files = readdirSync(this.dir).map((name) => join(this.dir, name));
    const isOld = (file: string) => file.endsWith('.key') && !keys.some(({ id }) => this.fileOf(id) === file);
    for (const file of files.filter(isOld)) rmSync(file);
  }

  fileOf(id: string): string {
    return join(this.dir, `${id}.key`);
  }
}

/**
 * Where machines are processes, which cannot mount anything: files in shared memory that have no name, and so end with
 * the agent as with a power loss. The computer may swap them.
 */
export class ProcessMemory implements KeyMemory {
  readonly #descriptors = new Map<string, number>();

  read(): undefined {
    return undefined;
  }

  write(held: PeerKeys | null): void {
    const keys = held?.state.stanza === 'static' ? held.keys : [];
    for (const { id, key } of keys) writeSync(this.#descriptorOf(id), key, 0);
    // Emptied and not closed: an engine that is just starting must never find another key under this number.
    for (const [id, descriptor] of this.#descriptors) if (!keys.some((key) => key.id === id)) ftruncateSync(descriptor);
  }

  fileOf(id: string): string {
    return `/proc/${process.pid}/fd/${this.#descriptorOf(id)}`;
  }

  #descriptorOf(id: string): number {
    const known = this.#descriptors.get(id);
    if (known !== undefined) return known;
    assertKind(SHARED_MEMORY, TMPFS, 'tmpfs');
    const path = join(SHARED_MEMORY, `quorate-${randomBytes(8).toString('hex')}`);
    const descriptor = openSync(path, 'wx+', 0o600);
    rmSync(path);
    this.#descriptors.set(id, descriptor);
    return descriptor;
  }
}

function assertKind(dir: string, kind: number, name: string): void {
  if (kindOf(dir) === kind) return;
  throw new QuorateError(
    'QRT-SEAL-MEMORY',
    `${dir} is not a ${name} on this machine, so the key of the seal could reach a disk; it was rejected`,
    `Let the machine mount a ${name} there, or choose another seal.`,
  );
}

function kindOf(dir: string): number | undefined {
  try {
    return statfsSync(dir).type;
  } catch {
    return undefined;
  }
}
