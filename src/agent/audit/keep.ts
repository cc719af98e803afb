import { join } from 'node:path';
import { AUDIT_DEVICE } from '../../engine/audit-device.js';
import { keepPolling, type Node } from '../node.js';
import { isClosed, rotateAudit } from './rotate.js';
import { restOf } from './target.js';

const POLL_MS = 5_000;

/** Rotates the audit log of this node's engine for as long as the agent runs. */
export function keepAuditBounded(node: Node): void {
  const { home, supervisor, log, audit, faults } = node;
  const path = join(home.root, AUDIT_DEVICE.file);
  const keeping = { reopen: () => supervisor.reload(), mayDelete: (old: string) => audit.mayDelete(old) };
  let closed = isClosed(path);
  keepPolling(node, POLL_MS, 'the audit log could not be rotated', async () => {
    if (faults.has('disk')) return;
    audit.measure();
    await rotateAudit(path, keeping);
    if (isClosed(path) === closed) return;
    closed = !closed;
    if (closed) log.error({}, 'the engine refuses requests: its audit log is full, and no line may be deleted');
    else log.info({}, 'the engine answers again: its audit log was shipped');
  });
}

/** Milliseconds between two polls while no destination is configured. */
const IDLE_MS = 1_000;
/** Milliseconds between attempts while shipping fails, so that a destination that is down is not flooded. */
const RETRY_MS = 5_000;

/** Keeps shipping the audit log off the node. It only reads the log files, so the engine never waits for it. */
export function keepShipping({ audit, memory }: Node): void {
  const poll = async (): Promise<void> => {
    await audit.ship();
    const shipping = memory.get().configuration?.audit;
    const rest = shipping ? restOf(shipping) : IDLE_MS;
    setTimeout(() => void poll(), shipping && audit.state?.failure ? RETRY_MS : rest).unref();
  };
  void poll();
}

/** Keeps archiving the audit log. It runs beside the shipping, so that neither waits for the other's destination. */
export function keepArchiving(node: Node): void {
  keepPolling(node, POLL_MS, 'the audit log could not be read', async () => {
    if (!node.faults.has('disk')) await node.audit.archiver.poll();
  });
}
