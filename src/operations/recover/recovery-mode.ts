import {
  addressOf,
  type ClusterAccess,
  type JobContext,
  OpStateStore,
  type RecoveryRecord,
} from '../../cluster/index.js';
import type { EngineClient } from '../../engine/index.js';
import { QuorateError } from '../../schema/index.js';

/** The recovery that is in progress. @throws QuorateError `QRT-NO-RECOVERY` */
export async function recoveryUnderWay({ access, spec }: JobContext): Promise<RecoveryRecord> {
  const { recovery } = await new OpStateStore(access.store).read();
  if (recovery !== null && recovery.quorum === undefined) return recovery;
  throw new QuorateError(
    'QRT-NO-RECOVERY',
    `no node of ${spec.environment} is in recovery mode`,
    `Begin with: quorate recover start ${spec.environment} NODE.`,
  );
}

/** A client of the node in recovery mode, without a token. */
export async function recoveryEngine(context: JobContext, { node }: RecoveryRecord): Promise<EngineClient> {
  const address = await addressOf(context, node);
  return await context.access.logins.connect('operator', address);
}

/** Deletes the token of a recovery, and an unfinished attempt to make one. */
export async function forgetToken({ working }: ClusterAccess): Promise<void> {
  await working.delete(TOKEN);
  await working.delete(ATTEMPT);
}

/** Documents of the credential store. */
export const TOKEN = 'recovery/token';
export const ATTEMPT = 'recovery/attempt';
