export { brokenOffSteps } from './broken-off.js';
export { BucketStore } from './bucket-store.js';
export { DiskStore } from './disk-store.js';
export {
  assertStoreKey,
  assertStorePrefix,
  decodeJson,
  type EnvironmentStore,
  encodeJson,
  isDenied,
  type ListOptions,
  listDocuments,
  type PutCondition,
  StoreConflict,
  type StoredValue,
} from './environment-store.js';
export { pruneJournal, readHistory } from './history.js';
export { ensureIdentity, type Identity, missingStore, outdatedStore, readIdentity } from './identity.js';
export { type HeldLock, JointLock } from './joint-lock.js';
export type { JournalEntry, JournalNote } from './journal.js';
export {
  Journal,
  type PlacedEntry,
  readJournal,
  readLatestOperation,
  type TailOptions,
  tailJournal,
  WHOLE,
} from './journal.js';
export type { LockHolder } from './lease.js';
export { handOverLease, LeaseWatch } from './lease.js';
export { currentHolder, type LockOptions, OperationLock } from './operation-lock.js';
export { SecretsStore } from './secrets-store.js';
export { SplitStore } from './split-store.js';
export { isSecret, isStoreKey, OPEN_KEYS, SECRET_KEYS, SECRET_NAMES, STORE_ROOTS } from './store-keys.js';
export { approval, newOperationId, who } from './who.js';
