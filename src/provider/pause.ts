import { readPause } from '../cluster/index.js';
import type { Environment } from '../environment/index.js';
import { QuorateError } from '../schema/index.js';

/** Who paused the environment and since when, as text for a plan; null when it is not paused. */
export async function pauseNotice({ name, store }: Environment): Promise<string | null> {
  const pause = await readPause(store);
  return pause && `${pause.by} paused ${name} at ${pause.since}`;
}

/**
 * Refuses to create a machine while the environment is paused: the machine could not join the cluster.
 *
 * @throws QuorateError `QRT-PAUSED`
 */
export async function assertNotPaused(environment: Environment): Promise<void> {
  const notice = await pauseNotice(environment);
  if (notice === null) return;
  throw new QuorateError('QRT-PAUSED', notice, `Continue with: quorate resume ${environment.name}, then deploy again.`);
}
