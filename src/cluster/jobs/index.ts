export type { RenewedCertificate } from './certificates/renew.js';
export { renewCertificatesJob } from './certificates/renew.js';
export {
  type Rollover,
  type RolloverTools,
  type RolloverTurn,
  readRollover,
  rolloverJob,
} from './certificates/rollover.js';
export type { DrillReport } from './drills/drill.js';
export { failoverDrill, healJob, partitionDrill, rebootDrill } from './drills/drills.js';
export type { DrillTools, Faults, Writes } from './drills/tools.js';
export { backJob, type MovedBack } from './failover/back.js';
export { takeOver } from './failover/take-over.js';
export { followersLoss, type TakenOver, toFollowersJob } from './failover/to-followers.js';
export { type Job, type JobContext, type JobStep, type Preparation, runJob } from './job.js';
export { cancelRekeyJob, type RekeyTurn, rekeyJob } from './keys/rekey.js';
export { rootTokenJob } from './keys/root-token.js';
export { type RotatedKey, rotateKeyJob } from './keys/rotate.js';
export { type ProofTurn, verifySharesJob } from './keys/verify.js';
export { joinJob, type RejoinedMember, rejoinJob } from './members/rejoin.js';
export { type RemovedMember, removeJob } from './members/remove.js';
export { type Repaired, repairJob } from './members/repair.js';
export { type LeadershipMove, stepDownJob } from './members/step-down.js';
export { vacateJob } from './members/vacate.js';
export { type FinishedRecovery, finishRecoveryJob } from './recovery/finish.js';
export { quorumLoss, type RecoveredQuorum, recoverQuorumJob } from './recovery/quorum.js';
export { type StartedRecovery, startRecoveryJob } from './recovery/start.js';
export {
  deleteStorageJob,
  listStorage,
  type RecoveryTokenTurn,
  readStorage,
  recoveryTokenJob,
} from './recovery/storage.js';
export type { LostQuorum } from './recovery/survivors.js';
export { fittingSnapshot, recordedWith } from './restore/fitting.js';
export { restoreJob } from './restore/restore.js';
export type { Restored } from './restore/restored.js';
export { returnJob } from './restore/return.js';
export { restoreAlone, restoreInto } from './restore/total-loss/job.js';
export { lostCluster } from './restore/total-loss/lost-cluster.js';
export { discardThrowaway, throwawayOn } from './restore/total-loss/throwaway.js';
export { configureJob, type MendedSettings } from './settings/configure.js';
export { pruneSnapshotsJob } from './snapshots/prune.js';
export { takeSnapshotJob } from './snapshots/take.js';
export { letOthersJoin } from './support/let-others-join.js';
export { assertLed } from './support/preconditions.js';
export { situationNow, situationOnceLed } from './support/situation.js';
