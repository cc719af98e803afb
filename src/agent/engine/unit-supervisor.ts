import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { removeDurably, writeDurably } from '../../lib/index.js';
import { MACHINE_RUN } from '../../schema/index.js';
import type { AgentHome } from '../home.js';
import { lastErrorLine, rotateLog } from './log-file.js';
import { askMachine } from './machine-verb.js';
import type { EngineProcess, EngineSupervisor } from './supervisor.js';

const PID = join(MACHINE_RUN, 'engine.pid');
const STARTS = join(MACHINE_RUN, 'engine.starts');
const LOG_CHECK_MS = 60_000;

/** Runs the engine through the machine's systemd, under its own user. It keeps running while the agent restarts. */
export class UnitSupervisor implements EngineSupervisor {
  readonly child = null;
  private readonly signatureFile: string;
  private readonly startsBefore = starts();
  private readonly foundRunning = existsSync(PID);

  constructor(
    private readonly home: AgentHome,
    private readonly signature: () => string,
    private readonly variables: () => Readonly<Record<string, string>>,
  ) {
    this.signatureFile = join(home.root, 'config', 'started-with');
    setInterval(() => rotateLog(home.engineLog), LOG_CHECK_MS).unref();
  }

  get process(): EngineProcess {
    if (existsSync(PID)) return 'running';
    return existsSync(this.signatureFile) ? 'backing-off' : 'stopped';
  }

  get pid(): number | null {
    return existsSync(PID) ? Number(readFileSync(PID, 'utf8')) : null;
  }

  get startedWith(): string | null {
    return existsSync(PID) && existsSync(this.signatureFile) ? readFileSync(this.signatureFile, 'utf8') : null;
  }

  get restarts(): number {
    return Math.max(0, starts() - this.startsBefore - (this.foundRunning ? 0 : 1));
  }

  get lastError(): string | null {
    return lastErrorLine(this.home.engineLog);
  }

  async start(): Promise<void> {
    if (existsSync(PID)) return;
    this.prepare();
    await askMachine('start');
  }

  async stop(): Promise<void> {
    removeDurably(this.signatureFile);
    await askMachine('stop');
  }

  async restart(): Promise<void> {
    this.prepare();
    await askMachine('restart');
  }

  async restartAtOnce(): Promise<void> {
    this.prepare();
    await askMachine('restart-at-once');
  }

  async reload(): Promise<void> {
    if (existsSync(PID)) await askMachine('reload');
  }

  async wipe(): Promise<void> {
    removeDurably(this.signatureFile);
    await askMachine('wipe');
  }

  async agentEnds(): Promise<void> {}

  /** Writes down with which configuration and which variables the engine starts. */
  private prepare(): void {
    writeDurably(this.signatureFile, this.signature());
    const lines = Object.entries(this.variables()).map(([name, value]) => `${name}=${value}\n`);
    if (lines.length === 0) removeDurably(this.home.variables);
    else writeDurably(this.home.variables, lines.join(''), this.home.engineReads);
  }
}

/** How often the engine was started since the machine was booted. */
function starts(): number {
  return existsSync(STARTS) ? readFileSync(STARTS, 'utf8').split('\n').length - 1 : 0;
}
