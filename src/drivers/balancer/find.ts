import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { readLivePid } from '../../lib/index.js';
import type { MachineState } from '../driver.js';
import { BalancerClient } from './client.js';
import { type BalancerRecord, balancerDir, balancerDirs, balancerFiles, readBalancerRecord } from './record.js';

/** Time for a balancer to answer before its state counts as unknown. */
const ANSWER_TIMEOUT_MS = 1_000;

/** The balancer of an environment, as it is at this moment. */
export interface FoundBalancer {
  readonly record: BalancerRecord;
  /** `unknown`: its process runs and does not answer. */
  readonly state: Exclude<MachineState, 'gone'>;
  readonly client: BalancerClient;
}

/** Looks for the balancer of an environment under the store's root; null when none was ever started. */
export async function findBalancer(root: string, environment: string): Promise<FoundBalancer | null> {
  const dir = balancerDir(resolve(root), environment);
  const record = await readBalancerRecord(dir);
  if (record === null) return null;
  const client = new BalancerClient(record.socket);
  const dirs = await balancerDirs(record, dir);
  const pids = await Promise.all(dirs.map((one) => readLivePid(balancerFiles(one).pid)));
  // One that runs and whose project was renamed or moved cannot keep its targets: it has to be started where they are.
  const hasMoved = !existsSync(balancerFiles(record.home).record);
  if (hasMoved || pids.every((pid) => pid === null)) return { record, client, state: 'stopped' };
  const answers = await client.status(AbortSignal.timeout(ANSWER_TIMEOUT_MS)).then(
    () => true,
    () => false,
  );
  return { record, client, state: answers ? 'running' : 'unknown' };
}
