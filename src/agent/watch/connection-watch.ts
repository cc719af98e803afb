import { setTimeout as delay } from 'node:timers/promises';
import { ResponsiveTime } from '../../engine/responsive-time.js';
import { listenerOf } from '../../protocol/index.js';
import { tailOf } from '../engine/log-file.js';
import { type Node, slownessAt } from '../node.js';
import { noteFault } from './faults.js';
import { type ProbeResult, probePort } from './probe-port.js';

/** A new connection is answered sooner, unless the engine is busy. */
const PROMPT_MS = 500;
const DEADLINE_MS = 4_000;
/** For this much of that time, the engine must have answered promptly on an open connection. */
const RESPONSIVE_MS = 2_500;
const NO_FILES = /too many open files/;

/**
 * Tries whether the engine accepts a new connection. One without file descriptors does not, while it keeps its Raft
 * connections, and answers its agent.
 */
export async function tryConnection(node: Node): Promise<void> {
  const { listener, admitted } = node.memory.get();
  if (!admitted || listener !== 'public' || node.supervisor.process !== 'running')
    return noteFault(node, 'connections', null);
  const slowness = slownessAt(node);
  const probed = connectToEngine(node, DEADLINE_MS * slowness);
  const time = new ResponsiveTime(node.engine.get());
  const { failure } = (await Promise.race([probed, delay(PROMPT_MS)])) ?? (await time.during(probed));
  if (failure === null || failure === 'refused') return noteFault(node, 'connections', null);
  if (time.ms < RESPONSIVE_MS * slowness || node.faults.has('disk')) return;
  const cause = NO_FILES.test(tailOf(node.home.engineLog)) ? ': it has too many open files' : '';
  noteFault(node, 'connections', `its engine accepts no new connection${cause}`);
}

/** Sends the node's engine a request that takes no lock, on a new connection. */
export function connectToEngine({ identity }: Node, deadlineMs: number): Promise<ProbeResult> {
  return probePort({ ...listenerOf(identity.address, 'api'), protocol: 'https', takesNoLock: true }, deadlineMs);
}
