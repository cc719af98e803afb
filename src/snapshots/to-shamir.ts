// Rewrites a snapshot of an auto-seal as one of the Shamir seal, in a stream. The data stays encrypted (decision 085).
import { createHash } from 'node:crypto';
import { pipeline, Readable } from 'node:stream';
import { pipeline as pipe } from 'node:stream/promises';
import { constants, createGzip } from 'node:zlib';
import { type Pack, pack } from 'tar-stream';
import { hexSha256 } from '../lib/index.js';
import type { RecoveryRecord } from '../protocol/index.js';
import { withRecord } from './recovery-record.js';
import { BATCH_BYTES, encodeEntry, FIRST_SHARES, readArchive, SHARE_ENTRIES } from './verify/archive.js';
import { encodeVarint } from './verify/protobuf.js';
import { encrypted, KEY_ENTRIES, shamirEntry } from './verify/sealed-keys.js';
import { readInBatches, STATE, storageIn } from './verify/storage.js';

/** Entries that describe the auto-seal, and the unseal key from before a migration to it. */
const DROPPED = [KEY_ENTRIES.recoveryKey, SHARE_ENTRIES.recovery, 'core/seal-gen-info', 'core/shamir-kek'];
const CHANGED = [...DROPPED, KEY_ENTRIES.rootKey, SHARE_ENTRIES.seal];

/** A range of bytes of the storage, and what takes its place. */
interface Splice {
  readonly from: number;
  readonly to: number;
  readonly bytes: Buffer;
}

/**
 * A copy of a snapshot file that the record's shares unseal. The file is read twice, and not changed.
 *
 * @param unsealKey what those shares combine to. @default the checksums are not sealed, so a restore has to be forced
 * @throws QuorateError `QRT-SNAPSHOT-BROKEN`
 */
export async function withShamirSeal(path: string, record: RecoveryRecord, unsealKey?: Uint8Array): Promise<Readable> {
  const ranges: { key: string; from: number; to: number }[] = [];
  let offset = 0;
  const { meta, bytes, keys } = await readArchive(readInBatches(path), (key, size) => {
    const from = offset;
    offset += encodeVarint(size).length + size;
    if (CHANGED.includes(key)) ranges.push({ key, from, to: offset });
  });
  if (offset !== bytes) throw new Error(`the storage in ${path} has an unknown format`);
  const replacements = new Map<string, Buffer>([
    ...DROPPED.map((key) => [key, Buffer.alloc(0)] as const),
    [KEY_ENTRIES.rootKey, encodeEntry(KEY_ENTRIES.rootKey, withRecord(keys, record).rootKey)],
    [SHARE_ENTRIES.seal, encodeEntry(SHARE_ENTRIES.seal, shamirConfiguration(record))],
  ]);
  const splices = ranges.flatMap(({ key, ...range }) => {
    const replacement = replacements.get(key);
    return replacement ? { ...range, bytes: replacement } : [];
  });
  const size = splices.reduce((sum, one) => sum + one.bytes.length - (one.to - one.from), bytes);
  const archive = pack();
  const metadata = JSON.stringify({ ...(meta as object), Size: size });
  const seal = (sums: string) => (unsealKey ? shamirEntry(encrypted(Buffer.from(sums), unsealKey)) : '');
  const storage = spliced(storageIn(path), splices);
  fill(archive, { metadata, size, storage, seal }).catch((error: Error) => archive.destroy(error));
  // Encrypted data gains little from more effort.
  const compress = createGzip({ level: constants.Z_BEST_SPEED, chunkSize: BATCH_BYTES });
  return pipeline(Readable.from(archive), compress, () => undefined);
}

function shamirConfiguration({ shares, threshold, generation }: RecoveryRecord): Buffer {
  const nonce = generation === FIRST_SHARES ? '' : generation;
  const configuration = { type: 'shamir', secret_shares: shares, secret_threshold: threshold, stored_shares: 1, nonce };
  return Buffer.from(JSON.stringify(configuration));
}

interface Content {
  readonly metadata: string;
  /** Of the storage, in bytes. */
  readonly size: number;
  readonly storage: AsyncIterable<Buffer>;
  readonly seal: (sums: string) => Buffer | string;
}

async function fill(archive: Pack, { metadata, size, storage, seal }: Content): Promise<void> {
  const hash = createHash('sha256');
  archive.entry({ name: 'meta.json' }, metadata);
  await pipe(
    async function* () {
      for await (const chunk of storage) {
        hash.update(chunk);
        yield chunk;
      }
    },
    archive.entry({ name: STATE, size }),
  );
  const sums = `${hexSha256(metadata)}  meta.json\n${hash.digest('hex')}  ${STATE}\n`;
  archive.entry({ name: 'SHA256SUMS' }, sums);
  archive.entry({ name: 'SHA256SUMS.sealed' }, seal(sums));
  archive.finalize();
}

/** @param splices in the order of their ranges */
async function* spliced(source: AsyncIterable<Buffer>, splices: readonly Splice[]): AsyncGenerator<Buffer> {
  let start = 0;
  for await (const chunk of source) {
    const end = start + chunk.length;
    let copied = start;
    for (const { from, to, bytes } of splices.filter((one) => one.from < end && one.to > start)) {
      if (from >= start) yield Buffer.concat([chunk.subarray(copied - start, from - start), bytes]);
      copied = Math.min(to, end);
    }
    yield chunk.subarray(copied - start);
    start = end;
  }
}
