// The recovery record for the cluster's current keys, which the leader creates once for each of them (decision 085).
import * as z from 'zod';
import { Serializer } from '../../lib/serialize.js';
import { type RecoveryRecord, reasonOf } from '../../protocol/index.js';
import { createRecord } from '../../snapshots/recovery-record.js';
import { readArchive } from '../../snapshots/verify/archive.js';
import { digestOfKeys } from '../../snapshots/verify/sealed-keys.js';
import { ceremony } from '../commands/ceremony.js';
import type { Node } from '../node.js';
import { decryptWithSeal } from '../seal/decrypt.js';
import { withArchive } from './archive.js';
import { note } from './schedule.js';

const REKEY = { method: 'GET', path: 'sys/rekey-recovery-key/init' } as const;
const rekeyStatus = z.object({ started: z.boolean() });

const creating = new Serializer();
let current: { readonly sealedKeys: string; readonly record: RecoveryRecord } | undefined;

/**
 * Undefined if the stack wants none, or none can be created now; `status` then reports why. It never fails: a snapshot
 * without a record is better than none.
 *
 * @param sealedKeys the digest of a snapshot's sealed keys
 */
export function recordFor(node: Node, sealedKeys: string): Promise<RecoveryRecord | undefined> {
  const report = (reason?: string) => {
    if (reason !== undefined) node.log.warn({ reason }, 'the snapshot gets no recovery record');
    const record_failure = reason === undefined ? undefined : { at: new Date().toISOString(), reason };
    if (node.snapshots !== null) note(node, { record_failure });
    return undefined;
  };
  const find = async () => {
    if (!node.memory.get().configuration?.recovery_records) return report();
    const record = await currentRecord(node, sealedKeys);
    return report() ?? record;
  };
  return creating.run(find).catch((error: unknown) => report(reasonOf(error)));
}

/** The same for an operator's escrow snapshot, whatever the stack says. @throws Error with the reason */
export function recordForEscrow(node: Node, sealedKeys: string): Promise<RecoveryRecord> {
  return creating.run(() => currentRecord(node, sealedKeys));
}

async function currentRecord(node: Node, sealedKeys: string): Promise<RecoveryRecord> {
  if (current?.sealedKeys !== sealedKeys) current = await create(node);
  if (current.sealedKeys !== sealedKeys) throw new Error('the keys changed while it was taken');
  return current.record;
}

/** It reads the keys from the engine, so that no caller can have the root key encrypted with a key of their choice. */
async function create(node: Node) {
  await refuseDuringRekey(node);
  const { info, keys } = await withArchive(node, (archive) => readArchive(archive));
  const seal = node.memory.get().configuration?.seal;
  if (!seal || seal.type !== info.seal?.type || !keys.rootKey || !keys.recoveryKey)
    throw new Error('the seal is being migrated');
  const [rootKey, recoveryKey] = await decryptWithSeal(node, seal, [keys.rootKey, keys.recoveryKey]);
  if (!rootKey || !recoveryKey) throw new Error('expected two plaintexts');
  await refuseDuringRekey(node);
  return { sealedKeys: digestOfKeys(keys), record: createRecord(info, keys, { rootKey, recoveryKey }) };
}

/** A rekey that excludes holders replaces the root key first, and a record would give it to their shares (decision 075). */
async function refuseDuringRekey(node: Node): Promise<void> {
  const { text } = (await node.changes.run(() => ceremony(node, REKEY))) ?? (await node.engine.get().answer(REKEY));
  if (rekeyStatus.parse(JSON.parse(text)).started) throw new Error('a rekey of the recovery shares is not finished');
}
