export { caKeyLost, FileSigner } from './file-signer.js';
export { combineShares, findKey } from './find-key.js';
export { roleOf } from './issue.js';
export { KmsSigner } from './kms-signer.js';
export { KnownAuthorities } from './known-authorities.js';
export { clusterServerName, namesOfAll } from './node-names.js';
export { findMasterKey, keepMasterKey, MasterKey, masterKey } from './peers/master-key.js';
export { findKeyInShares, keepMasterShares, masterKeyFrom, readMasterShares } from './peers/master-shares.js';
export { encryptFile, HolderKeys } from './pgp/holder-keys.js';
export { nameOfKey } from './pgp/holders.js';
export { decryptMessage, encryptMessage, generateKeyPair, type PgpKeyPair } from './pgp/key-pair.js';
export {
  createPersonalKey,
  type PersonalKey,
  personalKeyDirectory,
  personalKeyFile,
  personalKeyFiles,
  readPersonalKey,
} from './pgp/personal-keys.js';
export { expiryOfKey, parseRecipients, type Recipient } from './pgp/recipient.js';
export { type CertificateRole, certificateRoles } from './roles/certificate-roles.js';
export { AUTH_LISTS, NAMESPACE_DEPTH, PKI_URL_PATHS, policyDocuments } from './roles/documents.js';
export { RENEWAL_TTL, type Renewal, renewalOf, renewedBy } from './roles/renewal.js';
export { ROLES, type RoleName } from './roles/role.js';
export { decideInitialization } from './sealed/decide.js';
export type { CustodyEvent, EntryIn, Intent, NodeView, SealedEntry, ServersView, ShareSet } from './sealed/entry.js';
export { ADOPTION, isAdopted, sealedEntry } from './sealed/entry.js';
export { initialize } from './sealed/initialize.js';
export { reencrypted } from './sealed/reencrypt.js';
export { backInForce, generationAt, sharesOf } from './sealed/rekey.js';
export { SealedStore } from './sealed/sealed-store.js';
export { type Authorities, bundle, type EnrolledIdentity, type Signer } from './signer.js';
export { adoptKeyPair, deleteKeyPair, ensureKeyPair, readKeyPair } from './working/key-pairs.js';
export {
  forgetFormerNamesKeys,
  forgetNamesCertificate,
  type KeptNamesCertificate,
  keepNamesCertificate,
  namesCertificate,
} from './working/names-certificate.js';
export {
  type OperatorIdentity,
  operatorIdentity,
  operatorIdentityFor,
  reviewerIdentityFor,
} from './working/operator-identity.js';
export { keepSealCredentials, sealCredentials, storedCredentials } from './working/seal-credentials.js';
export { ensureStaticSealKey, staticSealKeys } from './working/seal-keys.js';
export { assertStorageCredentials, storageCredentials } from './working/storage-credentials.js';
export { isProbe, movedError, TOMBSTONE, WorkingStore } from './working/working-store.js';
export { selfSigned } from './x509/authority.js';
export { constrainedAnchor } from './x509/browser-anchor.js';
export { isBoundTo } from './x509/extensions.js';
export { certificatesOf, pathToRoot, type SignCa } from './x509/issued-chain.js';
export {
  acceptableFor,
  chainOf,
  namesLacking,
  rejectionByClients,
  requestForNames,
  type ServerListener,
} from './x509/names-certificate.js';
