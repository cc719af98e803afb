import { parentPort, workerData } from 'node:worker_threads';
import { httpText } from '../../lib/http.js';
import { isAlive } from '../../lib/process-identity.js';
import { listenerOf, type PortName } from '../../protocol/index.js';
import { askMachine } from '../engine/root-command.js';
import { areQuorum, isAbleToLead } from '../watch/succession.js';
import { DiskGuard } from './guard.js';
import type { GuardedNode, GuardOptions } from './guarded-node.js';
import { DiskProbe } from './probe.js';

// A thread of the agent, because the agent itself may hang in a file call when the disk does. It makes none.

const POLL_MS = 1_000;
const ANSWER_MS = 1_000;

let guarded: GuardedNode | undefined;
parentPort?.on('message', (next: GuardedNode) => {
  guarded = next;
});

const { file, commandSocket } = workerData as GuardOptions;
const guard = new DiskGuard(new DiskProbe(file), { isReady, end });
const poll = (): void => void guard.poll(performance.now()).finally(() => setTimeout(poll, POLL_MS));
poll();

/** Whether the other voters are a quorum without this node, serve, and have its log. */
async function isReady(): Promise<boolean> {
  if (guarded === undefined) return false;
  const { voters, address } = guarded;
  const able = await Promise.all(voters.filter((voter) => voter !== address).map(isAble));
  return areQuorum(able.filter(Boolean).length, voters.length);
}

async function isAble(voter: string): Promise<boolean> {
  if (guarded === undefined) return false;
  const { index, address, ca } = guarded;
  try {
    const [health, leader] = await Promise.all([
      ask(voter, 'api', '/v1/sys/health', ca),
      ask(voter, 'api', '/v1/sys/leader', ca),
    ]);
    const { raft_applied_index: applied } = JSON.parse(leader.text) as { readonly raft_applied_index?: unknown };
    if (!isAbleToLead(health.status, applied, index)) return false;
    // Machines that are processes of one computer share its disk: another leader would not help.
    return !address.startsWith('127.') || (await isWell(voter, ca));
  } catch {
    return false;
  }
}

/** Its own agent knows whether its disk answers. */
async function isWell(voter: string, ca: string): Promise<boolean> {
  return (await ask(voter, 'probe', '/ready', ca)).status === 200;
}

function ask(address: string, port: PortName, path: string, ca: string) {
  return httpText({
    protocol: 'https:',
    ...listenerOf(address, port),
    path,
    ca,
    agent: false,
    signal: AbortSignal.timeout(ANSWER_MS),
  });
}

async function end(): Promise<void> {
  const engine = guarded?.engine;
  if (engine === undefined) return;
  if (engine === null) await askMachine(commandSocket, 'restart-at-once');
  else if (await isAlive(engine)) process.kill(engine.pid, 'SIGKILL');
}
