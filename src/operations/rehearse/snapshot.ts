import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { PassThrough, pipeline as piped, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { constants, createGunzip, createGzip, gunzipSync } from 'node:zlib';
import semver from 'semver';
import { extract, pack } from 'tar-stream';
import * as z from 'zod';
import { type EngineClient, EngineError, EngineUnreachable } from '../../engine/index.js';
import { type EngineRelease, QuorateError, reasonOf } from '../../schema/index.js';
import { readArchive } from '../../snapshots/index.js';
import { refusal } from './input-files.js';

/** A snapshot of a cluster that nothing else is known of. All of this is stored in the clear. */
export interface ForeignSnapshot {
  readonly file: string;
  /** How often the tar archive is gzipped: once as engines write it. */
  readonly layers: number;
  /** ISO 8601: when the engine wrote the archive. */
  readonly taken: string;
  readonly index: number;
  /** Size of the storage, unpacked. */
  readonly bytes: number;
  readonly entries: number;
  /** Type of the seal, and its unseal shares or recovery shares. */
  readonly seal: { readonly type: string; readonly shares: number; readonly threshold: number };
  /** Null for Vault before 1.9, which does not record its version. */
  readonly release: EngineRelease | null;
  /** Cluster addresses of the members, as `host:port`. */
  readonly members: readonly string[];
  /** Storage keys of the largest entries of each secrets engine, by the UUID of its mount. */
  readonly largest: ReadonlyMap<string, readonly string[]>;
  /** What every cluster has stored, and this snapshot does not. */
  readonly missing: readonly string[];
}

const metaDocument = z.object({ Configuration: z.object({ Servers: z.array(z.object({ Address: z.string() })) }) });

const NOT_RAFT =
  'Specify a file that `vault operator raft snapshot save` wrote. With other storage, copy it to Raft first with `vault operator migrate`, as docs/guides/adopt.md shows.';

/** Reads a snapshot to its end. @throws QuorateError `QRT-REHEARSE` for another kind of file, `QRT-SNAPSHOT-BROKEN` */
export async function inspectSnapshot(file: string, signal: AbortSignal): Promise<ForeignSnapshot> {
  const { layers, taken } = await headerOf(file).catch((cause: unknown) => {
    throw refusal(`${file} is not a snapshot of Raft storage: ${reasonOf(cause)}`, NOT_RAFT, cause);
  });
  const names: string[] = [];
  let entries = 0;
  const missing = new Map(Object.entries(ESSENTIAL));
  const sizes = new Map<string, (readonly [key: string, bytes: number])[]>();
  const seen = (key: string, size = 0) => {
    entries += 1;
    const [, uuid] = /(?:^|\/)logical\/([^/]+)\//.exec(key) ?? [];
    const kept = sizes.get(uuid ?? '') ?? [];
    if (uuid && size > (kept[LARGEST_ENTRIES - 1]?.[1] ?? 0)) {
      sizes.set(uuid, [...kept, [key, size] as const].sort(([, a], [, b]) => b - a).slice(0, LARGEST_ENTRIES));
    }
    for (const [what, pattern] of missing) if (pattern.test(key)) missing.delete(what);
    if (TELLING.test(key)) names.push(key);
  };
  const { info, meta, bytes } = await readArchive(createReadStream(file, { signal }), seen, layers).catch(
    (error: unknown) => {
      signal.throwIfAborted();
      if (!(error instanceof QuorateError)) throw error;
      const fix =
        'Take it again, from the active node. A snapshot of Consul has no SHA256SUMS.sealed: copy that storage to Raft first, with `vault operator migrate`.';
      throw new QuorateError(error.code, error.message, fix, { cause: error });
    },
  );
  const { index, seal } = info;
  if (seal === null) throw refusal(`${file} has no configuration of a seal`, NOT_RAFT);
  const members = metaDocument.safeParse(meta).data?.Configuration.Servers.map(({ Address }) => Address) ?? [];
  const largest = new Map([...sizes].map(([uuid, kept]) => [uuid, kept.map(([key]) => key)]));
  const release = releaseIn(names);
  return { file, layers, taken, index, bytes, entries, seal, release, members, largest, missing: [...missing.keys()] };
}

const LARGEST_ENTRIES = 20;
const ESSENTIAL = {
  'the keyring': /^core\/keyring$/,
  'the table of mounts': /^core\/mounts(\/|$)/,
  'the table of auth methods': /^core\/auth(\/|$)/,
};

/** Names of entries that tell the release. Values are encrypted, but names are not. */
const TELLING = /^core\/(versions\/|root-key$|mounts\/)|^sys\/policy\/default-ceiling$/;

/**
 * The highest release that has led the cluster. Both engines have a version 2.0. Only OpenBao has `core/root-key` or an
 * entry for each mount, and Vault 2 always has the policy `default-ceiling` (measured with Vault 2.0.1, OpenBao 2.6.2).
 */
export function releaseIn(names: readonly string[]): EngineRelease | null {
  const versions = names.flatMap((name) => /^core\/versions\/(\d+\.\d+\.\d+)/.exec(name)?.[1] ?? []);
  const [version] = semver.rsort(versions);
  if (version === undefined) return null;
  const isOpenBao =
    names.some((name) => /^core\/(root-key$|mounts\/)/.test(name)) || !names.includes('sys/policy/default-ceiling');
  return { name: isOpenBao && !version.startsWith('1.') ? 'openbao' : 'vault', version };
}

/** How much of a file {@link headerIn} needs. */
export const HEADER_BYTES = 8192;

async function headerOf(file: string) {
  if (!(await stat(file)).isFile()) throw new Error('it is a directory or a pipe');
  const handle = await open(file);
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(HEADER_BYTES)).finally(() => handle.close());
  return headerIn(buffer.subarray(0, bytesRead));
}

