import { rm } from 'node:fs/promises';
import { resolve } from 'node:path';
import { identityOf, promptly, serialized, terminate, terminateProcess } from '../../lib/index.js';
import { BalancerClient } from './client.js';
import { balancerDir, balancerDirs, balancerFiles, balancerSocket, readBalancerRecord } from './record.js';

const GRACE_MS = 2_000;

/** Stops the balancer's process and cuts its connections. Its files stay, so that it can start again. */
export async function haltBalancer(root: string, environment: string, signal?: AbortSignal): Promise<void> {
  for (const dir of await dirsOf(root, environment)) {
    await terminate(balancerFiles(dir).pid, { graceMs: GRACE_MS, signal });
  }
}

/** Ends the balancer of an environment and removes everything of it. Nothing happens when there is none. */
export function stopBalancer(root: string, environment: string, signal?: AbortSignal): Promise<void> {
  const home = balancerDir(resolve(root), environment);
  return promptly(signal, () => serialized(home, () => removeBalancer(root, environment, signal)));
}

/** Like {@link stopBalancer}, for a caller that is already running `inTurn`. */
export async function removeBalancer(root: string, environment: string, signal?: AbortSignal): Promise<void> {
  const dir = balancerDir(resolve(root), environment);
  const record = await readBalancerRecord(dir).catch(() => null);
  const dirs = await dirsOf(root, environment);
  await haltBalancer(root, environment, signal);
  const socket = record?.socket ?? (await balancerSocket(root, environment));
  await haltHomeless(socket, signal);
  await rm(socket, { force: true });
  for (const one of dirs) await rm(one, { recursive: true, force: true });
}

/** Stops a balancer whose directory was removed manually: the pid file is gone, but the balancer still reports its pid. */
async function haltHomeless(socket: string, signal?: AbortSignal): Promise<void> {
  const status = await new BalancerClient(socket).status(signal).catch(() => null);
  const identity = status && (await identityOf(status.pid));
  if (identity) await terminateProcess(identity, { graceMs: GRACE_MS, signal });
}

async function dirsOf(root: string, environment: string): Promise<string[]> {
  const dir = balancerDir(resolve(root), environment);
  // An invalid record must not keep the balancer running: the pid file is enough to stop it.
  const record = await readBalancerRecord(dir).catch(() => null);
  return record === null ? [dir] : balancerDirs(record, dir);
}
