import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { writePidFile } from '../../lib/pid-file.js';
import { identityOf, type ProcessIdentity } from '../../lib/process-identity.js';
import { terminateEngine } from '../../lib/terminate.js';
import { reasonOf } from '../../protocol/index.js';
import type { AgentHome } from '../home.js';
import type { AgentLog } from '../log.js';
import { MOST_EXITS, type UnplannedExit } from './exits.js';
import { lastErrorLine, rotateLog } from './log-file.js';
import type { EngineProcess, EngineSupervisor } from './supervisor.js';

const FIRST_DELAY_MS = 500;
const LONGEST_DELAY_MS = 30_000;
/** An engine that ran this long was healthy: its next failure starts from the shortest delay again. */
const STABLE_MS = 60_000;

/** The delay before an engine that exited by itself is started again: it doubles, from half a second to 30 s. */
export class BackOff {
  private failures = 0;

  next(ranForMs: number): number {
    if (ranForMs >= STABLE_MS) this.failures = 0;
    const delay = Math.min(FIRST_DELAY_MS * 2 ** this.failures, LONGEST_DELAY_MS);
    this.failures += 1;
    return delay;
  }
}

/**
 * After a step-down the old leader takes up to 10 s to exit on SIGTERM (measured); half of that is added as a margin.
 */
const STOP_GRACE_MS = 15_000;
const LOG_CHECK_MS = 60_000;

/** Runs the engine as a child process of the agent, and restarts it with growing delays when it exits by itself. */
export class ChildSupervisor implements EngineSupervisor {
  exits: readonly UnplannedExit[] = [];
  private running: ChildProcess | undefined;
  private identity: ProcessIdentity | null = null;
  private retry: NodeJS.Timeout | undefined;
  private readonly backOff = new BackOff();
  private starting: Promise<void> | undefined;
  private recording: Promise<void> | undefined;
  private ending: ChildProcess | undefined;
  private wanted = false;
  private starts = 0;
  private startSignature: string | null = null;

  constructor(
    private readonly binary: string,
    private readonly home: AgentHome,
    private readonly log: AgentLog,
    private readonly signature: () => string,
    private readonly variables: () => Readonly<Record<string, string>> = () => ({}),
    /** Whether an engine that ended may be started again now: not while its disk hangs or rejects writes. */
    private readonly mayStart: () => boolean = () => true,
  ) {
    setInterval(() => mayStart() && rotateLog(home.engineLog), LOG_CHECK_MS).unref();
  }

  get process(): EngineProcess {
    if (this.running) return 'running';
    return this.wanted ? 'backing-off' : 'stopped';
  }

  get pid(): number | null {
    return this.running?.pid ?? null;
  }

  get child(): ProcessIdentity | null {
    return this.identity?.pid === this.pid ? this.identity : null;
  }

  get startedWith(): string | null {
    return this.running ? this.startSignature : null;
  }

  get restarts(): number {
    return Math.max(0, this.starts - 1);
  }

  get lastError(): string | null {
    return this.mayStart() ? lastErrorLine(this.home.engineLog) : null;
  }

  /** First stops an engine that an earlier run of the agent left behind. */
  async start(): Promise<void> {
    this.wanted = true;
    if (this.running) return;
    clearTimeout(this.retry);
    // One start at a time: the agent's boot is not queued with the API's commands, and two starts would run two engines.
    this.starting ??= this.stopLeftover().finally(() => {
      this.starting = undefined;
    });
    await this.starting;
    if (this.wanted && !this.running) this.launch();
  }

  async stop(): Promise<void> {
    this.wanted = false;
    clearTimeout(this.retry);
    await (this.running ? this.terminate(this.running) : this.stopLeftover());
    // The pid file is written in the background, which never ends on a disk that hangs.
    await Promise.race([this.recording, sleep(STOP_GRACE_MS, undefined, { ref: false })]);
  }