/**
 * What the beginning of a file tells. Backup tools gzip what the engine has gzipped already, or unpack it. The engine
 * dates the files in the archive, so the time survives copying.
 *
 * @returns an index of 0 unless `meta.json` comes first, as engines write it
 * @throws Error for another kind of file
 */
export function headerIn(beginning: Buffer): Pick<ForeignSnapshot, 'layers' | 'taken' | 'index'> {
  let head = beginning;
  for (let layers = 0; layers <= 2; layers += 1) {
    if (head.toString('latin1', 257, 262) === 'ustar') {
      if (!/^(meta\.json|state\.bin|SHA256SUMS)/.test(head.toString('latin1', 0, 16)))
        throw new Error('it is an archive of other files');
      const taken = new Date(Number.parseInt(head.toString('latin1', 136, 148), 8) * 1000).toISOString();
      return { layers, taken, index: Number(/"Index":(\d+)/.exec(head.toString('latin1', 512, 1024))?.[1] ?? 0) };
    }
    if (head[0] !== 0x1f || head[1] !== 0x8b) break;
    head = gunzipSync(head.subarray(0, HEADER_BYTES), { finishFlush: constants.Z_SYNC_FLUSH });
  }
  throw new Error(beginning.length === 0 ? 'it is empty' : 'it is not a tar archive, gzipped or plain');
}

/**
 * The snapshot as an engine takes it.
 *
 * @param audit false to hide the tables of audit devices, so that the engine starts with none
 */
export function archiveOf({ file, layers }: ForeignSnapshot, audit: boolean, signal: AbortSignal): Readable {
  if (layers === 1 && audit) return createReadStream(file, { signal });
  const packed = createGzip({ level: 1 });
  const failed = (error: Error | null) => error && packed.destroy(error);
  const plain = new PassThrough();
  piped([createReadStream(file, { signal }), ...Array.from({ length: layers }, () => createGunzip()), plain], failed);
  piped(audit ? plain : withoutAudit(plain), packed, failed);
  return packed;
}

