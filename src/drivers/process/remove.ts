import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type ProcessIdentity, readLivePid, terminate, terminateEngine, terminateProcess } from '../../lib/index.js';
import { machineFiles } from '../machine-record.js';
import { agentRunningIn, childrenOf } from './processes.js';
import { type FoundMachine, ownDirs } from './record-files.js';
import { releaseAddress } from './reservation.js';
import type { DriverTimings } from './timings.js';

/** Stops agent and engine of a machine, the agent first: it would start the engine again. */
export async function stopMachine(
  dirs: readonly string[],
  timings: Pick<DriverTimings, 'agentGraceMs' | 'engineGraceMs'>,
  signal?: AbortSignal,
) {
  const files = dirs.map(machineFiles);
  const engines = await Promise.all(files.map(({ enginePid }) => readLivePid(enginePid)));
  await withPlugins(engines, signal, async () => {
    for (const { agentPid } of files) await terminate(agentPid, { graceMs: timings.agentGraceMs, signal });
    for (const { enginePid } of files) await terminateEngine(enginePid, { graceMs: timings.engineGraceMs, signal });
  });
}

/** Runs `stop`, then kills what these engines had started: the plugins of an engine that was killed go on running. */
export async function withPlugins(
  engines: readonly (ProcessIdentity | null | undefined)[],
  signal: AbortSignal | undefined,
  stop: () => Promise<void>,
): Promise<void> {
  const plugins = (await Promise.all(engines.map((engine) => (engine ? childrenOf(engine) : [])))).flat();
  await stop();
  for (const plugin of plugins) await terminateProcess(plugin, { graceMs: 0, signal });
}

/** Stops a machine whose directory, with its pid files, was removed manually while it ran. */
export async function stopHomeless(home: string, timings: DriverTimings, signal?: AbortSignal): Promise<void> {
  const agent = await agentRunningIn(home);
  if (agent === undefined) return;
  await withPlugins([agent, ...(await childrenOf(agent))], signal, () =>
    terminateProcess(agent, { graceMs: timings.agentGraceMs, signal }).then(() => undefined),
  );
}

/** Stops a machine and deletes everything that belongs to it. */
export async function removeMachine(machine: FoundMachine, timings: DriverTimings, signal?: AbortSignal) {
  const dirs = await ownDirs(machine);
  await stopMachine(dirs, { agentGraceMs: timings.wipeGraceMs, engineGraceMs: 0 }, signal);
  await rm(machine.record.socket, { force: true });
  await releaseAddress(machine.record);
  for (const dir of dirs) await wipe(dir);
}

/** Deletes a directory, the record last: after a crash in between, the machine is still known and is removed next time. */
export async function wipe(dir: string): Promise<void> {
  const { record } = machineFiles(dir);
  const names = await readdir(dir).catch(() => []);
  for (const path of names.map((name) => join(dir, name))) {
    if (path !== record) await rm(path, { recursive: true, force: true, maxRetries: 3 });
  }
  await rm(dir, { recursive: true, force: true, maxRetries: 3 });
}
