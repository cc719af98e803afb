import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import type { Leader } from '../../engine/client/leader.js';
import { isBindable } from '../../lib/bindable.js';
import { listenerOf } from '../../protocol/index.js';
import { restart } from '../commands/lifecycle.js';
import type { Node } from '../node.js';
import { noteFault } from './faults.js';

const LISTENS = '0A';
/** Every address, in IPv4 and in IPv6, whose sockets take IPv4 as well. */
const EVERY_ADDRESS = ['0'.repeat(8), '0'.repeat(32)];

/** An engine opens its cluster port when it is unsealed: only one that is missing at two polls is missing. */
const CLOSED_POLLS = 2;
/** If a restart did not help, the next one will hardly do so at once. */
const RESTART_MS = 60_000;

/**
 * Watches the port on which the log arrives. An engine that finds it taken when it starts continues without it, forever:
 * a standby gets no log, and a leader takes nothing that others hand on to it.
 */
export class PortWatch {
  #closedPolls = 0;
  #restartedAt = Number.NEGATIVE_INFINITY;
  /** The engine process whose port was looked at, and whether it led then. */
  #checked = '';

  constructor(private readonly node: Node) {}

  forget(): void {
    this.#closedPolls = 0;
    noteFault(this.node, 'port', null);
    noteFault(this.node, 'port-taken', null);
  }

  /** @param own what this node's engine says. @param now milliseconds since the epoch */
  async poll(own: Leader, now: number): Promise<void> {
    const { host, port } = listenerOf(this.node.identity.address, 'cluster');
    const isClosed = await isBindable(host, [port]);
    this.#closedPolls = isClosed ? this.#closedPolls + 1 : 0;
    // When the other program has just left, the node must not count as healthy until the second check.
    const isMissing = this.#closedPolls >= (this.node.faults.has('port-taken') ? 1 : CLOSED_POLLS);
    const closed = `its engine does not listen on ${host}:${port}, which was in use when it started`;
    noteFault(this.node, 'port', isMissing ? closed : null);
    const isTaken = !isClosed && this.#isTaken(own);
    noteFault(this.node, 'port-taken', isTaken ? `another program listens on ${host}:${port}` : null);
    // A leader gives way instead, if others can lead.
    if (isMissing && !own.is_self) await this.#restart(now);
  }

  /** Whose port it is is looked up in a list of all connections: only when something has changed or is wrong. */
  #isTaken(own: Leader): boolean {
    const { supervisor, faults, identity } = this.node;
    const checked = `${supervisor.pid} ${own.is_self}`;
    const isSuspect = checked !== this.#checked || faults.has('port-taken') || faults.has('log');
    this.#checked = checked;
    const { host, port } = listenerOf(identity.address, 'cluster');
    return isSuspect && isHeldByOther(host, port, supervisor.pid ?? 0);
  }

  /** Has the engine open its port, which it does only when it starts. */
  async #restart(now: number): Promise<void> {
    if (now - this.#restartedAt < RESTART_MS) return;
    this.#restartedAt = now;
    this.node.log.warn({}, 'the engine is started again: it has no cluster port');
    await this.node.changes.run(() => restart(this.node));
  }
}

/**
 * Whether a program other than this process listens on a port of this machine. False where that cannot be seen: where
 * systemd runs the engine, it runs as another user.
 */
export function isHeldByOther(address: string, port: number, pid: number): boolean {
  try {
    const sockets = ['tcp', 'tcp6'].flatMap((table) => listening(tableOf(table), address, port));
    const own = readdirSync(`/proc/${pid}/fd`).map((name) => linkOf(`/proc/${pid}/fd/${name}`));
    return sockets.length > 0 && !sockets.some((inode) => own.includes(`socket:[${inode}]`));
  } catch {
    return false;
  }
}

/** The kernel's table of sockets; empty without IPv6. */
function tableOf(name: string): string {
  const path = `/proc/net/${name}`;
  return existsSync(path) ? readFileSync(path, 'utf8') : '';
}

/** Inodes of the sockets that listen there, from one of the kernel's tables. */
export function listening(table: string, address: string, port: number): readonly string[] {
  const bytes = address.split('.').map((part) => Number(part).toString(16).padStart(2, '0'));
  const hosts = [bytes.toReversed().join('').toUpperCase(), ...EVERY_ADDRESS];
  const wanted = hosts.map((host) => `${host}:${port.toString(16).toUpperCase().padStart(4, '0')}`);
  return table.split('\n').flatMap((line) => {
    const [, local = '', , state, , , , , , inode = ''] = line.trim().split(/\s+/);
    return state === LISTENS && wanted.includes(local) ? [inode] : [];
  });
}

/** A file may be closed between listing and reading. */
function linkOf(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return '';
  }
}
