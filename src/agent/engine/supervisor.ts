import type { ProcessIdentity } from '../../lib/process-identity.js';
import type { UnplannedExit } from './exits.js';

/** `backing-off`: the engine exited by itself and will be started again after a delay. */
export type EngineProcess = 'running' | 'stopped' | 'backing-off';

/** Keeps the engine of a machine running, as a child of the agent or through the machine's systemd. */
export interface EngineSupervisor {
  readonly process: EngineProcess;
  readonly pid: number | null;
  /** The engine's process if this agent started it, and may end it by a signal; null elsewhere. */
  readonly child: ProcessIdentity | null;
  /** Signature of the configuration that the running engine was started with, null while none runs. */
  readonly startedWith: string | null;
  /** Times the engine was started again since this agent started, on purpose or not. */
  readonly restarts: number;
  /** The latest exits that the agent did not ask for, oldest first. */
  readonly exits: readonly UnplannedExit[];
  /** The last error in the engine's log, or null. */
  readonly lastError: string | null;
  /** Starts the engine unless it runs. */
  start(): Promise<void>;
  /** Stops the engine: SIGTERM hands leadership over, SIGKILL follows after 15 s. */
  stop(): Promise<void>;
  restart(): Promise<void>;
  /**
   * Kills and restarts an engine that hangs, or has no clients yet: a leader sleeps 500 ms when asked to end.
   */
  restartAtOnce(): Promise<void>;
  /** Notes that the guard ends the running engine, so that its exit does not count as a crash. */
  expectExit(): void;
  /** Makes the engine read its certificates again (SIGHUP). Nothing happens while none runs. */
  reload(): Promise<void>;
  /** Stops the engine and removes its data. */
  wipe(): Promise<void>;
  /** Called before the agent exits; stops the engine if it cannot continue without the agent. */
  agentEnds(): Promise<void>;
}
