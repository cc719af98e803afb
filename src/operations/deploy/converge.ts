import {
  type ClusterSpec,
  type Convergence,
  collectSnapshots,
  converge,
  deployedWith,
  discardSnapshots,
  isMasterKeyExposed,
  type Observation,
  OpStateStore,
  preparePeerSeal,
  runtimeConfigurationOf,
  shareNamesCertificate,
  wrappingProblems,
  writeSpec,
} from '../../cluster/index.js';
import { ensureStaticSealKey, sealCredentials, storageCredentials } from '../../custody/index.js';
import { type Environment, tryPlanningAccess, untilVirtualIpIsHeld, withCluster } from '../../environment/index.js';
import { isRemote } from '../../platforms/index.js';
import { credentialsIdOf, hasCode, isService, runOptions, terraformToolOf } from '../../schema/index.js';
import { renewNamesCertificate } from '../certificates/names-certificate.js';
import { runJob } from '../job/job.js';
import { operate } from '../job/operate.js';
import { trialWithAuditLog } from '../job/version-trial.js';
import { masterKeyJob } from '../keys/rotate-root.js';
import { measured } from '../measure/measured.js';
import { assertStackAccepted } from './refusal.js';

interface ConvergeOptions {
  /** Ends the convergence early; see {@link Convergence.until}. */
  readonly until?: Convergence['until'];
  /** Snapshots that the plan has listed for deletion. @default none */
  readonly strandedSnapshots?: readonly string[];
}

/** Converges the cluster to what the stack declares, under the environment's lock. */
export async function convergeCluster(
  environment: Environment,
  spec: ClusterSpec,
  signal: AbortSignal,
  progress: Convergence['progress'],
  { until, strandedSnapshots = [] }: ConvergeOptions = {},
): Promise<Observation> {
  await environment.working.check();
  const wanted = runtimeConfigurationOf(spec);
  const credentialsId = credentialsIdOf(wanted);
  // Refuse before any node is touched.
  if (credentialsId !== undefined) await sealCredentials(environment.working, credentialsId);
  await storageCredentials(environment.working, spec.snapshots?.storage);
  const observation = await operate(environment, 'deploy', signal, async (operation) => {
    await assertStackAccepted(environment, spec);
    await renewNamesCertificate(environment, spec, progress);
    // The service always has OpenTofu, which must not become the operators' tool.
    const tool = isService(process.env) ? await deployedWith(environment.store) : terraformToolOf(process.env);
    await writeSpec(environment.store, spec, tool);
    const { seal } = wanted;
    if (seal.type === 'static') await ensureStaticSealKey(environment.working, seal.key_id);
    await undoDissolution(environment);
    await startAfterOutage(environment, progress);
    const { lock, journal } = operation;
    const tryVersion = trialWithAuditLog(environment);
    return await withCluster(environment, spec, async (access) => {
      await preparePeerSeal({ access, spec, progress });
      const { repairOnly: isRepair, details } = runOptions(process.env);
      // Nobody watches a repair, so its log has to explain it.
      const context = { access, spec, lock, signal: operation.signal, progress, isBrief: !details && !isRepair };
      await discardSnapshots(context, strandedSnapshots);
      const deployed = await measured({ environment, access, spec, operation, progress }, (follow) =>
        converge({ ...context, journal, follow, until, tryVersion, isRepair }),
      ).catch(async (error: unknown) => {
        // A sweep was refused. The next plan has to list the snapshots.
        if (hasCode(error, 'QRT-SNAPSHOT-LAST-COPY')) await collectSnapshots(context);
        throw error;
      });
      // The service could not hand out the shares of a new master key.
      const isExposed = until === undefined && !isRepair && (await isMasterKeyExposed(access, spec));
      const converged = isExposed ? await withNewMasterKey({ ...context, journal, tryVersion }) : deployed;
      await shareNamesCertificate({ access, spec }, converged);
      await untilVirtualIpIsHeld(access, spec, converged, { signal: operation.signal, progress });
      for (const { code, message } of wrappingProblems(converged)) progress(`${code}: ${message}`);
      const clusterId = converged.observed.cluster?.clusterId;
      if (until === undefined && clusterId !== undefined) await collectSnapshots(context, clusterId);
      return converged;
    });
  });
  await tryPlanningAccess(environment, spec, observation);
  return observation;
}

/** Replaces a master key that former shares reconstruct. The root key needs the holders, who replace it with a rekey. */
async function withNewMasterKey(context: Convergence): Promise<Observation> {
  const { spec, progress } = context;
  await runJob(context, masterKeyJob);
  progress(
    `with an earlier snapshot, former shares still lead to the root key: \`quorate keys rekey ${spec.environment}\` replaces it`,
  );
  return await converge(context);
}

/** A deploy of a dissolved cluster whose machines still exist keeps the cluster, unless it has moved elsewhere. */
async function undoDissolution({ store }: Environment): Promise<void> {
  const memory = new OpStateStore(store);
  const opState = await memory.read();
  if (opState.dissolved && opState.movedTo === null) await memory.write({ ...opState, dissolved: false });
}

/**
 * Starts the machines of the last voters when most of them have stopped, because only their disks have the cluster's
 * data. Terraform does that itself, except for machines that the same deploy replaces: after a power cut and an upgrade
 * of Quorate it would make new ones that find no cluster to join.
 */
export async function startAfterOutage(environment: Environment, progress: (line: string) => void): Promise<void> {
  const { store } = environment;
  // Elsewhere `quorate_member` starts machines.
  if (await isRemote(environment)) return;
  const { lastServers, declaredLost, movedTo, stale } = await new OpStateStore(store).read();
  // The cluster continues in another environment, and must not run twice.
  if (movedTo !== null) return;
  const voters = lastServers.filter(({ voter }) => voter).map(({ id }) => id);
  const client = await environment.platformClient();
  const states = await Promise.all(voters.map((id) => client.state(id)));
  const stopped = voters.filter((_, index) => states[index] === 'stopped');
  if (stopped.length <= voters.length / 2) return;
  const data = stopped.filter((id) => !declaredLost.includes(id) && !stale.includes(id));
  await Promise.all(
    data.map(async (id) => {
      await client.faults.start(id);
      progress(`machine ${id} had stopped, and runs again with the cluster's data`);
    }),
  );
}
