import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { os } from '../lib/index.js';
import type { EnvironmentPaths } from './paths.js';

/**
 * The process on this host that has locked the environment's Terraform state, or null. While a deploy creates machines,
 * before the cluster converges, this is its only lock.
 */
export async function terraformLockHolder({ home }: Pick<EnvironmentPaths, 'home'>): Promise<number | null> {
  const state = await realpath(join(home, 'terraform.tfstate')).catch(() => null);
  return state === null ? null : await os.lockHolderOf(state);
}
