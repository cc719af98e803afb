import {
  deletePause,
  deletePeerSeal,
  deleteSpec,
  joiningProblem,
  NO_OP_STATE,
  OpStateStore,
  problemError,
  readSpec,
} from '../../cluster/index.js';
import { type SealedEntry, SealedStore } from '../../custody/index.js';
import type { Environment } from '../../environment/index.js';
import { hasPeerSeal } from '../../schema/index.js';
import { operate } from '../job/operate.js';

/**
 * Marks the cluster as dissolved: from now on its machines may be stopped. Nothing is sealed, stopped or deleted yet.
 * When Terraform only replaces the resource, the create that follows therefore continues with the same cluster.
 *
 * @throws QuorateError `QRT-JOINING` while the machines vote in a cluster that Quorate did not create
 */
export async function dissolveCluster(environment: Environment, signal: AbortSignal): Promise<void> {
  await operate(environment, 'destroy', signal, async ({ lock }) => {
    const memory = new OpStateStore(environment.store);
    const opState = await memory.read();
    if (opState.joining !== null) throw problemError(joiningProblem(opState.joining, environment.name));
    await lock.assertHeld();
    await memory.write({ ...opState, dissolved: true });
  });
}

/** How long the destroy of one machine waits for that of another, on a busy computer. */
export const TOGETHER_MS = 60_000;

/**
 * Archives the keys of a cluster that is dissolved or was never fully initialized, once its last machine is gone. Keys
 * are never deleted. Can be repeated; does nothing while a machine is left.
 */
export async function concludeDissolution(environment: Environment, signal: AbortSignal): Promise<void> {
  const { store } = environment;
  const members = (await (await environment.platformClient()).machines()).filter(({ role }) => role === 'member');
  const spec = await readSpec(store);
  if (members.length > 0) return;
  const memory = new OpStateStore(store);
  const { inPlace, ...opState } = await memory.read();
  // An adoption may have been given up before its deploy got as far as the cluster.
  if (inPlace) await memory.write(opState);
  if (!spec) return;
  const sealed = new SealedStore(store, spec.name);
  const isOver = opState.dissolved || isUnconfirmed(await sealed.read());
  if (!isOver) return;
  const conclude = async () => {
    if (await sealed.read()) await sealed.apply({ event: 'archive', reason: 'the cluster was destroyed' });
    if (hasPeerSeal(spec)) await deletePeerSeal(store);
    await deleteSpec(store);
    await deletePause(store);
    await memory.write(NO_OP_STATE);
  };
  // The last machines are destroyed at the same time, and each may find that it was the last one.
  await operate(environment, 'destroy', signal, conclude, { wait: TOGETHER_MS });
}

/** Whether the machine was asked to initialize a cluster that is not confirmed yet: only its disk may hold the keys. */
export async function isInitializing({ store }: Environment, machineId: string): Promise<boolean> {
  const spec = await readSpec(store);
  const entry = spec && (await new SealedStore(store, spec.name).read());
  return entry !== undefined && isUnconfirmed(entry) && entry.node_id === machineId;
}

/** Whether the cluster of these keys is not confirmed yet: no client has ever had access to it. */
function isUnconfirmed(entry: SealedEntry | undefined): boolean {
  return entry?.state === 'intent' || entry?.state === 'reply';
}