  private async terminate(child: ChildProcess): Promise<void> {
    const gone = once(child, 'exit');
    child.kill('SIGTERM');
    const kill = setTimeout(() => child.kill('SIGKILL'), STOP_GRACE_MS);
    await gone;
    clearTimeout(kill);
  }

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }

  async restartAtOnce(): Promise<void> {
    this.running?.kill('SIGKILL');
    await this.restart();
  }

  expectExit(): void {
    this.ending = this.running;
  }

  async reload(): Promise<void> {
    this.running?.kill('SIGHUP');
  }

  async wipe(): Promise<void> {
    await this.stop();
    const remove = () => rmSync(this.home.data, { recursive: true, force: true });
    try {
      remove();
    } catch {
      // The disk is tried in this directory, which may have made a file meanwhile. `maxRetries` would not delete that.
      remove();
    }
  }

  /** Stops the engine, because nothing would supervise it without this agent. */
  async agentEnds(): Promise<void> {
    await this.stop();
  }

  private launch(): void {
    const startedAt = Date.now();
    const output = openSync(this.home.engineLog, 'a', 0o600);
    const child = spawn(this.binary, ['server', ...flags(this.home), `-config=${this.home.configuration}`], {
      cwd: this.home.root,
      env: { HOME: this.home.root, PATH: '/usr/bin:/bin', ...this.variables() },
      stdio: ['ignore', output, output],
      // In a process group of its own, which its plugins inherit.
      detached: true,
    });
    closeSync(output);
    this.starts += 1;
    this.startSignature = this.signature();
    this.running = child;
    if (child.pid !== undefined) this.recording = this.recordPid(child.pid, this.recording);
    this.log.info({ pid: child.pid, start: this.starts }, 'engine started');
    child.once('error', (error) => this.ended(child, startedAt, error.message));
    child.once('exit', (code, signal) => this.ended(child, startedAt, `code ${code}, signal ${signal}`));
  }

  /** A failure is only logged: if the engine has already exited, it needs no pid file. */
  private async recordPid(pid: number, previous: Promise<void> | undefined): Promise<void> {
    try {
      this.identity = await identityOf(pid);
      // On a slow disk, a write can outlast its engine. It must neither replace the next engine's file, nor remain.
      await previous;
      await writePidFile(this.home.enginePid, pid);
      if (this.pid !== pid) await rm(this.home.enginePid, { force: true });
    } catch (error) {
      this.log.warn({ reason: reasonOf(error) }, 'no pid file');
    }
  }

  private ended(child: ChildProcess, startedAt: number, how: string): void {
    if (this.running !== child) return;
    this.running = undefined;
    killPlugins(child);
    // On a disk that hangs, this call would never end. The file is no danger: it also names when its process started.
    if (this.mayStart()) rmSync(this.home.enginePid, { force: true });
    this.log.info({ how }, 'engine ended');
    if (!this.wanted) return;
    // An engine that is ended because of its disk is reported as that.
    if (this.mayStart() && child !== this.ending) this.noteExit(child, startedAt);
    const delay = this.backOff.next(Date.now() - startedAt);
    this.log.warn({ delay_ms: delay, last_error: this.lastError }, 'engine exited, starting it again');
    this.retry = setTimeout(() => this.launchAgain(), delay);
  }

  private noteExit({ pid, signalCode, exitCode }: ChildProcess, startedAt: number): void {
    const cause = signalCode ?? exitCode;
    if (pid === undefined || cause === null) return;
    this.exits = [...this.exits, { pid, startedAt, endedAt: Date.now(), cause }].slice(-MOST_EXITS);
  }

  private launchAgain(): void {
    if (this.mayStart()) this.launch();
    else this.retry = setTimeout(() => this.launchAgain(), FIRST_DELAY_MS);
  }

  private async stopLeftover(): Promise<void> {
    await terminateEngine(this.home.enginePid, { graceMs: STOP_GRACE_MS });
    rmSync(this.home.enginePid, { force: true });
  }
}

/** An engine that was killed, or has crashed, has not stopped its plugins. */
function killPlugins({ pid }: ChildProcess): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL');
  } catch {
    // It has left none.
  }
}

function flags({ recoveryFlag }: AgentHome): string[] {
  return existsSync(recoveryFlag) ? ['-recovery'] : [];
}
