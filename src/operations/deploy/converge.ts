import {
  type ClusterSpec,
  type Convergence,
  converge,
  FactsStore,
  type Look,
  preparePeerSeal,
  runtimeConfigurationOf,
  shareNamesCertificate,
  writeSpec,
} from '../../cluster/index.js';
import { ensureStaticSealKey, sealCredentials, storageCredentials } from '../../custody/index.js';
import { type Environment, tryPlanningAccess, untilVirtualIpIsHeld, withCluster } from '../../environment/index.js';
import { versionTrial } from '../../sandbox/index.js';
import { credentialsIdOf, terraformToolOf } from '../../schema/index.js';
import { renewNamesCertificate } from '../certificates/names-certificate.js';
import { operate } from '../job/operate.js';
import { measured } from '../measure/measured.js';
import { startAfterOutage } from './after-outage.js';

/**
 * Converges the cluster to what the stack declares, under the environment's lock.
 *
 * @param until ends the convergence early; see {@link Convergence.until}
 */
export async function convergeCluster(
  environment: Environment,
  spec: ClusterSpec,
  signal: AbortSignal,
  progress: (line: string) => void,
  until?: Convergence['until'],
): Promise<Look> {
  await environment.working.check();
  const wanted = runtimeConfigurationOf(spec);
  const credentialsId = credentialsIdOf(wanted);
  // Refuse before any node is touched.
  if (credentialsId !== undefined) await sealCredentials(environment.working, credentialsId);
  await storageCredentials(environment.working, spec.snapshots?.storage);
  const look = await operate(environment, 'deploy', signal, async (operation) => {
    await renewNamesCertificate(environment, spec, progress);
    await writeSpec(environment.store, spec, terraformToolOf(process.env));
    const { seal } = wanted;
    if (seal.type === 'static') await ensureStaticSealKey(environment.working, seal.key_id);
    await takeUpAgain(environment);
    await startAfterOutage(environment, progress);
    const { lock, journal } = operation;
    const tryVersion = versionTrial(environment);
    return await withCluster(environment, spec, async (access) => {
      await preparePeerSeal({ access, spec, progress });
      const converged = await measured({ environment, access, spec, operation, progress }, (follow) =>
        converge({ access, spec, lock, journal, signal: operation.signal, progress, follow, until, tryVersion }),
      );
      await shareNamesCertificate({ access, spec }, converged);
      await untilVirtualIpIsHeld(access, spec, converged, { signal: operation.signal, progress });
      return converged;
    });
  });
  await tryPlanningAccess(environment, look);
  return look;
}

/** A deploy of a dissolved cluster whose machines still exist keeps the cluster, unless it has moved elsewhere. */
async function takeUpAgain({ store }: Environment): Promise<void> {
  const memory = new FactsStore(store);
  const facts = await memory.read();
  if (facts.dissolved && facts.movedTo === null) await memory.write({ ...facts, dissolved: false });
}
