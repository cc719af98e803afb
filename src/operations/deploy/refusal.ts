// What the convergence would reject, found before Terraform or the convergence changes anything.
import { isDeepStrictEqual } from 'node:util';
import {
  beginOperation,
  type ClusterSpec,
  capabilitiesNow,
  custodyRefusal,
  type Desired,
  desiredOf,
  findPeerSeal,
  namedRecipients,
  type Observed,
  OpStateStore,
  observeToPlan,
  type PlanProblem,
  planContextOf,
  problemError,
  readSpec,
  runtimeConfigurationOf,
  stackRefusal,
} from '../../cluster/index.js';
import { assertStorageCredentials, masterKey, nameOfKey, sealCredentials } from '../../custody/index.js';
import { type Environment, withCluster } from '../../environment/index.js';
import { credentialsIdOf, hasPeerSeal } from '../../schema/index.js';
import { checkNamesFiles } from '../certificates/names-certificate.js';

/** A reason not to deploy. */
export interface Refusal extends PlanProblem {
  /** `stack`: undoing the edit ends it. `environment`: every stack is refused, and the fix may be a destroy. */
  readonly cause: 'stack' | 'environment';
}

const OTHER_OPERATION = ['QRT-RECOVERY-UNDERWAY', 'QRT-FAILOVER-UNDERWAY', 'QRT-JOINING', 'QRT-MOVED'];

/** @param fromAgents whether the observation has the agents' own reports and the current state of custody */
export function deployRefusal(desired: Desired, observed: Observed, fromAgents: boolean): Refusal | null {
  const begun = { ...observed, opState: beginOperation(observed.opState) };
  const planContext = planContextOf(desired, begun, capabilitiesNow(desired, observed), Date.now());
  const problem = stackRefusal(planContext);
  if (problem) return { ...problem, cause: OTHER_OPERATION.includes(problem.code) ? 'environment' : 'stack' };
  // The apply may start a stopped machine, and only its agent knows what it has.
  const isComplete = fromAgents && observed.nodes.every(({ machine }) => machine !== 'stopped');
  const mismatch = isComplete ? custodyRefusal(planContext) : null;
  return mismatch && { ...mismatch, cause: 'environment' };
}

/**
 * Keeps a rejected stack out of the store, from which other commands read it. A saved plan may be older than what is
 * observed now.
 *
 * @throws QuorateError with the planner's code
 */
export async function assertStackAccepted(environment: Environment, spec: ClusterSpec): Promise<void> {
  const deployed = await readSpec(environment.store);
  const judged = (one: ClusterSpec) => [one.engine, one.seal.type, one.former_seal?.type, Object.keys(one.members)];
  if (!deployed || isDeepStrictEqual(judged(deployed), judged(spec))) return;
  const opState = await new OpStateStore(environment.store).read();
  const { observed } = await withCluster(environment, spec, (access) => observeToPlan(access, spec, opState));
  const refusal = deployRefusal(desiredOf(spec), observed, true);
  if (refusal?.cause === 'stack') throw problemError(refusal);
}

/**
 * Checks the credentials, keys and files that a stack refers to. Changes nothing.
 *
 * @param deploys whether this workstation is about to deploy. If not, only what was edited is checked: most plans must
 * not need the deploy credentials.
 * @throws QuorateError `QRT-SEAL-CREDENTIALS`, `QRT-STORAGE-CREDENTIALS`, `QRT-PGP-KEY`, `QRT-SEAL-KEY-LOST` or
 * `QRT-NAMES-CERTIFICATE`
 */
export async function assertInputsUsable(
  environment: Environment,
  prior: ClusterSpec,
  spec: ClusterSpec,
  deploys: boolean,
): Promise<void> {
  const { working, store } = environment;
  const isEdited = (...names: (keyof ClusterSpec)[]) =>
    names.some((name) => !isDeepStrictEqual(prior[name], spec[name]));
  if (deploys || isEdited('seal', 'former_seal')) {
    const id = credentialsIdOf(runtimeConfigurationOf(spec));
    if (id !== undefined) await sealCredentials(working, id);
  }
  if (deploys || isEdited('snapshots'))
    await assertStorageCredentials(working, spec.snapshots?.storage?.credentials_id);
  if (deploys || isEdited('names', 'names_certificate')) await checkNamesFiles(environment, spec, deploys);
  await assertHolderKeysUsable(prior, spec);
  const record = deploys && hasPeerSeal(spec) ? await findPeerSeal(store) : undefined;
  if (record) await masterKey(working, record.fingerprint);
}

/**
 * Checks the share holders' PGP keys if the edit makes a deploy encrypt the peer seal's key to them. Needs no store.
 *
 * @throws QuorateError `QRT-PGP-KEY`
 */
export async function assertHolderKeysUsable(prior: ClusterSpec, spec: ClusterSpec): Promise<void> {
  if (!hasPeerSeal(spec) || spec.custody.type !== 'pgp') return;
  if (hasPeerSeal(prior) && isDeepStrictEqual(prior.custody, spec.custody)) return;
  const established = prior.custody.recipients.flatMap((key) => nameOfKey(key) ?? []);
  await namedRecipients(spec, established);
}
