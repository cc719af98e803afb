export type { ClusterAccess, ClusterPlatform, ClusterView, MachineView } from './access.js';
export { converge } from './execute/converge.js';
export { coreMounts, lackedBy, lostPlugins, registeredPlugins, specialPlugins } from './execute/plugins-in-use.js';
export { FactsStore } from './facts-store.js';
export * from './jobs/index.js';
export { ceremonyEngine } from './keys/ceremony.js';
export {
  confirmedKeys,
  describeHolders,
  formerShares,
  generationOf,
  namedRecipients,
  sharesAtHand,
} from './keys/shares.js';
export { type KeysState, keysState } from './keys/state.js';
export { type ClientIdentity, Logins } from './logins.js';
export * from './model/index.js';
export { type Look, leaderOf, observe } from './observe/observe.js';
export { deletePause, readPause, writePause } from './pause-store.js';
export { heardStates, keysOf } from './peer-seal/give.js';
export {
  adoptPeerSeal,
  type PeerSealOrigin,
  peerStanzaOf,
  preparePeerSeal,
  resumePeerSeal,
} from './peer-seal/prepare.js';
export { caughtUp, deletePeerSeal, findPeerSeal, readPeerSeal, recordLost } from './peer-seal/record.js';
export {
  askRollback,
  joiningProblem,
  list,
  mayStop,
  noteObservation,
  type PlannedMember,
  type PlanTimeSettings,
  type PriorMember,
  plan,
  planAtPlanTime,
  problemAtPlanTime,
  type RollbackRequest,
  type Situation,
} from './plan/index.js';
export { SettingsCheck, type SettingsScope } from './settings/check.js';
export { bringHere, copyKept, findKept, type KeptSnapshot, keptSnapshots, verifyKept } from './snapshots/kept.js';
export { type ClusterSpec, membersOf } from './spec/cluster-spec.js';
export { capabilitiesNow, desiredOf } from './spec/desired.js';
export { AUTOPILOT_INTERVAL_MS, nodeConfigurationOf, runtimeConfigurationOf } from './spec/runtime.js';
export { deleteSpec, deployedBefore, deployedWith, readSpec, writeSpec } from './spec/spec-store.js';
export { quorumLost } from './status/cause.js';
export { lostSlots } from './status/lost-slots.js';
export type { SealServerView } from './status/problems.js';
export { statusOf } from './status/report.js';
export { virtualIpOf } from './status/virtual-ip.js';
export { shareNamesCertificate } from './steps/configure.js';
export { addressOf, type Convergence, type StepContext } from './steps/context.js';
export { setUp } from './steps/secure.js';
export { SNAPSHOT_MS, snapshot, untilWhole } from './steps/snapshot.js';
export { assertSecretsSaved } from './steps/unsaved-secrets.js';
export { judgePair } from './versions.js';
