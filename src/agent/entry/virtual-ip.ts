import { writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { waitUntil } from '../../lib/wait-until.js';
import { asideFile, type IdentityDocument } from '../../protocol/index.js';
import { askMachine } from '../engine/root-command.js';
import { layoutOf } from '../home.js';
import type { Node } from '../node.js';
import { ANNOUNCEMENT_MS } from './keepalived.js';

/** keepalived needs milliseconds. One that hangs must not keep a node from leaving. */
const RELEASE_MS = 5_000;

type Holder = Pick<Node, 'identity' | 'memory' | 'log' | 'isSuspended'>;

/** What keepalived and the packet filter read. Only the packet filter can make clients wait for a node. */
const ASIDE = { no: '0', yes: '1', briefly: '2' };

/** Whether the cluster's virtual IP address is on this machine now; undefined where there is none. */
export function holdsVirtualIp({ virtual_ip: virtualIp }: IdentityDocument): boolean | undefined {
  if (!virtualIp) return undefined;
  return Object.values(networkInterfaces()).some((card) =>
    card?.some(({ cidr }) => cidr === `${virtualIp.address}/32`),
  );
}

/**
 * Tells keepalived, or the packet filter of a shared server, whether the node takes traffic. If it does not, returns when
 * new clients go elsewhere. `/ready` says the same, but seconds later: too late for an engine that is about to stop.
 */
export async function followAdmission(node: Holder): Promise<void> {
  const { admitted, follows } = node.memory.get();
  await setAside(node, !admitted || follows ? 'yes' : node.isSuspended ? 'briefly' : 'no');
}

/** Does work that interrupts the engine, after clients have moved to another node. */
export async function whileAside<T>(node: Holder, work: () => Promise<T>): Promise<T> {
  if (!node.isSuspended) await setAside(node, 'yes');
  try {
    return await work();
  } finally {
    await followAdmission(node);
  }
}

async function setAside({ identity, log }: Holder, aside: keyof typeof ASIDE): Promise<void> {
  if (!identity.virtual_ip && !identity.services) return;
  const [held, layout] = [holdsVirtualIp(identity), layoutOf(identity)];
  writeFileSync(asideFile(layout), `${ASIDE[identity.virtual_ip && aside === 'briefly' ? 'yes' : aside]}\n`);
  if (!identity.virtual_ip) return await askMachine(layout.verbs, 'filter');
  if (aside === 'no' || !held) return;
  const isGone = async () => (holdsVirtualIp(identity) ? undefined : true);
  if (!(await waitUntil(isGone, { deadlineMs: RELEASE_MS, intervalMs: 20 }))) {
    log.warn({ address: identity.virtual_ip.address }, 'keepalived did not give the virtual IP address up');
  }
  // The next node takes it within one announcement. Until then clients still come here, and are served.
  await delay(2 * ANNOUNCEMENT_MS);
}
