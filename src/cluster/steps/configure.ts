import { chainOf, namesCertificate, sealCredentials, staticSealKeys, storageCredentials } from '../../custody/index.js';
import { credentialsIdOf, type EngineRelease, type RuntimeConfiguration, unserved } from '../../schema/index.js';
import { NO_OP_STATE } from '../model/index.js';
import type { Observation } from '../observe/observe.js';
import { OpStateStore } from '../op-state-store.js';
import { membersOf } from '../spec/cluster-spec.js';
import { nodeConfigurationOf } from '../spec/runtime.js';
import type { StepContext } from './context.js';

interface Configuring extends Pick<StepContext, 'spec'> {
  readonly access: Pick<StepContext['access'], 'store' | 'working' | 'platform'>;
}

/**
 * Delivers the runtime configuration and what the node needs of its seal to start: a token of its own for the transit
 * seal, the keys of a static one, or credentials for a key service. With it comes the certificate of the stack's own
 * names, which a running engine reads without a restart.
 */
export async function configure({ access, spec }: Configuring, id: string): Promise<void> {
  const agent = await access.platform.agent(id);
  const { configuration, engine } = await agent.status();
  const needs = configuration.digest === null || (spec.seal.type === 'transit' && engine.seal_type !== 'transit');
  const token = needs ? await access.platform.sealToken(id) : undefined;
  const wanted = await configurationOf({ access, spec }, id, engine.release);
  const fixed = [wanted.seal, wanted.former_seal].find((seal) => seal?.type === 'static');
  const keys = fixed && (await staticSealKeys(access.working, fixed.key_id));
  const credentialsId = credentialsIdOf(wanted);
  const credentials = credentialsId && (await sealCredentials(access.working, credentialsId));
  const named = wanted.named && (await namesCertificate(access.working));
  await agent.configure({
    ...(await withStorage(access, wanted)),
    ...(named && { names_certificate: `${named.key}${named.certificate}${unserved(named.anchor)}` }),
    ...(token && { seal_token: token }),
    ...(keys && { seal_keys: [...keys] }),
    ...(credentials && { seal_credentials: credentials }),
  });
}

/**
 * Gives a node with a transit seal a new token for it: the one that it has may have ended while the node was off. Without
 * the seal server the node keeps what it has.
 */
export async function renewSealToken({ access, spec }: Pick<StepContext, 'access' | 'spec'>, id: string) {
  if (spec.seal.type !== 'transit') return;
  const token = await access.platform.sealToken(id).catch(() => undefined);
  if (token === undefined) return;
  const agent = await access.platform.agent(id);
  const { engine } = await agent.status();
  const wanted = await configurationOf({ access, spec }, id, engine.release);
  await agent.configure({ ...(await withStorage(access, wanted)), seal_token: token });
}

/** The configuration with the credentials for the storage of snapshots. */
async function withStorage(access: Configuring['access'], configuration: RuntimeConfiguration) {
  const credentials = await storageCredentials(access.working, configuration.snapshots?.storage);
  return { configuration, ...(credentials && { storage_credentials: credentials }) };
}

/** @param release what the node runs. During an upgrade the stack names another one, which an old node must not get. */
async function configurationOf({ access, spec }: Configuring, id: string, release: EngineRelease | null) {
  const isOld = release !== null && !membersOf(spec).some(({ machine_id }) => machine_id === id);
  return nodeConfigurationOf(
    isOld ? { ...spec, engine: release } : spec,
    id,
    spec.follower_reads ? await new OpStateStore(access.store).read() : NO_OP_STATE,
  );
}

/** Gives the certificate of the stack's own names to the nodes that were seen with another one. */
export async function shareNamesCertificate(
  context: Pick<StepContext, 'access' | 'spec'>,
  observation: Observation,
): Promise<void> {
  if (context.spec.names_certificate === null) return;
  const named = await namesCertificate(context.access.working);
  if (named === undefined) return;
  const { chain_digest } = chainOf(named);
  const wanted = membersOf(context.spec).map(({ machine_id }) => machine_id);
  const others = observation.nodes.filter(
    ({ machine, status }) =>
      wanted.includes(machine.id) && status !== null && status.names_certificate?.chain_digest !== chain_digest,
  );
  await configureAll(
    context,
    others.map(({ machine }) => machine.id),
  );
}

/** Configures these nodes, one at a time. One that cannot be reached keeps none of the others from it. */
export async function configureAll(
  context: Pick<StepContext, 'access' | 'spec'>,
  ids: readonly string[],
): Promise<void> {
  const failures: unknown[] = [];
  for (const id of ids) await configure(context, id).catch((error: unknown) => failures.push(error));
  if (failures.length > 0) throw failures[0];
}
