import { findPeerSeal, readPeerSeal, writePeerSeal } from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import { type Operation, operate } from '../job/operate.js';
import { TOGETHER_MS } from './dissolve.js';

/**
 * Makes a rotation of the peer seal's key due, if it was left out because this node was going to be wiped. Terraform must
 * not forget the node before this succeeds.
 *
 * @returns whether the node may still have the current key
 * @throws QuorateError `QRT-LOCKED`
 */
export async function recordFailedWipe(environment: Environment, node: string, signal: AbortSignal): Promise<boolean> {
  const { store } = environment;
  if (!(await findPeerSeal(store))?.replaced?.includes(node)) return false;
  const record = async ({ lock }: Operation) => {
    const before = await readPeerSeal(store);
    await lock.assertHeld();
    await writePeerSeal(store, { ...before, exposed: true });
  };
  await operate(environment, 'deploy', signal, record, { wait: TOGETHER_MS });
  return true;
}
