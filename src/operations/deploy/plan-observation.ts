import {
  type AuthContents,
  authContents,
  type ClusterSpec,
  type ClusterView,
  isMasterKeyExposed,
  type Logins,
  leaderOf,
  namespaceRisk,
  type Observation,
  OpStateStore,
  observeWithRetry,
  type PublishedUrls,
  type Risk,
  readPublishedUrls,
  readSpec,
  registeredPlugins,
  SettingsCheck,
  sealableNamespaces,
  specialPlugins,
} from '../../cluster/index.js';
import { KnownAuthorities, SealedStore, WorkingStore } from '../../custody/index.js';
import { EngineError, EngineUnreachable, executableAudit } from '../../engine/index.js';
import type { Environment } from '../../environment/index.js';
import {
  clusterPlatform,
  knownOperatorKey,
  observerLogins,
  observeWithSettings,
  type PlanningAccess,
  readPlanningAccess,
  withCluster,
} from '../../environment/index.js';
import { isRemote } from '../../platforms/index.js';
import { hasPeerSeal } from '../../schema/index.js';
import { isDenied } from '../../state/index.js';
import { statusFromOutside } from './status-without-agent.js';

/** What a plan sees of a cluster. */
export interface PlanObservation {
  readonly spec: ClusterSpec;
  /** Null when there is no valid observer's login, and the current user may not read the keys of deploys. */
  readonly observation: Observation | null;
  /** `deployer`: there was no valid observer's login, so the login of deploys was used. */
  readonly as: 'observer' | 'deployer';
  /** What some engines cannot serve; null when it could not be read. */
  readonly special: Special | null;
}

/** What of a cluster some engines cannot serve, or an edit would delete. */
interface Special {
  /** Plugins in use that some engines or images lack. */
  readonly plugins: readonly string[];
  /** Audit devices with an executable mode. */
  readonly executableAudit: readonly string[];
  /** What is in the auth methods of the stack. */
  readonly authContents: AuthContents | null;
}

/**
 * Observes the last deployed cluster and its settings for a plan, with the observer's login that the last operation
 * wrote. That login cannot change anything; the login of deploys is only used without a valid one, or if no engine with a
 * peer seal answers. Undefined before the first deploy.
 */
export async function observeForPlan(environment: Environment): Promise<PlanObservation | undefined> {
  const { store } = environment;
  const spec = await readSpec(store);
  if (!spec) return undefined;
  const access = await readPlanningAccess(store);
  if (access && access.cluster === spec.name && Date.parse(access.observer.not_after) > Date.now()) {
    const seen = await observeReadOnly(environment, spec, access);
    if (seen) {
      const fromAgents = mayLackKey(spec, seen.observation)
        ? await observeAsDeployer(environment).catch(() => null)
        : null;
      return { spec, ...seen, observation: fromAgents ?? seen.observation, as: 'observer' };
    }
  }
  try {
    return { spec, observation: await observeAsDeployer(environment), as: 'deployer', special: null };
  } catch (error) {
    if (isDenied(error)) return { spec, observation: null, as: 'deployer', special: null };
    throw error;
  }
}

/** Without the key of its peer seal, no engine runs. Only the agents can tell that from a broken network. */
function mayLackKey(spec: ClusterSpec, observation: Observation | null): boolean {
  const nodes = observation?.observed.nodes ?? [];
  return (
    hasPeerSeal(spec) && nodes.every(({ report }) => !report) && nodes.some(({ machine }) => machine === 'running')
  );
}

async function observeAsDeployer(environment: Environment): Promise<Observation | null> {
  return (
    (await observeWithSettings({ ...environment, working: new UnsavedLogins(environment.store) }))?.observation ?? null
  );
}

/** A login that is renewed for a plan is not kept: plans write nothing. */
class UnsavedLogins extends WorkingStore {
  override async write(): Promise<void> {}
}

/** Undefined when the engine rejects the observer's login. */
async function observeReadOnly(
  environment: Environment,
  spec: ClusterSpec,
  access: PlanningAccess,
): Promise<Pick<PlanObservation, 'observation' | 'special'> | undefined> {
  const { store } = environment;
  const view = await viewToPlan(environment, spec, access, { elsewhere: await isRemote(environment) });
  const { logins } = view;
  try {
    const observation = await observeWithRetry(view, spec, await new OpStateStore(store).read());
    const leader = leaderOf(observation);
    if (leader && access.keys.secured && !(await isLetIn(logins, leader.machine.address))) return undefined;
    const signer = new KnownAuthorities(access.authorities, access.issuers);
    const differences = await new SettingsCheck({ store, signer, logins }, spec, 'observer').differences(observation);
    const special = leader ? await specialAt(logins, leader.machine.address, spec) : null;
    return { observation: { ...observation, observed: { ...observation.observed, differences } }, special };
  } finally {
    await logins.close();
  }
}

