import { basename, dirname, join, resolve } from 'node:path';
import * as z from 'zod';
import { hexSha256, socketPath } from '../../lib/index.js';
import { environmentName } from '../../schema/index.js';
import { readRecord } from '../machine-record.js';
import { balancerOptions } from './options.js';

/** `balancer.json`: how the balancer of an environment was started. */
export const balancerRecord = z.object({
  environment: environmentName,
  address: z.string(),
  /** Unix socket of its control API. */
  socket: z.string(),
  /** Absolute path of its directory. It does not change when the environment's directory is copied elsewhere. */
  home: z.string().startsWith('/'),
  options: balancerOptions,
});
export type BalancerRecord = z.infer<typeof balancerRecord>;

/** Directory of an environment's balancer. */
export function balancerDir(root: string, environment: string): string {
  return join(root, environment, 'balancer');
}

/** Path of the control socket of a balancer that is started from this store. */
export function balancerSocket(root: string, environment: string): Promise<string> {
  const checkout = hexSha256(resolve(root)).slice(0, 8);
  return socketPath(`balancer-${environment}-${checkout}`);
}

/** Files of a balancer's directory. */
export function balancerFiles(home: string) {
  return {
    record: join(home, 'balancer.json'),
    targets: join(home, 'targets.json'),
    pid: join(home, 'balancer.pid'),
    log: join(home, 'balancer.log'),
  };
}

/**
 * The record in a balancer's directory, or null when there is none.
 *
 * @throws QuorateError `QRT-BALANCER-RECORD` when it cannot be understood.
 */
export async function readBalancerRecord(dir: string): Promise<BalancerRecord | null> {
  return await readRecord(balancerFiles(dir).record, {
    of: 'balancer',
    schema: balancerRecord,
    code: 'QRT-BALANCER-RECORD',
  });
}

/**
 * The balancer's directories: the one where the record was found, and its home if that is another directory with a record of
 * the same socket.
 */
export async function balancerDirs({ home, socket }: BalancerRecord, dir: string): Promise<string[]> {
  const looksRight = basename(home) === basename(dir) && basename(dirname(home)) === basename(dirname(dir));
  if (home === dir || !looksRight) return [dir];
  const atHome = await readBalancerRecord(home).catch(() => null);
  return atHome?.socket === socket ? [home, dir] : [dir];
}
