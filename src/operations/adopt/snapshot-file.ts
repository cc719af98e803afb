import { createReadStream } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { type ClusterSpec, type PeerSealOrigin, peerStanzaOf, runtimeConfigurationOf } from '../../cluster/index.js';
import { sha256Of, textOf, tryParseJson } from '../../lib/index.js';
import {
  isNewerFormat,
  isOwnTransit,
  peerSealState,
  QuorateError,
  type RecoveryRecord,
  type SnapshotManifest,
  snapshotManifest,
  writtenByNewer,
} from '../../schema/index.js';
import { type ArchiveInfo, generationsIn, peerFingerprintIn, verifyArchive } from '../../snapshots/index.js';
import { canShare, toShamir } from './keys.js';

/** A verified snapshot file with a seal that the machines can use. */
export interface SnapshotFile extends ArchiveInfo {
  readonly path: string;
  readonly sha256: string;
  readonly seal: NonNullable<ArchiveInfo['seal']>;
  /** Null unless a peer seal sealed it. */
  readonly peers: PeerSealOrigin | null;
  /** The manifest next to the file, if Quorate took the snapshot and the manifest was kept. */
  readonly manifest: SnapshotManifest | null;
  /** If the manifest has one, the file is restored with it, and the other fields describe that copy with the Shamir seal. */
  readonly record?: RecoveryRecord;
}

/**
 * Verifies a snapshot file, and checks that machines of this stack can use its seal.
 *
 * @throws QuorateError `QRT-ADOPT`, `QRT-SNAPSHOT-BROKEN` or `QRT-OLDER-QUORATE`
 */
export async function readSnapshotFile(path: string, spec: ClusterSpec): Promise<SnapshotFile> {
  if (!(await stat(path).catch(() => null))?.isFile()) {
    throw new QuorateError(
      'QRT-ADOPT',
      `there is no file ${path}`,
      'Specify a .snap file from `quorate snapshot pull`, from the snapshot storage, or from `vault operator raft snapshot save vault.snap`.',
    );
  }
  const { seal, ...info } = await verifyArchive(createReadStream(path));
  const sha256 = await sha256Of(path);
  const manifest = await manifestOf(path, sha256);
  const record = manifest?.recovery_record;
  if (manifest && record) {
    const { generation, shares, threshold } = record;
    const converted = { shares: generation, seal: { type: 'shamir', shares, threshold }, peers: null, record };
    return { ...info, ...converted, path, sha256, manifest: { ...manifest, shares: generation } };
  }
  const peers = seal && (await peerSealIn(path, seal.type));
  if (peers) assertPeerSeal(path, peers, spec);
  if (!seal || !(peers || opens(spec, seal.type))) throw otherSeal(path, seal?.type);
  return { ...info, seal, path, sha256, peers, manifest };
}

async function peerSealIn(path: string, type: string): Promise<PeerSealOrigin | null> {
  const stanza = peerSealState.shape.stanza.safeParse(type).data;
  const fingerprint = stanza && (await peerFingerprintIn(path));
  return stanza && fingerprint ? { stanza, fingerprint, ...(await generationsIn(path, fingerprint)) } : null;
}

/** Whether the stack's seal can have the key of such a snapshot. The engine tries the key before it restores. */
function opens(spec: ClusterSpec, type: string): boolean {
  const { seal } = runtimeConfigurationOf(spec);
  if (type === 'shamir' || canShare(type, seal.type)) return true;
  // The key of a lab's own transit server was lost with that server.
  return type === seal.type && (type === 'static' || (type === 'transit' && !isOwnTransit(seal)));
}

function assertPeerSeal(path: string, { stanza }: PeerSealOrigin, { seal, engine }: ClusterSpec): void {
  if (seal.type !== 'peers') {
    throw new QuorateError(
      'QRT-ADOPT',
      `${basename(path)} is sealed by the peer seal, but the stack specifies ${seal.type}`,
      'Deploy the stack with Seal.peers(), then run the same command again. Nothing was changed.',
    );
  }
  if (stanza === 'static' && peerStanzaOf(engine) !== 'static') {
    throw new QuorateError(
      'QRT-ADOPT',
      `${basename(path)} was written by OpenBao 2.4 or later, and ${engine.name} ${engine.version} cannot open it`,
      'Deploy the stack with the engine that the cluster ran, then run the same command again. Nothing was changed.',
    );
  }
}

function otherSeal(path: string, type: string | undefined): QuorateError {
  const same =
    type === 'static' || type === 'transit'
      ? 'If you have its key, specify the same seal in the stack (docs/guides/restore.md, "What you must keep"). If the cluster still runs: '
      : '';
  return new QuorateError(
    'QRT-ADOPT',
    `${basename(path)} comes from a cluster that is sealed by ${type ?? 'an unknown seal'}. These machines cannot use its seal key`,
    `${same}${toShamir(type ?? '')} Then take another snapshot. Nothing was changed.`,
  );
}

/**
 * The manifest next to a snapshot file; null unless it describes the file with this checksum.
 *
 * @throws QuorateError `QRT-OLDER-QUORATE`
 */
export async function manifestOf(path: string, sha256: string): Promise<SnapshotManifest | null> {
  if (!path.endsWith('.snap')) return null;
  const file = path.replace(/\.snap$/, '.json');
  const stored = await readFile(file)
    .then((bytes) => tryParseJson(textOf(bytes)))
    .catch(() => undefined);
  if (isNewerFormat(stored)) throw writtenByNewer(file);
  const manifest = snapshotManifest.safeParse(stored).data;
  return manifest?.sha256 === sha256 ? manifest : null;
}
