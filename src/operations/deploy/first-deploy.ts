import { type ClusterSpec, namedRecipients } from '../../cluster/index.js';
import { assertStorageCredentials, decideInitialization, SealedStore, sealCredentials } from '../../custody/index.js';
import type { Environment } from '../../environment/index.js';

/** The parts of a stack that decide whether its first deploy may begin. */
export type FirstDeploy = Pick<ClusterSpec, 'name' | 'engine' | 'custody'> & {
  /** Whether its machines wait for the data of an existing cluster, whose holders have shares. @default false */
  readonly isStandby?: boolean;
  /** Name of the credentials that the seal needs. @default none, or not known yet */
  readonly credentialsId?: string | undefined;
  /** Name of the credentials for the storage of snapshots. @default none, or not known yet */
  readonly storageCredentialsId?: string | undefined;
};

/**
 * Refuses a first deploy before it creates anything, if it would fail after creating the machines: because the working
 * store is unusable, keys of an earlier cluster of this name exist, a recipient's key cannot be used for encryption, or
 * credentials were not stored.
 *
 * @throws QuorateError `QRT-WORKING-STORE`, `QRT-INIT-EXISTS`, `QRT-PGP-KEY`, `QRT-SEAL-CREDENTIALS` or
 * `QRT-STORAGE-CREDENTIALS`
 */
export async function assertMayBegin(environment: Environment, stack: FirstDeploy): Promise<void> {
  await environment.working.check({ erases: true });
  const machines = await (await environment.platformClient()).machines();
  // Machines that a failed deploy left are asked later for what they know of the keys.
  if (!machines.some(({ role }) => role === 'member')) await assertNoKeys(environment, stack.name);
  if (stack.custody.type === 'pgp') await namedRecipients(stack, stack.isStandby ? undefined : []);
  if (stack.credentialsId !== undefined) await sealCredentials(environment.working, stack.credentialsId);
  await assertStorageCredentials(environment.working, stack.storageCredentialsId);
}

async function assertNoKeys({ store }: Environment, cluster: string): Promise<void> {
  const entry = await new SealedStore(store, cluster).read();
  const decision = decideInitialization(cluster, entry, { state: 'empty' }, { state: 'gone' });
  if (decision.action === 'refuse') throw decision.error;
}
