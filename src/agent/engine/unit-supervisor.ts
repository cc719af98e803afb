import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { removeDurably, writeDurably } from '../../lib/atomic-file.js';
import type { MachineLayout } from '../../protocol/index.js';
import type { AgentHome } from '../home.js';
import { type UnplannedExit, unplannedExits } from './exits.js';
import { lastErrorLine, rotateLog, tailOf } from './log-file.js';
import { askMachine } from './root-command.js';
import type { EngineProcess, EngineSupervisor } from './supervisor.js';

const LOG_CHECK_MS = 60_000;
const EXITS_BYTES = 2_048;

/** Runs the engine through the machine's systemd, under its own user. It keeps running while the agent restarts. */
export class UnitSupervisor implements EngineSupervisor {
  readonly child = null;
  private readonly signatureFile: string;
  private readonly pidFile: string;
  /** Lists the processes that the agent has stopped. Like the unit's list of exits, it lasts until the next boot. */
  private readonly stopsFile: string;
  private readonly startsBefore: number;
  private readonly foundRunning: boolean;

  constructor(
    private readonly home: AgentHome,
    private readonly layout: MachineLayout,
    private readonly signature: () => string,
    private readonly variables: () => Readonly<Record<string, string>>,
  ) {
    this.signatureFile = join(home.root, 'config', 'started-with');
    this.pidFile = join(layout.run, 'engine.pid');
    this.stopsFile = join(layout.run, 'agent', 'engine.stops');
    this.startsBefore = starts(layout);
    this.foundRunning = existsSync(this.pidFile);
    setInterval(() => rotateLog(home.engineLog), LOG_CHECK_MS).unref();
  }

  get process(): EngineProcess {
    if (existsSync(this.pidFile)) return 'running';
    return existsSync(this.signatureFile) ? 'backing-off' : 'stopped';
  }

  get pid(): number | null {
    return existsSync(this.pidFile) ? Number(readFileSync(this.pidFile, 'utf8')) : null;
  }

  get startedWith(): string | null {
    return existsSync(this.pidFile) && existsSync(this.signatureFile) ? readFileSync(this.signatureFile, 'utf8') : null;
  }

  get restarts(): number {
    return Math.max(0, starts(this.layout) - this.startsBefore - (this.foundRunning ? 0 : 1));
  }

  get exits(): readonly UnplannedExit[] {
    const planned = tailOf(this.stopsFile).split('\n').map(Number);
    const tail = tailOf(join(this.layout.run, 'engine.exits'), EXITS_BYTES);
    const completeLines = tail.length < EXITS_BYTES ? tail : tail.slice(tail.indexOf('\n'));
    return unplannedExits(completeLines, planned);
  }

  get lastError(): string | null {
    return lastErrorLine(this.home.engineLog);
  }

  async start(): Promise<void> {
    if (existsSync(this.pidFile)) return;
    this.prepare();
    await askMachine(this.layout.verbs, 'start');
  }

  async stop(): Promise<void> {
    removeDurably(this.signatureFile);
    await this.end('stop');
  }

  async restart(): Promise<void> {
    this.prepare();
    await this.end('restart');
  }

  async restartAtOnce(): Promise<void> {
    this.prepare();
    await this.end('restart-at-once');
  }

  async reload(): Promise<void> {
    if (existsSync(this.pidFile)) await askMachine(this.layout.verbs, 'reload');
  }

  async wipe(): Promise<void> {
    removeDurably(this.signatureFile);
    await this.end('wipe');
  }

  async agentEnds(): Promise<void> {}

  expectExit(): void {
    // The file disappears when the engine exits, and a full /run must not keep it from being stopped.
    try {
      appendFileSync(this.stopsFile, readFileSync(this.pidFile));
    } catch {}
  }

  private async end(command: 'stop' | 'restart' | 'restart-at-once' | 'wipe'): Promise<void> {
    this.expectExit();
    await askMachine(this.layout.verbs, command);
  }

  /** Writes down with which configuration and which variables the engine starts. */
  private prepare(): void {
    writeDurably(this.signatureFile, this.signature());
    const lines = Object.entries(this.variables()).map(([name, value]) => `${name}=${value}\n`);
    if (lines.length === 0) removeDurably(this.home.variables);
    else writeDurably(this.home.variables, lines.join(''), this.home.engineReads);
  }
}

/** How often the engine was started since the machine was booted. */
function starts({ run }: MachineLayout): number {
  const file = join(run, 'engine.starts');
  return existsSync(file) ? readFileSync(file, 'utf8').split('\n').length - 1 : 0;
}
