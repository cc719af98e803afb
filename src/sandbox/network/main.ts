import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, closeSync, openSync, readFileSync, rmSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream';
import { ENDED, type Endpoint, type NetworkOrder, type NextProgram, networkOrder, nextProgram } from './protocol.js';

const TRY_MS = 1_000;

/**
 * Runs in a network of its own: verifies that nothing can be reached from there, opens the ways to the seal and to the
 * engine, and runs the engine until standard input ends. Every line on standard input is a {@link NextProgram}.
 *
 * However it ends, unless it is killed itself, it deletes what is left: whoever started it may have been killed.
 */
async function main(file: string): Promise<void> {
  const order = networkOrder.parse(JSON.parse(readFileSync(file, 'utf8')));
  process.once('exit', () => {
    for (const path of order.leftovers) rmSync(path, { recursive: true, force: true, maxRetries: 5 });
  });
  // Nobody may listen any more.
  process.stdout.on('error', () => undefined);
  const interfaces = namesOfInterfaces();
  if (interfaces.some((name) => name !== 'lo'))
    throw new Error(`the sandbox has a network interface: ${interfaces.join(', ')}`);
  for (const { socket, ...at } of order.seal) await relay(at, () => connect({ path: socket }));
  await relay({ path: order.engine.socket }, () => connect({ host: order.engine.address, port: order.engine.port }));
  let engine: ChildProcess | undefined;
  let refused = 0;
  const take = async ({ command, graceMs, forbidden }: NextProgram): Promise<void> => {
    await stop(engine, graceMs);
    for (const target of forbidden) await assertUnreachable(target);
    refused += forbidden.length;
    engine = command.length === 0 ? undefined : run({ ...order, command });
    process.stdout.write(`${JSON.stringify({ interfaces, refused })}\n`);
  };
  await take({ ...order, graceMs: 0 });
  for await (const line of createInterface(process.stdin)) await take(nextProgram.parse(JSON.parse(line)));
  await stop(engine, 0);
  process.exit(0);
}

/** Those that are up. Kernels with tunnel modules put `tunl0` and `sit0`, which are down, into every new namespace. */
function namesOfInterfaces(): string[] {
  const listed = execFileSync('ip', ['-o', 'link', 'show', 'up'], { encoding: 'utf8' });
  return listed.split('\n').flatMap((line) => /^\d+: ([^:@]+)/.exec(line)?.[1] ?? []);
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

async function relay(at: { path: string } | Endpoint, onward: () => Socket): Promise<Server> {
  const server = createServer((client) => {
    const upstream = onward();
    pipeline(client, upstream, () => undefined);
    pipeline(upstream, client, () => undefined);
  });
  server.listen('path' in at ? { path: at.path } : { host: at.address, port: at.port });
  await once(server, 'listening');
  return server;
}

/** Starts the engine. It cannot outlive this program, which is the first process of its own process namespace. */
function run({ command: [program = '', ...args], home, log }: NetworkOrder): ChildProcess {
  const output = openSync(log, 'a', 0o600);
  const child = spawn(program, args, {
    cwd: home,
    env: { HOME: home, PATH: '/usr/bin:/bin' },
    stdio: ['ignore', output, output],
  });
  closeSync(output);
  child.once('error', (error) => fail(error));
  child.once('exit', (code, signal) => appendFileSync(log, `${ENDED}${code ?? signal}\n`));
  return child;
}

async function stop(engine: ChildProcess | undefined, graceMs: number): Promise<void> {
  if (engine === undefined || engine.exitCode !== null || engine.signalCode !== null) return;
  const gone = once(engine.removeAllListeners('exit'), 'exit');
  engine.kill(graceMs === 0 ? 'SIGKILL' : 'SIGTERM');
  const late = setTimeout(() => engine.kill('SIGKILL'), graceMs);
  await gone;
  clearTimeout(late);
}

function fail(error: unknown): never {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exit(1);
}

const file = process.argv[2];
if (file) await main(file).catch(fail);
else fail(new Error('The sandbox is started by a drill: fence.mjs FILE'));
