import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect, createServer, isIP, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream';
import { text } from 'node:stream/consumers';
import { proxyFor, terminate, throughProxy, writePidFile } from '../../lib/index.js';
import {
  type Endpoint,
  type IsolationReport,
  isolationReport,
  type NetworkRequest,
  type NextProgram,
} from '../../protocol/sandbox/network.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import { sandboxRemedy } from './remedy.js';

/** A program in a network of its own, from which it can only reach its seal. */
export interface IsolatedNetwork {
  readonly proof: IsolationReport;
  /** Connects to the engine. No port of this host leads there, so other users cannot reach it. */
  dial(): Promise<Socket>;
  /** Stops the program that runs, and starts another one. */
  run(turn: NextProgram): Promise<IsolationReport>;
  /** Stops everything in the sandbox and waits for its end. */
  close(): Promise<void>;
}

/**
 * The seal of nspawn machines has an address in their network: inside the sandbox, loopback gets that address. A seal that
 * has a name is found by a file of its own instead of `/etc/hosts`.
 */
const LOOPBACK = `ip link set lo up || exit
for at in $SEAL; do case $at in 127.* | ::1) ;; *) ip address replace "$at" dev lo || exit ;; esac; done
[ -z "$HOSTS" ] || mount --bind "$HOSTS" /etc/hosts || exit
exec "$0" "$@"`;

/** An address that is reachable from inside. Connections go to `server`, or else to the same address outside. */
export interface Opening extends Endpoint {
  readonly server?: Server;
}

/** What to run in the sandbox. `sockets` is a directory with a short path, for the sockets and the order. */
export interface NetworkSpec extends Omit<NetworkRequest, 'seal' | 'engine'> {
  readonly program: string;
  readonly sockets: string;
  readonly seal: readonly Opening[];
  readonly engine: Endpoint;
}

/**
 * Starts a program in a network namespace that has only loopback. Root may create one, and other users may if the
 * kernel allows them user namespaces. The sandbox verifies from inside that there is no way out, then starts the program.
 *
 * @throws QuorateError `QRT-FENCE` when there can be no such network, or when it has a way out.
 */
export async function openNetwork(spec: NetworkSpec): Promise<IsolatedNetwork> {
  const { program, sockets, seal, engine } = spec;
  const engineSocket = join(sockets, 'engine');
  const file = join(sockets, 'order.json');
  const holes = seal.map((outside, index) => ({ outside, ...insideOf(outside, index, sockets) }));
  const hosts = await hostsFile(holes, sockets);
  const request: NetworkRequest = {
    command: spec.command,
    home: spec.home,
    log: spec.log,
    leftovers: spec.leftovers,
    forbidden: spec.forbidden,
    seal: holes.map(({ address, port, socket }) => ({ address, port, socket })),
    engine: { ...engine, socket: engineSocket },
  };
  await writeFile(file, JSON.stringify(request), { mode: 0o600 });
  const servers = await Promise.all(holes.map(({ socket, outside }) => relay(socket, outside)));
  const root = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user'];
  const mount = hosts ? ['--mount'] : [];
  const child = spawn(
    'unshare',
    [
      ...root,
      ...mount,
      '--net',
      '--pid',
      '--fork',
      '--kill-child',
      'sh',
      '-c',
      LOOPBACK,
      process.execPath,
      program,
      file,
    ],
    {
      // In a process group of its own, it outlives whatever ends this process, and cleans up after it.
      detached: true,
      stdio: ['pipe', 'pipe', 'pipe'],
      env: { PATH: process.env['PATH'], SEAL: holes.map(({ address }) => address).join(' '), HOSTS: hosts },
    },
  );
  const gone = once(child, 'close').catch(() => undefined);
  const close = async (): Promise<void> => {
    child.kill('SIGKILL');
    await gone;
    for (const server of servers) server.close();
  };
  const said = text(child.stderr);
  // Before anything is awaited: a reader that is created after the output has ended waits forever.
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  try {
    await once(child, 'spawn');
    // If it has ended by now, what it said tells why.
    if (child.pid !== undefined) await writePidFile(pidFileIn(sockets), child.pid).catch(() => undefined);
    const next = async (): Promise<IsolationReport> => {
      const line = await lines.next();
      if (line.done) throw new Error((await said).trim() || 'it exited without output');
      return isolationReport.parse(JSON.parse(line.value));
    };
    const run = (turn: NextProgram): Promise<IsolationReport> => {
      child.stdin.write(`${JSON.stringify(turn)}\n`);
      return next().catch((error: unknown) => Promise.reject(notIsolated(error)));
    };
    child.stdin.on('error', () => undefined);
    return { proof: await next(), dial: async () => connect({ path: engineSocket }), run, close };
  } catch (error) {
    await close();
    throw notIsolated(error);
  }
}

/** Where an address of the seal is inside the sandbox, and its socket. A name gets an address of the loopback network. */
function insideOf({ address, port }: Endpoint, index: number, sockets: string): Endpoint & { readonly socket: string } {
  return { address: isIP(address) ? address : `127.0.0.${index + 2}`, port, socket: join(sockets, `seal${index}`) };
}

/** Writes the file that gives the seal its names inside the sandbox. @returns its path; empty if there are no names */
async function hostsFile(holes: readonly (Endpoint & { readonly outside: Endpoint })[], sockets: string) {
  const named = holes.filter(({ address, outside }) => address !== outside.address);
  if (named.length === 0) return '';
  const lines = named.map(({ address, outside }) => `${address} ${outside.address}\n`);
  await writeFile(join(sockets, 'hosts'), `${lines.join('')}127.0.0.1 localhost\n`);
  return join(sockets, 'hosts');
}

/** Ends the sandbox that a killed run has left, if it is still cleaning up. @param sockets directory of its sockets */
export async function stopLeftoverNetwork(sockets: string): Promise<void> {
  await terminate(pidFileIn(sockets), { graceMs: 0 });
}

function pidFileIn(sockets: string): string {
  return join(sockets, 'fence.pid');
}

async function relay(path: string, { address, port, server: own }: Opening): Promise<Server> {
  // The key services of clouds may only be reachable through the operator's proxy.
  const proxy = port === 443 && !isIP(address) ? proxyFor(address) : undefined;
  const server =
    own ??
    createServer((client) => {
      client.on('error', () => undefined);
      (proxy ? throughProxy(proxy, address, port) : Promise.resolve(connect({ host: address, port }))).then(
        (upstream) => {
          pipeline(client, upstream, () => undefined);
          pipeline(upstream, client, () => undefined);
        },
        () => client.destroy(),
      );
    });
  await once(server.listen({ path }), 'listening');
  return server;
}

function notIsolated(cause: unknown): QuorateError {
  return new QuorateError(
    'QRT-FENCE',
    `the copy cannot get an isolated network: ${reasonOf(cause)}`,
    `A copy is never started without isolation, because it could revoke live credentials. ${sandboxRemedy()}`,
    { cause },
  );
}