/** Rewrites the archive. Its sealed checksums no longer fit, which a forced restore ignores. */
function withoutAudit(plain: Readable): Readable {
  const [from, to] = [extract(), pack()];
  const rewrite = async () => {
    const hash = createHash('sha256');
    for await (const entry of from) {
      const { name } = entry.header;
      const content = entry as AsyncIterable<Buffer>;
      const changed = async function* () {
        if (name === 'SHA256SUMS') {
          const sums = await text(content);
          yield Buffer.from(sums.replace(/^\w+(?= +state\.bin$)/m, hash.digest('hex')));
        } else if (name !== 'state.bin') yield* content;
        else {
          for await (const chunk of hidingAudit(content)) {
            hash.update(chunk);
            yield chunk;
          }
        }
      };
      await pipeline(changed, to.entry(entry.header));
    }
    to.finalize();
  };
  Promise.all([pipeline(plain, from), rewrite()]).catch((error: Error) => to.destroy(error));
  return Readable.from(to, { objectMode: false });
}

/** The tables' names as they stand in the storage: the key field of a protobuf message, and the tag of its value. */
const TABLES = ['core/audit', 'core/local-audit'].map((key) =>
  Buffer.from(`\n${String.fromCharCode(key.length)}${key}\x12`),
);
const OVERLAP = Math.max(...TABLES.map(({ length }) => length)) - 1;

/** Changes the last letter of these names, which keeps every length and offset. */
export async function* hidingAudit(storage: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let rest = Buffer.alloc(0);
  for await (const chunk of storage) {
    const bytes = Buffer.concat([rest, chunk]);
    for (const table of TABLES) {
      const at = bytes.indexOf(table);
      if (at >= 0) bytes.write('_', at + table.length - 2);
    }
    const whole = Math.max(0, bytes.length - OVERLAP);
    rest = bytes.subarray(whole);
    yield bytes.subarray(0, whole);
  }
  yield rest;
}

const DOWNLOAD_MS = 6 * 3_600_000;

/**
 * Takes a snapshot of a running cluster, at its active node: standbys of Vault fail at it.
 *
 * @param connect returns a client with the user's token for an address
 * @returns the release that the active node runs
 * @throws QuorateError `QRT-REHEARSE` for other storage, a sealed server, or a token that may not take snapshots
 */
export async function takeSnapshot(
  from: string,
  connect: (address: string) => EngineClient,
  file: string,
  signal: AbortSignal,
): Promise<string> {
  const server = connect(from);
  let active = server;
  try {
    const { sealed, storage_type: storage } = await server.sealStatus({ signal });
    if (sealed) throw refusal(`${from} is sealed`, 'Specify an unsealed server.');
    if (storage !== 'raft') throw refusal(`the storage of ${from} is ${storage}, which has no snapshots`, NOT_RAFT);
    const { is_self, leader_address } = await server.leader({ signal });
    if (!is_self && leader_address) active = await reachable(connect(leader_address), server, signal);
    const { version } = await active.sealStatus({ signal });
    const archive = await active.raft.snapshot({ signal, deadlineMs: DOWNLOAD_MS });
    await pipeline(archive, createWriteStream(file, { mode: 0o600 }));
    return version;
  } catch (cause) {
    if (cause instanceof EngineUnreachable) {
      throw refusal(
        reasonOf(cause),
        'Check the address, the network, and that --ca-file contains the CA that issued its certificate.',
        cause,
      );
    }
    if (!(cause instanceof EngineError)) throw cause;
    const fix =
      cause.status === 403
        ? 'Put a token into VAULT_TOKEN that may read sys/storage/raft/snapshot.'
        : 'Specify the address of the active node.';
    throw refusal(`${active.address} returns no snapshot: ${reasonOf(cause)}`, fix, cause);
  } finally {
    await Promise.all([server.close(), active.close()]);
  }
}

/** Behind a load balancer the leader's own address may be unreachable. Then the balancer may lead there. */
async function reachable(leader: EngineClient, otherwise: EngineClient, signal: AbortSignal): Promise<EngineClient> {
  const health = await leader
    .withToken(() => undefined)
    .health({ signal })
    .catch(() => undefined);
  if (health?.code === 200) return leader;
  await leader.close();
  return otherwise;
}