/** Which namespaces a change of the leader would seal; null for none, and without a login for plans. */
export async function namespaceRiskToPlan(
  environment: Environment,
  spec: ClusterSpec,
  observation: Observation,
): Promise<Risk | null> {
  const access = await readPlanningAccess(environment.store);
  if (!access) return null;
  const logins = observerLogins(environment, spec, access);
  return namespaceRisk(
    await sealableNamespaces({ logins, reader: 'observer' }, observation).finally(() => logins.close()),
  );
}

/**
 * The URLs that the engine hands out. The login for plans may read only the issuers of the root namespace. If there is
 * more to read, the deploy credentials are tried; a job without them gets the names of those mounts.
 */
export async function publishedUrlsToPlan(
  environment: Environment,
  spec: ClusterSpec,
  observation: Observation,
): Promise<PublishedUrls> {
  const access = await readPlanningAccess(environment.store);
  const observer = access && observerLogins(environment, spec, access);
  const partial =
    observer && (await readPublishedUrls(observer, observation, 'observer').finally(() => observer.close()));
  if (partial?.unread.length === 0) return partial;
  const deployer = { ...environment, working: new UnsavedLogins(environment.store) };
  const all = await withCluster(deployer, spec, ({ logins }) => readPublishedUrls(logins, observation, 'all'));
  return partial && all.urls.length === 0 ? partial : all;
}

/** How a plan observes the cluster. Close its logins after use. @param client `elsewhere`: no agents are asked */
export async function viewToPlan(
  environment: Environment,
  spec: ClusterSpec,
  access: PlanningAccess,
  client: { readonly elsewhere: boolean },
): Promise<ClusterView> {
  const logins = observerLogins(environment, spec, access);
  const platform = client.elsewhere
    ? await platformFromOutside(environment, spec, logins)
    : // Agents on this host can be asked directly.
      clusterPlatform(environment);
  return { platform, store: environment.store, logins, reader: 'observer', keys: async () => access.keys };
}

/** Null while the engine does not answer, or when the observer of an earlier release may not read all of it. */
async function specialAt(logins: Logins, address: string, spec: ClusterSpec): Promise<Special | null> {
  try {
    const engine = await logins.as('observer', address);
    const [plugins, audit] = await Promise.all([specialPlugins(engine), executableAudit(engine)]);
    const registered = spec.image_plugins ? await registeredPlugins(engine) : [];
    return {
      plugins: [...plugins, ...registered],
      executableAudit: audit,
      authContents: await authContents(engine, Object.keys(spec.auth_methods)),
    };
  } catch (error) {
    if (error instanceof EngineError || error instanceof EngineUnreachable) return null;
    throw error;
  }
}

async function isLetIn(logins: Logins, address: string): Promise<boolean> {
  return await logins.as('observer', address).then(
    () => true,
    (error: unknown) => !(error instanceof EngineError && [400, 403].includes(error.status)),
  );
}

/** Agents on other computers only answer to the operator's key, which plans do not read: the engines are asked. */
async function platformFromOutside(
  environment: Environment,
  spec: ClusterSpec,
  logins: Logins,
): Promise<ClusterView['platform']> {
  const platform = clusterPlatform(environment);
  const [machines, targets] = await Promise.all([platform.machines(), platform.targets()]);
  const opState = await new OpStateStore(environment.store).read();
  const agent = async (id: string) => {
    const machine = machines.find((one) => one.id === id);
    if (!machine) throw new Error(`there is no machine ${id}`);
    const engine = await logins.connect('observer', machine.address);
    return {
      status: ({ timeoutMs }: { readonly timeoutMs?: number } = {}) =>
        statusFromOutside(machine, spec, engine, targets?.get(id), opState, timeoutMs),
      initialization: async () => ({ state: 'none' }) as const,
    };
  };
  return { machines: async () => machines, targets: async () => targets, agent };
}

/**
 * Public half of the operators' key, for a plan; undefined when no operation wrote it for plans and the current user
 * may not read the keys of deploys.
 */
export async function operatorKeyToPlan(environment: Environment): Promise<string | undefined> {
  const access = await readPlanningAccess(environment.store);
  if (access?.operator_key) return access.operator_key;
  try {
    return (await knownOperatorKey(environment.working)) ?? undefined;
  } catch (error) {
    if (isDenied(error)) return undefined;
    throw error;
  }
}

/** Whether the next deploy replaces the master key of a peer seal; false if custody may not be read. */
export async function replacesMasterKey({ store }: Environment, spec: ClusterSpec): Promise<boolean> {
  try {
    return await isMasterKeyExposed({ store, sealed: new SealedStore(store, spec.name) }, spec);
  } catch (error) {
    if (isDenied(error)) return false;
    throw error;
  }
}

/** How many shares are in force, and how many of them are needed; null without a cluster, or if custody may not be read. */
export async function thresholdToPlan({ store }: Environment, cluster: string) {
  try {
    const entry = await new SealedStore(store, cluster).read();
    return entry?.state === 'confirmed' ? { shares: entry.shares, threshold: entry.threshold } : null;
  } catch (error) {
    if (isDenied(error)) return null;
    throw error;
  }
}
