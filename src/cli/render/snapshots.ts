import type { StoredSnapshot } from '../../cluster/index.js';
import { engineCapabilities } from '../../engine/index.js';
import {
  engineRelease,
  type Paint,
  plain,
  type SnapshotManifest,
  type StatusReport,
  sizeIn,
} from '../../schema/index.js';
import { table } from './table.js';

/** Whether a snapshot is whole; `problem` says why it is not. */
export interface SnapshotVerdict {
  readonly id: string;
  readonly problem: string | null;
}

const NONE = 'no snapshot was taken yet';

/** The snapshots that are kept, and where, as a table; below it the newest in escrow with its age. */
export function renderKept(all: readonly StoredSnapshot[], paint: Paint = plain, now = Date.now()): string {
  if (all.length === 0) return NONE;
  const rows = all.map((stored) => rowOf(stored.manifest, locationsOf(stored)));
  const escrow = all.find(({ manifest }) => manifest.kind === 'escrow')?.manifest;
  return [
    ...table(['SNAPSHOT', 'KIND', 'INDEX', 'SIZE', 'ENGINE', 'ON', 'BY', 'REASON'], rows, paint),
    ...(escrow ? ['', renderEscrow({ when: escrow.taken, snapshot: escrow.id }, now)] : []),
  ].join('\n');
}

function locationsOf({ machine, machines }: StoredSnapshot): string {
  const nodes = machines.length > 1 ? [`${machines.length} nodes`] : machines;
  return [...(machine === null ? ['here'] : []), ...nodes].join(', ');
}

/** One line about the newest snapshot in escrow. */
export function renderEscrow({ when, snapshot }: NonNullable<StatusReport['escrow']>, now: number): string {
  return `last escrow snapshot ${daysAgo(when, now)}, ${snapshot}: the key shares unseal it without the seal`;
}

const DAY_MS = 24 * 3_600_000;

/** @param when ISO 8601 */
export function daysAgo(when: string, now: number): string {
  const days = Math.floor((now - Date.parse(when)) / DAY_MS);
  return days === 0 ? 'today' : `${days} ${days === 1 ? 'day' : 'days'} ago`;
}

/** The copies in object storage, as a table. */
export function renderSnapshots(all: readonly SnapshotManifest[], paint: Paint = plain): string {
  if (all.length === 0) return NONE;
  const rows = all.map((manifest) => rowOf(manifest));
  return table(['SNAPSHOT', 'KIND', 'INDEX', 'SIZE', 'ENGINE', 'BY', 'REASON'], rows, paint).join('\n');
}

function rowOf(manifest: SnapshotManifest, ...location: readonly string[]): string[] {
  const { id, kind, index, size, engine, taken_by, reason } = manifest;
  return [id, kind, String(index), bytes(size), `${engine.name} ${engine.version}`, ...location, taken_by, reason];
}

/**
 * The details of a snapshot.
 *
 * @param machines - those that keep the snapshot on their own disks
 */
export function renderSnapshot(manifest: SnapshotManifest, machines: readonly string[] = []): string {
  const { id, cluster_id, engine, seal, shares, index, term, size, sha256, taken, taken_by, kind, reason } = manifest;
  const release = engineRelease.safeParse(engine).data;
  const isNamed = release === undefined || engineCapabilities(release).sharesNamed;
  return [
    `snapshot ${id} (${kind}: ${reason})`,
    `cluster  ${cluster_id}, ${engine.name} ${engine.version}, sealed by ${seal.type} ${seal.key}`,
    `shares   ${shares === null ? 'unknown' : isNamed ? `of the generation ${shares}` : 'those in use when it was taken'}`,
    `log      index ${index}, term ${term}`,
    `archive  ${bytes(size)}, sha256 ${sha256}`,
    `taken    ${taken} by ${taken_by}`,
    ...(machines.length === 0 ? [] : [`kept on  ${machines.join(', ')}`]),
  ].join('\n');
}

/** One line per snapshot. */
export function renderVerdicts(verdicts: readonly SnapshotVerdict[], paint: Paint = plain): string {
  if (verdicts.length === 0) return NONE;
  return verdicts
    .map(({ id, problem }) =>
      problem === null ? `${id} ${paint('green', 'intact')}` : `${id} ${paint('red', problem)}`,
    )
    .join('\n');
}

function bytes(size: number): string {
  if (size < 1024) return `${size} B`;
  return sizeIn(size, size < 1024 ** 2 ? 'KiB' : 'MiB', (count) => count.toFixed(1));
}
