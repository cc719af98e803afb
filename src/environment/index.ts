export {
  ensureIdentity,
  type Identity,
  isDenied,
  missingStore,
  outdatedStore,
  readIdentity,
} from '../operation/index.js';
export { archivedShares } from './adopt/archived-keys.js';
export { wayToRoot } from './adopt/fit.js';
export { type HandedOver, handOverJob } from './adopt/hand-over.js';
export { type Adopted, adoptJob, type GivenShares, type WantedShares } from './adopt/job.js';
export { type JointReport, joinOutsideJob } from './adopt/join.js';
export { JointCluster } from './adopt/joint.js';
export { leaveOutsideJob } from './adopt/leave.js';
export { type ForeignCluster, lookAtForeign } from './adopt/look.js';
export { bakeImage, imageInputsOf } from './bake-image.js';
export { carryOut, foresee, lookInto } from './carry-out.js';
export {
  clusterAccess,
  concludeDissolution,
  convergeCluster,
  dissolveCluster,
  isInitializing,
  lookAtCluster,
  lookClosely,
  withCluster,
} from './cluster.js';
export { drain } from './cluster-platform.js';
export { type DataFile, gainOf, inOrder, isSmaller, isWorthIt, type Storage } from './compaction/gain.js';
export { readFiles, readFree } from './compaction/storage.js';
export { drillTools } from './drill-tools.js';
export { isSelfContained } from './elsewhere.js';
export { type Enrollee, enrol } from './enrol.js';
export { connectToCluster, type Entry, entryOf, namedEntryOf } from './entry.js';
export { type Environment, openEnvironment } from './environment.js';
export { escrowJob } from './escrow.js';
export { collectEvidence } from './evidence/collect.js';
export type { Evidence } from './evidence/evidence.js';
export { evidencePage } from './evidence/page.js';
export { evidenceSigner, operatorAuthorities } from './evidence/sign.js';
export { type VerifiedEvidence, verifyEvidence } from './evidence/verify.js';
export { type FailedOver, failoverJob } from './failover/job.js';
export { assertMayBegin, type FirstDeploy } from './first-deploy.js';
export { keepLastDeploy, layOut, readLastDeploy } from './heal/last-deploy.js';
export { decideHealing, type HealingRules, notStarted, readLosses, writeLosses } from './heal/losses.js';
export { endedSince, keepLosses } from './heal/past-losses.js';
export { repairMembers } from './heal/repair.js';
export { imagesInUse, noteImage } from './images-used.js';
export { checkStoreIsKept } from './kept-store.js';
export { type KeptShares, type KeysReport, labHoldsShares, readKeys, readShares } from './keys-report.js';
export { latestMeasurement } from './measurement/measured.js';
export { updateMonitoring, writeMonitoring } from './monitoring.js';
export { moveStore, type StoreMoved } from './move-store.js';
export { publishAuthorities } from './named-authority.js';
export { namesCertificateDue, renewNamesCertificate } from './names-certificate.js';
export { type Operation, operate } from './operate.js';
export { operatorKey } from './operator-key.js';
export { assertNoMachinesAt, assertNotRunning, type Endpoint } from './other-cluster.js';
export { assertCurrentStore } from './outdated-store.js';
export { assertOwnStore } from './own-store.js';
export { type EnvironmentPaths, environmentPaths } from './paths.js';
export { bringKeyBack, type KeyOutcome, peerSealShares } from './peer-seal.js';
export { mayOnlyPlan } from './planning/access.js';
export { lookToPlan, operatorKeyToPlan, type PlanningLook } from './planning/look.js';
export { endRefusal, lastRefusal, noteRefusal } from './refusal.js';
export { type RestoreCost, restoreCost, wantedReturn } from './restore-cost.js';
export { restoreDrillJob } from './restore-drill/job.js';
export { engineProgram } from './restore-drill/prepare.js';
export type { RestoreDrill } from './restore-drill/record.js';
export { judgeRollBack, rollBack } from './roll-back.js';
export { operatorKeyJob } from './rotate-operator-key.js';
export { assertSameName, assertSamePlatform, useLocalHost } from './same-name.js';
export { enrolSealServer, findSealServer, prepareSealServer, type SealServer } from './seal-server.js';
export { type SecretDiff, type SecretRestore, secretDiffJob, secretRestoreJob } from './secret-restore/job.js';
export { type SecretRescue, secretRescueJob } from './secret-restore/rescue.js';
export { fetchSnapshot, withCopies } from './snapshot-copies.js';
export { readStatus, type Status } from './status.js';
export { ownPrefix, placesOf, writeRenamed } from './store-places.js';
export { takeDown } from './take-down.js';
export { terraformAtWork } from './terraform-at-work.js';
