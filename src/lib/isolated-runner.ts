// What runs inside an isolated network, on the local host and on a machine alike.

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, closeSync, openSync } from 'node:fs';
import { lstat, open } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import {
  ENDED,
  type Endpoint,
  type IsolationReport,
  type NetworkRequest,
  type NextProgram,
} from '../protocol/sandbox/network.js';

const TRY_MS = 1_000;

/** Runs one program at a time, and only after it has verified that the network has no way out. */
export class IsolatedRunner {
  #child: ChildProcess | undefined;
  #refused = 0;

  /** @param fail is called when a program cannot be started */
  constructor(
    private readonly paths: Pick<NetworkRequest, 'home' | 'log'>,
    private readonly fail: (error: unknown) => void,
  ) {}

  /** @throws Error when there is a way out; nothing runs then */
  async take(
    { command, graceMs, forbidden }: NextProgram,
    variables: Readonly<Record<string, string>> = {},
  ): Promise<IsolationReport> {
    await this.stop(graceMs);
    const interfaces = assertOnlyLoopback();
    for (const target of forbidden) await assertUnreachable(target);
    this.#refused += forbidden.length;
    if (command.length > 0) this.#run(command, variables);
    return { interfaces, refused: this.#refused };
  }

  async stop(graceMs: number): Promise<void> {
    const child = this.#child;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const gone = once(child.removeAllListeners('exit'), 'exit');
    child.kill(graceMs === 0 ? 'SIGKILL' : 'SIGTERM');
    const late = setTimeout(() => child.kill('SIGKILL'), graceMs);
    await gone;
    clearTimeout(late);
  }

  /** The program cannot outlive this process, which is the first of its process namespace, or the main one of its unit. */
  #run([program = '', ...args]: readonly string[], variables: Readonly<Record<string, string>>): void {
    const { home, log } = this.paths;
    const output = openSync(log, 'a', 0o600);
    this.#child = spawn(program, args, {
      cwd: home,
      env: { HOME: home, PATH: '/usr/bin:/bin', ...variables },
      stdio: ['ignore', output, output],
    });
    closeSync(output);
    this.#child.once('error', this.fail);
    this.#child.once('exit', (code, signal) => appendFileSync(log, `${ENDED}${code ?? signal}\n`));
  }
}

/**
 * Returns the interfaces that are up. Kernels with tunnel modules put `tunl0` and `sit0`, which are down, into every
 * new namespace.
 *
 * @throws Error unless loopback is the only one
 */
export function assertOnlyLoopback(): string[] {
  const listed = execFileSync('ip', ['-o', 'link', 'show', 'up'], { encoding: 'utf8' });
  const interfaces = listed.split('\n').flatMap((line) => /^\d+: ([^:@]+)/.exec(line)?.[1] ?? []);
  if (interfaces.every((name) => name === 'lo')) return interfaces;
  throw new Error(`the sandbox has a network interface: ${interfaces.join(', ')}`);
}

async function assertUnreachable({ address, port }: Endpoint): Promise<void> {
  const socket = connect({ host: address, port, timeout: TRY_MS });
  const reached = await Promise.race([
    once(socket, 'connect').then(() => true),
    once(socket, 'timeout').then(() => false),
  ]).catch(() => false);
  socket.destroy();
  if (reached) throw new Error(`${address}:${port} can be reached`);
}

export async function relay(at: { path: string } | Endpoint, onward: () => Socket): Promise<Server> {
  const server = createServer((client) => {
    const upstream = onward();
    pipeline(client, upstream, () => undefined);
    pipeline(upstream, client, () => undefined);
  });
  server.listen('path' in at ? { path: at.path } : { host: at.address, port: at.port });
  await once(server, 'listening');
  return server;
}

/** Reads the lines that are appended to the log of an enclosure's binaries. */
export class LogReader {
  #since = 0;

  constructor(private readonly file: string) {}

  /** Ignores what is there now. */
  async skip(): Promise<void> {
    this.#since = (await lstat(this.file)).size;
  }

  async read(): Promise<string> {
    const log = await open(this.file);
    const bytes = Buffer.concat(await log.createReadStream({ start: this.#since }).toArray());
    const lines = bytes.subarray(0, bytes.lastIndexOf('\n') + 1);
    this.#since += lines.length;
    return lines.toString('utf8');
  }
}
