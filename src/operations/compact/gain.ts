import { engineCapabilities } from '../../engine/index.js';
import type { EngineRelease } from '../../schema/index.js';

/** The file in which one node keeps the engine's data. */
export interface DataFile {
  readonly node: string;
  readonly slot: string;
  /** Null when the node's agent does not tell. */
  readonly bytes: number | null;
}

/** The data files of all nodes. They hold the same, but need not have the same size. */
export interface Storage {
  readonly files: readonly DataFile[];
  readonly leader: string | null;
  /** Whether a new node would get the log from its first entry, and a file as large as the others. */
  readonly isLogWhole: boolean;
  /** Bytes in the leader's file that hold nothing any more; null when its engine does not tell. */
  readonly free: number | null;
}

/** Entries that engines leave in their log when they shorten it. */
const TRAILING = 10_240;
/** Engines that shorten it by themselves wait for this many more. */
const THRESHOLD = 8_192;

/** Entries up to which a leader's log still begins with the cluster's first. */
export function wholeLog(engine: EngineRelease): number {
  return engineCapabilities(engine).snapshotShortensLog ? TRAILING : TRAILING + THRESHOLD;
}

/** Below this part of a file a new one is not worth a new machine. */
const LEAST_PART = 0.1;
/** The engine's library (bbolt) enlarges a file to this much more than it needs, so even a new file may have it free. */
const STEP_BYTES = 16 * 1024 * 1024;
/** A new file gives back at least one step of this. */
const LEAST_BYTES = 2 * STEP_BYTES;
const PAGE_BYTES = 4096;

/** OpenBao's metrics begin with `vault`, too. The engine counts its free pages again every 30 s. */
const FREE_PAGES = /^vault_raft_storage_bolt_freelist_free_pages\{[^}]*database="fsm"[^}]*\} (\S+)$/m;

/** Free bytes in the data file of the engine that wrote these metrics; null when they do not say. */
export function freeBytes(metrics: string): number | null {
  const pages = Number(FREE_PAGES.exec(metrics)?.[1]);
  return Number.isNaN(pages) ? null : pages * PAGE_BYTES;
}

/**
 * How many bytes a node's file would lose in a copy: what it has beyond the data in the leader's file. Null when it is
 * not known.
 */
export function gainOf({ bytes }: DataFile, { files, leader, free }: Storage): number | null {
  const leading = files.find(({ node }) => node === leader)?.bytes ?? null;
  if (bytes === null || leading === null || free === null) return null;
  return Math.max(0, bytes - (leading - free));
}

/** Whether a new machine would give room back. What is not known is presumed to be worth it. */
export function isWorthIt(file: DataFile, storage: Storage): boolean {
  if (storage.isLogWhole) return false;
  const gain = gainOf(file, storage);
  return gain === null || (gain >= LEAST_BYTES && gain >= LEAST_PART * (file.bytes ?? 0));
}

/** Whether a new node's file has given room back. What is not known is presumed to. */
export function isSmaller(now: DataFile, before: DataFile): boolean {
  return now.bytes === null || before.bytes === null || now.bytes <= (1 - LEAST_PART) * before.bytes;
}

/** The files in the order in which their nodes are replaced: followers first, the leader last. */
export function inOrder({ files, leader }: Pick<Storage, 'files' | 'leader'>): readonly DataFile[] {
  return [...files.filter(({ node }) => node !== leader), ...files.filter(({ node }) => node === leader)];
}
