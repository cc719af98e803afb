import { dirname } from 'node:path';
import {
  type ClusterAccess,
  type ClusterSpec,
  type Convergence,
  converge,
  deletePause,
  deletePeerSeal,
  deleteSpec,
  FactsStore,
  joiningProblem,
  keysState,
  Logins,
  type Look,
  NO_FACTS,
  type OperationFacts,
  observe,
  preparePeerSeal,
  problemError,
  readSpec,
  runtimeConfigurationOf,
  SettingsCheck,
  type SettingsScope,
  shareNamesCertificate,
  writeSpec,
} from '../cluster/index.js';
import {
  bundle,
  ensureStaticSealKey,
  operatorIdentityFor,
  type RoleName,
  type SealedEntry,
  SealedStore,
  sealCredentials,
  storageCredentials,
} from '../custody/index.js';
import { credentialsIdOf, hasPeerSeal, slownessOf } from '../schema/index.js';
import { terraformToolOf } from '../schema/resources/index.js';
import { startAfterOutage } from './after-outage.js';
import { clusterPlatform } from './cluster-platform.js';
import { dialOf, untilVirtualIpIsHeld } from './entry.js';
import type { Environment } from './environment.js';
import { hookRunner } from './hook.js';
import { measured } from './measurement/measured.js';
import { renewNamesCertificate } from './names-certificate.js';
import { operate } from './operate.js';
import { tryPlanningAccess } from './planning/access.js';
import { versionTrial } from './restore-drill/trial.js';

/** A cluster's name, and the settings that say how long to wait for its engines. */
type Named = Pick<ClusterSpec, 'name'> & Partial<Pick<ClusterSpec, 'settings'>>;

/** Opens what is needed to work on the environment's cluster. Close its logins after use. */
export function clusterAccess(environment: Environment, { name, settings }: Named): ClusterAccess {
  const { store, working, signer, snapshots } = environment;
  const sealed = new SealedStore(store, name);
  const access: ClusterAccess = {
    store,
    working,
    signer,
    platform: clusterPlatform(environment),
    runHook: hookRunner(dirname(environment.paths.root)),
    sealed,
    reader: 'operator',
    keys: () => keysState(sealed, working),
    snapshots,
    logins: new Logins(
      async (role) => {
        const identity = await operatorIdentityFor(role as RoleName, working, signer);
        return { ...identity, serverCa: bundle((await signer.authorities()).server) };
      },
      (address) => dialOf(environment, address),
      settings && slownessOf(settings),
    ),
    tryVersion: versionTrial(environment, () => access),
  };
  return access;
}

/** Runs `use` with access to the cluster and closes every connection afterwards. */
export async function withCluster<T>(
  environment: Environment,
  cluster: Named,
  use: (access: ClusterAccess) => Promise<T>,
): Promise<T> {
  const access = clusterAccess(environment, cluster);
  try {
    return await use(access);
  } finally {
    await access.logins.close();
  }
}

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
    return await withCluster(environment, spec, async (access) => {
      await preparePeerSeal({ access, spec, progress });
      const converged = await measured({ environment, access, spec, operation, progress }, (follow) =>
        converge({ access, spec, lock, journal, signal: operation.signal, progress, follow, until }),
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

/** Observes the last deployed cluster once, without changing anything; undefined before the first deploy. */
export async function lookAtCluster(
  environment: Environment,
): Promise<{ readonly spec: ClusterSpec; readonly look: Look } | undefined> {
  return await looked(environment, (access, spec, facts) => observe(access, spec, facts));
}

/** Like {@link lookAtCluster}, but also checks the engine's settings: it logs in as `configure`, and takes longer. */
export async function lookClosely(
  environment: Environment,
  scope?: SettingsScope,
): Promise<{ readonly spec: ClusterSpec; readonly look: Look } | undefined> {
  return await looked(environment, async (access, spec, facts) => {
    const look = await observe(access, spec, facts);
    const differences = await new SettingsCheck(access, spec, 'configure', scope).differences(look);
    return { ...look, observed: { ...look.observed, differences } };
  });
}

async function looked(
  environment: Environment,
  look: (access: ClusterAccess, spec: ClusterSpec, facts: OperationFacts) => Promise<Look>,
): Promise<{ readonly spec: ClusterSpec; readonly look: Look } | undefined> {
  const spec = await readSpec(environment.store);
  if (!spec) return undefined;
  const facts = await new FactsStore(environment.store).read();
  return { spec, look: await withCluster(environment, spec, (access) => look(access, spec, facts)) };
}

/**
 * Marks the cluster as dissolved: from now on its machines may be stopped. Nothing is sealed, stopped or deleted yet.
 * When Terraform only replaces the resource, the create that follows therefore continues with the same cluster.
 *
 * @throws QuorateError `QRT-JOINING` while the machines vote in a cluster that Quorate did not create
 */
export async function dissolveCluster(environment: Environment, signal: AbortSignal): Promise<void> {
  await operate(environment, 'destroy', signal, async ({ lock }) => {
    const memory = new FactsStore(environment.store);
    const facts = await memory.read();
    if (facts.joining !== null) throw problemError(joiningProblem(facts.joining, environment.name));
    await lock.assertHeld();
    await memory.write({ ...facts, dissolved: true });
  });
}

/** How long the destroy of one machine waits for that of another, on a busy computer. */
const TOGETHER_MS = 60_000;

/**
 * Archives the keys of a cluster that is dissolved or was never fully initialized, once its last machine is gone. Keys
 * are never deleted. Can be repeated; does nothing while a machine is left.
 */
export async function concludeDissolution(environment: Environment, signal: AbortSignal): Promise<void> {
  const { store } = environment;
  const members = (await (await environment.site()).machines()).filter(({ role }) => role === 'member');
  const spec = await readSpec(store);
  if (members.length > 0 || !spec) return;
  const sealed = new SealedStore(store, spec.name);
  const isOver = (await new FactsStore(store).read()).dissolved || isUnborn(await sealed.read());
  if (!isOver) return;
  const conclude = async () => {
    if (await sealed.read()) await sealed.apply({ event: 'archive', reason: 'the cluster was destroyed' });
    if (hasPeerSeal(spec)) await deletePeerSeal(store);
    await deleteSpec(store);
    await deletePause(store);
    await new FactsStore(store).write(NO_FACTS);
  };
  // The last machines are destroyed at the same time, and each may find that it was the last one.
  await operate(environment, 'destroy', signal, conclude, { wait: TOGETHER_MS });
}

/** Whether the machine was asked to initialize a cluster that is not confirmed yet: only its disk may hold the keys. */
export async function isInitializing({ store }: Environment, machineId: string): Promise<boolean> {
  const spec = await readSpec(store);
  const entry = spec && (await new SealedStore(store, spec.name).read());
  return entry !== undefined && isUnborn(entry) && entry.node_id === machineId;
}

/** Whether the cluster of these keys is not confirmed yet: no client has ever had access to it. */
function isUnborn(entry: SealedEntry | undefined): boolean {
  return entry?.state === 'intent' || entry?.state === 'reply';
}
