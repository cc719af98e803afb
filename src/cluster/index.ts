export type { ClusterAccess, ClusterPlatform, ClusterView, MachineView } from './access.js';
export { converge } from './execute/converge.js';
export {
  catalogEntryOf,
  coreMounts,
  lackedBy,
  lostPlugins,
  registeredPlugins,
  specialPlugins,
} from './execute/plugins-in-use.js';
export { BEGUN_ANEW, type CeremonyTurn, ceremonyEngine, givingShares, takeTurn } from './keys/ceremony.js';
export {
  excludesAny,
  isMasterKeyExposed,
  isWeaker,
  readOpeners,
  recordRotation,
  type Split,
  splitOf,
} from './keys/openers.js';
export {
  availableShares,
  confirmedKeys,
  describeHolders,
  formerShares,
  generationOf,
  holdersOf,
  namedRecipients,
  shareHolders,
  type TurnShares,
} from './keys/shares.js';
export { type KeysState, keysState } from './keys/state.js';
export { type ClientIdentity, Logins } from './logins.js';
export * from './model/index.js';
export { allMounts, engineCommand } from './mounts.js';
export {
  namespaceRisk,
  namespaceWarning,
  type SealableNamespace,
  sealableNamespaces,
  sealedNamespaces,
} from './namespaces.js';
export { CUT_OFF_CODE, faultProblem } from './node-faults.js';
export { readPublishedUrls } from './node-urls/check.js';
export { destroyedUrlProblems, endpointUrl, nodeUrlProblems, unreadProblems } from './node-urls/findings.js';
export type { PublishedUrls } from './node-urls/read.js';
export { observeNodes } from './observe/nodes.js';
export { leaderOf, type Observation, observe, observeToPlan, observeWithRetry } from './observe/observe.js';
export {
  assertLed,
  assertOneVersion,
  awaitActive,
  awaitContext,
  contextOnceLed,
  contextOnceSettled,
  forgetLostNodes,
  isBack,
  leaderAddress,
  readPlanContext,
  remember,
  whoServes,
} from './observe/plan-context.js';
export { OpStateStore } from './op-state-store.js';
export {
  type DownMachine,
  HEAL_DOCUMENT,
  type Move,
  NO_OUTAGES,
  type OutageRecord,
  outageRecord,
  readOutages,
  zonesOfMoved,
} from './outage-record.js';
export { deletePause, readPause, writePause } from './pause-store.js';
export { changePeerSeal, heardStates, keysFromStore, keysOf } from './peer-seal/give.js';
export {
  adoptPeerSeal,
  type PeerSealOrigin,
  peerStanzaOf,
  preparePeerSeal,
  resumePeerSeal,
} from './peer-seal/prepare.js';
export { caughtUp, deletePeerSeal, findPeerSeal, readPeerSeal, recordLost, writePeerSeal } from './peer-seal/record.js';
export { replaceMasterKey } from './peer-seal/replace.js';
export { wrappingProblem, wrappingProblems } from './peer-seal/wrapping.js';
export { nodeOf } from './plan/context.js';
export { isInSync } from './plan/gate.js';
export {
  askRollback,
  awaitsTakeover,
  beginOperation,
  custodyRefusal,
  decide,
  joiningProblem,
  leaderProblem,
  list,
  mayStop,
  noteObservation,
  type PlanContext,
  type PlannedMember,
  type PlanTimeSettings,
  type PriorMember,
  plan,
  planAtPlanTime,
  planContextOf,
  possibleLeaders,
  problemAtPlanTime,
  type RollbackRequest,
  stackRefusal,
  takeoverProblem,
  unanswered,
  unknownLeader,
} from './plan/index.js';
export { noteBeforeStep } from './plan/memory-step.js';
export { hasUsableData, isProvenDead, unseenVoters, vaultBesideOpenBao } from './plan/node-state.js';
export { canLoseVote, isRemovalConfirmed } from './plan/quorum.js';
export { sharesNeeded, unsealAdvice } from './plan/stages/unseal.js';
export { awaitReplaced, RESTORED_MS } from './restore/await-replaced.js';
export { verifyEveryVoter } from './restore/await-serving.js';
export { type ChosenSnapshot, chooseSnapshot, type Loss, lossOf, recordedWith } from './restore/choose-snapshot.js';
export { ExternalCheck } from './restore/external/check.js';
export { type ExternalReport, externalLines } from './restore/external/effects.js';
export { type Revocation, readRestoreRecord } from './restore/external/record.js';
export { giveKeyOfSnapshot } from './restore/peer-keys.js';
export { restoreSnapshot } from './restore/restore-snapshot.js';
export { sendAhead, upload } from './restore/upload.js';
export { type AuthContents, authContents } from './settings/auth-contents.js';
export { SettingsCheck } from './settings/check.js';
export { compareSettings, keepSettings, refused } from './settings/reconcile.js';
export { holdersAmong, manifestsOn, type SnapshotDisk, snapshotDisks, Transfers } from './snapshots/disks.js';
export { deleteFrom } from './snapshots/hand-over.js';
export { saveLastCopies } from './snapshots/last-copy.js';
export { collectSnapshots, discardSnapshots } from './snapshots/share.js';
export {
  copyStored,
  ensureLocal,
  ensureLocalOrNewer,
  findStored,
  isDeleted,
  newestStored,
  readStored,
  type StoredSnapshot,
  storedSnapshots,
  verifyStored,
} from './snapshots/stored.js';
export { type Build, isOlderBuild, THIS_BUILD } from './spec/build.js';
export { type ClusterMember, type ClusterSpec, identityOf, membersOf } from './spec/cluster-spec.js';
export { capabilitiesNow, desiredOf } from './spec/desired.js';
export {
  AUTOPILOT_INTERVAL_MS,
  hasRecoveryRecords,
  nodeConfigurationOf,
  runtimeConfigurationOf,
} from './spec/runtime.js';
export { deleteSpec, deployedBy, deployedWith, readSpec, writeMembers, writeSpec } from './spec/spec-store.js';
export { lostSlots } from './status/lost-slots.js';
export { type ClusterSummary, isSick, quorumLost, statusOf, takesPart, votersOf } from './status/report.js';
export { virtualIpOf } from './status/virtual-ip.js';
export { configure, configureAll, shareNamesCertificate } from './steps/configure.js';
export {
  activeAddress,
  activeEngine,
  addressOf,
  agentAt,
  type Convergence,
  type JobContext,
  type StepContext,
  type VersionTrial,
} from './steps/context.js';
export { drainWithdrawn } from './steps/drain.js';
export { whileHolding } from './steps/hold-clients.js';
export { correctSettings } from './steps/keep-settings.js';
export { stepDown, stepDownIfActive } from './steps/leadership.js';
export { listAs, remove } from './steps/membership.js';
export { awaitOpenRequests } from './steps/open-requests.js';
export { revokeForGood, setUp } from './steps/secure.js';
export { localSnapshot, SNAPSHOT_MS, snapshot, untilIntact } from './steps/snapshot.js';
export { assertSecretsSaved } from './steps/unsaved-secrets.js';
export { unseal } from './steps/unseal.js';
export { revokeUserTokens } from './user-tokens.js';
export { judgePair, requiredTrial } from './versions.js';
