// A thread of the leader's agent, because the agent itself may hang in a file call when the disk does.
import { createConnection, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import { isAlive, type ProcessIdentity } from '../../lib/process-identity.js';
import { DiskProbe } from '../disk/probe.js';
import { askMachine } from '../engine/root-command.js';
import { LeaderGuard } from './guard.js';
import type { GuardedNode, GuardOptions, Sickness } from './guarded-node.js';
import { MemberAgents } from './members.js';

const POLL_MS = 500;
const ANSWER_MS = 1_500;
/** An engine needs half a second to transfer leadership. The root command `give-way` waits as long. */
const TRANSFER_MS = 2_000;

const { file, commandSocket } = workerData as GuardOptions;
const guard = new LeaderGuard(new DiskProbe(file), { ask, end });
let guarded: GuardedNode | undefined;
let members: MemberAgents | undefined;
/** systemd starts a shell for each connection. This one is started while the server can still start processes. */
let root: Socket | undefined;

parentPort?.on('message', (next: GuardedNode) => {
  guarded = next;
  if (members?.ca !== next.ca) members = new MemberAgents(next.ca);
});
void keepGuarding();

async function keepGuarding(): Promise<void> {
  for (;;) {
    if (commandSocket !== null && (root?.destroyed ?? true))
      root = createConnection(commandSocket).on('error', () => undefined);
    if (guarded) await guard.poll(guarded, performance.now());
    await delay(POLL_MS);
  }
}

async function ask(addresses: readonly string[]) {
  return (await members?.ask(addresses, ANSWER_MS, 'connection')) ?? [];
}

async function end(cause: Sickness, atOnce: boolean): Promise<void> {
  parentPort?.postMessage(cause);
  if (root) await askMachine(root, atOnce ? 'give-way-at-once' : 'give-way');
  else if (guarded?.engine) await endChild(guarded.engine, atOnce);
}

async function endChild(engine: ProcessIdentity, atOnce: boolean): Promise<void> {
  if (!atOnce && (await isAlive(engine))) {
    process.kill(engine.pid, 'SIGTERM');
    await delay(TRANSFER_MS);
  }
  if (await isAlive(engine)) process.kill(engine.pid, 'SIGKILL');
}
