export { vetted } from './copies/confirmation.js';
export { copyAll, forgetLostCopies, thinOut, thinOutCopies, uncopied } from './copies/copy-all.js';
export { manifestIn, ObjectCopies } from './copies/object-copies.js';
export { allCopies, fetchCopy, newestCopy } from './copies/read-copies.js';
export type { OnNewer, SnapshotCopies, StoredCopy } from './copies/snapshot-copies.js';
export { SnapshotDir, type SnapshotInventory } from './directory.js';
export { freeSpace } from './free-space.js';
export { refuseNewer } from './newer-snapshots.js';
export { isInFuture, newestFirst } from './order.js';
export { generationsIn, peerFingerprintIn, peerKeysIn } from './peer-generations.js';
export { createRecord, withRecord } from './recovery-record.js';
export { isOrdinary, retained, superfluous } from './retention.js';
export { withShamirSeal } from './to-shamir.js';
export { type ArchiveInfo, type EntryListener, readArchive, verifyArchive } from './verify/archive.js';
export { assertFits } from './verify/compatibility.js';
export {
  decrypted,
  digestOfKeys,
  encrypted,
  opensKeyring,
  type SealedKeys,
  sealedValue,
} from './verify/sealed-keys.js';
export { DAMAGE_CODES } from './verify/stored.js';
export { type StoredEngine, VersionedSecrets } from './verify/versioned-secrets.js';
