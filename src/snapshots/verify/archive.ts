import { createHash } from 'node:crypto';
import { PassThrough, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { createGunzip } from 'node:zlib';
import { extract } from 'tar-stream';
import * as z from 'zod';
import { tryParseJson } from '../../lib/json.js';
import { QuorateError, reasonOf } from '../../protocol/index.js';
import { encodeField, encodeVarint, field, LONGEST_VARINT, varint } from './protobuf.js';
import { KEY_ENTRIES, type SealedKeys } from './sealed-keys.js';
import { type StoredEngine, VersionedSecrets } from './versioned-secrets.js';

/** The fields of a snapshot's `meta.json` that are needed here. */
const metaDocument = z.object({ Index: z.number().int(), Term: z.number().int() });

/** What a verified archive holds. */
export interface ArchiveInfo {
  /** Last raft index in it. */
  readonly index: number;
  readonly term: number;
  /** Which generation of shares opens it (with an auto-seal: recovers it); null when the archive does not tell. */
  readonly shares: string | null;
  /**
   * The type of the seal, the number of shares (with an auto-seal: recovery shares), and how many of them are needed;
   * null when the archive does not tell.
   */
  readonly seal: { readonly type: string; readonly shares: number; readonly threshold: number } | null;
  /** Key-value engines whose secrets only the node that leads can find; see {@link VersionedSecrets}. */
  readonly unreadable: readonly StoredEngine[];
}

/** Receives a storage entry's key, its size, and its first 64 KiB as encoded: the key, then the encrypted value. */
export type EntryListener = (key: string, bytes: number, head: Buffer) => void;

/** Files of a complete archive. The last one is written last, so that it is missing when the archive was cut off. */
const MEMBERS = ['meta.json', 'state.bin', 'SHA256SUMS', 'SHA256SUMS.sealed'];
/** Files that `SHA256SUMS` has to list. */
const SUMMED = ['meta.json', 'state.bin'];
const LARGEST_TEXT_BYTES = 1024 * 1024;

export const BATCH_BYTES = 512 * 1024;
const BATCH_MS = 2;

/** Joins the pieces of a stream. The engine sends 2 kB at a time, and each write or inflation waits for another thread. */
export async function* inBatches(source: Readable): AsyncGenerator<Buffer> {
  const buffer = new PassThrough({ readableHighWaterMark: BATCH_BYTES });
  // An error of the source destroys the buffer, and is thrown below.
  pipeline(source, buffer).catch(() => undefined);
  for await (const batch of buffer as AsyncIterable<Buffer>) {
    yield batch;
    if (batch.length + buffer.readableLength < BATCH_BYTES / 2 && !buffer.writableEnded) await delay(BATCH_MS);
  }
}

/**
 * Reads a snapshot archive to its end and compares every file in it with `SHA256SUMS`. It streams, so that memory does
 * not grow with the data.
 *
 * @throws QuorateError `QRT-SNAPSHOT-BROKEN` with what is wrong.
 */
export async function verifyArchive(source: Readable, seen?: EntryListener): Promise<ArchiveInfo> {
  return (await readArchive(source, seen)).info;
}

/**
 * {@link verifyArchive} for those who want to know more.
 *
 * @param seen called with the name and the bytes of every entry of the storage
 * @param layers how many times it was compressed. @default 1
 * @returns also its `meta.json`, the size of its storage in bytes, and its encrypted keys
 */
export async function readArchive(
  source: Readable,
  seen?: EntryListener,
  layers = 1,
): Promise<{
  readonly info: ArchiveInfo;
  readonly meta: unknown;
  readonly bytes: number;
  readonly keys: SealedKeys;
}> {
  let bytes = 0;
  const sums = new Map<string, string>();
  const texts = new Map<string, string>();
  const secrets = new VersionedSecrets();
  const storage = generationScan((key, size, head) => {
    secrets.note(key);
    seen?.(key, size, head);
  });
  const tar = extract();
  const read = (async () => {
    for await (const entry of tar) {
      const hash = createHash('sha256');
      const kept: Buffer[] = [];
      if (entry.header.name === 'state.bin') bytes = entry.header.size ?? 0;
      for await (const chunk of entry as AsyncIterable<Buffer>) {
        hash.update(chunk);
        if (entry.header.name === 'state.bin') storage.push(chunk);
        else if ((entry.header.size ?? 0) <= LARGEST_TEXT_BYTES) kept.push(chunk);
      }
      sums.set(entry.header.name, hash.digest('hex'));
      texts.set(entry.header.name, Buffer.concat(kept).toString('utf8'));
    }
  })();
  const batches = Readable.from(inBatches(source), { objectMode: false });
  const inflating = Array.from({ length: layers }, () => createGunzip({ chunkSize: BATCH_BYTES }));
  try {
    await Promise.all([pipeline([batches, ...inflating, tar]), read]);
  } catch (error) {
    throw broken(`it cannot be read to its end: ${reasonOf(error)}`, error);
  } finally {
    source.destroy();
  }
  const info = {
    ...judge(sums, texts),
    shares: generationIn(storage),
    seal: sealIn(storage),
    unreadable: secrets.unreadable,
  };
  const { rootKey, recoveryKey, keyring } = KEY_ENTRIES;
  const keys = { rootKey: storage.get(rootKey), recoveryKey: storage.get(recoveryKey), keyring: storage.get(keyring) };
  return { info, meta: tryParseJson(texts.get('meta.json') ?? ''), bytes, keys };
}

function judge(
  sums: ReadonlyMap<string, string>,
  texts: ReadonlyMap<string, string>,
): Pick<ArchiveInfo, 'index' | 'term'> {
  const missing = MEMBERS.filter((member) => !sums.has(member));
  if (missing.length > 0) throw broken(`${missing.join(', ')} is missing, expected ${MEMBERS.join(', ')}`);
  const listed = new Set<string>();
  for (const line of (texts.get('SHA256SUMS') ?? '').split('\n').filter(Boolean)) {
    const [expected, name = ''] = line.split(/\s+/);
    if (sums.get(name) !== expected) throw broken(`${name} does not match SHA256SUMS`);
    listed.add(name);
  }
  const unsummed = SUMMED.filter((member) => !listed.has(member));
  if (unsummed.length > 0) throw broken(`SHA256SUMS has no entry for ${unsummed.join(', ')}`);
  const meta = metaDocument.safeParse(tryParseJson(texts.get('meta.json') ?? ''));
  if (!meta.success) throw broken('its meta.json has no index and term');
  return { index: meta.data.Index, term: meta.data.Term };
}

function broken(why: string, cause?: unknown): QuorateError {
  return new QuorateError(
    'QRT-SNAPSHOT-BROKEN',
    `the snapshot is damaged: ${why}`,
    'Take another one; this one was not kept and nothing on the cluster was changed.',
    { cause },
  );
}

/** Name of the shares from a cluster's initialization. Later ones are named by the nonce of their rekey. */
export const FIRST_SHARES = 'initial';

/** The entries that describe the seal and its shares. */
export const SHARE_ENTRIES = { seal: 'core/seal-config', recovery: 'core/recovery-config' } as const;
const { seal: SEAL, recovery: RECOVERY } = SHARE_ENTRIES;

/** The engine stores these in the clear, because it has to know how many shares it needs. They contain no secret. */
const document = z.object({
  type: z.string(),
  nonce: z.string(),
  secret_shares: z.number().int().default(0),
  secret_threshold: z.number().int().default(0),
});

/** A scan for {@link generationIn}. @param seen called with the name of every entry */
export function generationScan(seen: EntryListener = () => undefined): StorageScan {
  return new StorageScan(new Set([SEAL, RECOVERY, ...Object.values(KEY_ENTRIES)]), seen);
}

/** Which generation of shares the storage belongs to; null when it does not tell. */
export function generationIn(scan: StorageScan): string | null {
  const seal = read(scan, SEAL);
  const shares = sharesOf(scan, seal);
  return shares === null ? null : shares.nonce || FIRST_SHARES;
}

function sealIn(scan: StorageScan): ArchiveInfo['seal'] {
  const seal = read(scan, SEAL);
  const shares = sharesOf(scan, seal);
  return seal && shares && { type: seal.type, shares: shares.secret_shares, threshold: shares.secret_threshold };
}

/** What the storage says of the shares that people have: beside an auto-seal they are recovery shares. */
function sharesOf(scan: StorageScan, seal: ReturnType<typeof read>): ReturnType<typeof read> {
  return seal === null || seal.type === 'shamir' ? seal : read(scan, RECOVERY);
}

function read(scan: StorageScan, key: string): z.infer<typeof document> | null {
  return document.safeParse(tryParseJson(scan.get(key)?.toString('utf8') ?? '')).data ?? null;
}

/** Of larger entries only the beginning is looked at, with the name. */
const LARGEST_ENTRY_BYTES = 64 * 1024;
/** The limit for those that are looked for: the keyring grows with every rotation. */
const LARGEST_WANTED_BYTES = 1024 * 1024;
const KEY = 0x0a;
const VALUE = 0x12;

/** An entry as it is in `state.bin`. */
export function encodeEntry(key: string, value: Buffer): Buffer {
  const message = Buffer.concat([encodeField(KEY, Buffer.from(key)), encodeField(VALUE, value)]);
  return Buffer.concat([encodeVarint(message.length), message]);
}

/**
 * Finds entries in the `state.bin` of a snapshot while it streams by. Each entry is a length and a protobuf message
 * with a key and a value. Only what the engine stores in the clear can be read. Data in another format is ignored
 * without an error.
 */
class StorageScan {
  private readonly found = new Map<string, Buffer>();
  private rest: Buffer = Buffer.alloc(0);
  private skip = 0;
  private isLost = false;

  constructor(
    private readonly wanted: ReadonlySet<string>,
    private readonly seen: EntryListener,
  ) {}

  /** The value that was found under this key. */
  get(key: string): Buffer | undefined {
    return this.found.get(key);
  }

  push(chunk: Buffer): void {
    if (this.isLost) return;
    const skipped = Math.min(this.skip, chunk.length);
    this.skip -= skipped;
    const fresh = chunk.subarray(skipped);
    const bytes = this.rest.length === 0 ? fresh : Buffer.concat([this.rest, fresh]);
    let at = 0;
    while (at < bytes.length && !this.isLost) {
      const size = varint(bytes, at);
      if (size === null) break;
      const end = size.end + size.value;
      const isWanted = size.value > LARGEST_ENTRY_BYTES && this.wanted.has(`${field(bytes, size.end, KEY)?.bytes}`);
      const looked = size.end + Math.min(size.value, isWanted ? LARGEST_WANTED_BYTES : LARGEST_ENTRY_BYTES);
      if (looked > bytes.length) break;
      this.note(bytes.subarray(size.end, looked), size.value);
      this.skip = Math.max(0, end - bytes.length);
      at = Math.min(end, bytes.length);
    }
    this.rest = Buffer.from(bytes.subarray(at));
    if (this.rest.length > LARGEST_WANTED_BYTES + LONGEST_VARINT) this.isLost = true;
  }

  private note(message: Buffer, bytes: number): void {
    const key = field(message, 0, KEY);
    if (key === null) {
      this.isLost = message.length > 0;
      return;
    }
    const name = key.bytes.toString('utf8');
    this.seen(name, bytes, message);
    if (!this.wanted.has(name)) return;
    const value = field(message, key.end, VALUE);
    if (value !== null) this.found.set(name, Buffer.from(value.bytes));
  }
}
