import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { readSpec } from '../../cluster/index.js';
import {
  type ArchivedFile,
  AuditArchive,
  assertOwnStore,
  type Environment,
  FULL_LOG_BYTES,
  notDeployed,
  unarchivedAudit,
} from '../../environment/index.js';
import { counted } from '../../lib/index.js';
import { type AuditFileName, parseAuditName, reasonOf } from '../../schema/index.js';
import { type AuditEntry, auditEntryOf, matchesPath } from './audit-entry.js';

/** Files that are downloaded together. Through a jump host, each group costs a login. */
const GROUP = 256;
/** A file has 4 MiB, or one line. A node could forge a larger one. */
const LARGEST_BYTES = 256 * 1024 ** 2;

/** Which entries to show, and where. */
export interface AuditSearch {
  /** Milliseconds since 1970; `until` is excluded. */
  readonly since: number;
  readonly until: number;
  /** A node id or a slot. @default all nodes */
  readonly node?: string | undefined;
  /** `*` stands for any text. @default all paths */
  readonly path?: string | undefined;
  readonly onEntry: (entry: AuditEntry) => void;
  /** Gets the reasons why entries may be missing. */
  readonly onNotice: (text: string) => void;
}

/**
 * Shows the entries of the archive and of the nodes, oldest first and each once. It downloads only the files of the period.
 *
 * @returns whether everything that may have such entries was read
 * @throws QuorateError `QRT-NOT-DEPLOYED`, `QRT-FOREIGN-STORE`
 */
export async function searchAudit(environment: Environment, search: AuditSearch): Promise<boolean> {
  await assertOwnStore(environment);
  const spec = await readSpec(environment.store);
  const archive = new AuditArchive(environment, spec?.snapshots?.storage ?? null);
  const gaps: string[] = [];
  try {
    if (!spec && (await archive.store.list(0)).length === 0) throw notDeployed(environment);
    // The nodes come first: what they archive meanwhile is then listed.
    const fromNodes = await onNodes(environment, search, archive.storage !== null);
    let { files } = fromNodes;
    for (const place of [archive.storage ?? [], archive.store].flat()) {
      const failed = (error: unknown) => void gaps.push(`${place.location} cannot be listed: ${reasonOf(error)}`);
      files = files.concat((await place.list(search.since).catch(failed)) ?? []);
    }
    for (const [id, reason] of fromNodes.silent) {
      const isCovered = files.some(({ node, first }) => node === id && first >= search.until);
      if (!isCovered) gaps.push(`${id}: its entries that are not archived cannot be read: ${reason}`);
    }
    for (const [id, oldest] of fromNodes.full) {
      if (search.since < oldest) gaps.push(`${id} has kept its log only from ${new Date(oldest).toISOString()} on`);
    }
    const wanted = files.filter((file) => isWanted(file, search));
    // A year can have more of them than a call takes arguments.
    for (const gap of await showEntries(wanted, search)) gaps.push(gap);
    if (wanted.length === 0)
      search.onNotice(`there is no audit log of ${search.node ?? environment.name} for that time`);
  } finally {
    await archive.close();
  }
  for (const gap of gaps) search.onNotice(gap);
  return gaps.length === 0;
}

function isOf(id: string, { node }: AuditSearch): boolean {
  return node === undefined || id === node || id.startsWith(`${node}-`);
}

function isWanted({ node, first, last }: AuditFileName, search: AuditSearch): boolean {
  return isOf(node, search) && last >= search.since && first < search.until;
}

/**
 * The files that the machines have not archived. `silent` has why some machines have not sent theirs, and `full` the time
 * of the oldest entry on those that delete lines which are not archived.
 */
async function onNodes(environment: Environment, search: AuditSearch, hasStorage: boolean) {
  const client = await environment.platformClient();
  const files: ArchivedFile[] = [];
  const silent = new Map<string, string>();
  const full = new Map<string, number>();
  const read = async (id: string) => {
    const state = await client.state(id);
    if (state === 'gone') return;
    if (state === 'unknown') throw new Error('its machine does not answer');
    const found = await unarchivedAudit(environment, { id, isRunning: state === 'running' });
    if (!found) throw new Error(state === 'running' ? 'its agent is from an earlier release' : 'it has stopped');
    let [bytes, oldest] = [0, Number.POSITIVE_INFINITY];
    for await (const { name, body } of found.files) {
      const parsed = parseAuditName(name);
      if (!parsed) continue;
      bytes += unpackedSize(body);
      oldest = Math.min(oldest, parsed.first);
      if (isWanted(parsed, search)) files.push({ ...parsed, name, source: { read: async () => [body] } });
    }
    const isOnlyCopy = found.from === 'agent' || !hasStorage;
    if (isOnlyCopy && bytes >= FULL_LOG_BYTES) full.set(id, oldest);
  };
  const machines = (await client.machines()).filter(({ id, role }) => role === 'member' && isOf(id, search));
  await Promise.all(machines.map(({ id }) => read(id).catch((error: unknown) => silent.set(id, reasonOf(error)))));
  return { files, silent, full };
}

/** A gzip file ends with it (RFC 1952). */
function unpackedSize(body: Uint8Array): number {
  return Buffer.from(body.subarray(-4)).readUInt32LE();
}

/** Entries wait only while a file that is still to be read can have older ones. @returns what could not be read */
async function showEntries(files: readonly ArchivedFile[], search: AuditSearch): Promise<string[]> {
  const queue = files.toSorted((one, other) => one.first - other.first);
  const waiting = new Map<string, AuditEntry>();
  const gaps: string[] = [];
  let bodies = new Map<ArchivedFile, Uint8Array | Error | undefined>();
  for (const [index, file] of queue.entries()) {
    if (index % GROUP === 0) bodies = await download(queue.slice(index, index + GROUP));
    try {
      const body = bodies.get(file);
      if (!(body instanceof Uint8Array)) throw body;
      for (const entry of await entriesOf(file, body, search)) waiting.set(entry.line, entry);
    } catch (error) {
      gaps.push(`${file.name} cannot be read: ${reasonOf(error)}`);
    }
    const before = queue[index + 1]?.first ?? Number.POSITIVE_INFINITY;
    const due = [...waiting.values()].filter(({ at }) => at < before);
    for (const entry of due.sort((one, other) => one.at - other.at)) {
      waiting.delete(entry.line);
      search.onEntry(entry);
    }
  }
  return gaps;
}

async function download(files: readonly ArchivedFile[]) {
  const bodies = new Map<ArchivedFile, Uint8Array | Error | undefined>();
  for (const source of new Set(files.map((file) => file.source))) {
    const own = files.filter((file) => file.source === source);
    const failed = (error: unknown) => own.map(() => new Error(reasonOf(error)));
    const read = await source.read(own.map(({ name }) => name)).catch(failed);
    for (const [index, file] of own.entries()) bodies.set(file, read[index]);
  }
  return bodies;
}

async function entriesOf(file: ArchivedFile, body: Uint8Array, search: AuditSearch): Promise<AuditEntry[]> {
  const { since, until, path, onNotice } = search;
  const text = await promisify(gunzip)(body, { maxOutputLength: LARGEST_BYTES });
  const lines = text.toString().split('\n').filter(Boolean);
  const entries = lines.flatMap((line) => auditEntryOf(file.node, line) ?? []);
  const damaged = lines.length - entries.length;
  if (damaged > 0) onNotice(`${file.name} has ${counted(damaged, 'damaged line')}`);
  return entries.filter((entry) => entry.at >= since && entry.at < until && (!path || matchesPath(path, entry.path)));
}
