// What a deploy does for a stack with `AwsState` before Terraform can plan it (decision 089).
import * as z from 'zod';
import { interruptible, wrap } from '../../lib/index.js';
import {
  describeBucket,
  hasStoreInStateBucket,
  lostBucket,
  type StackInBucket,
} from '../../operations/deploy/state-bucket.js';
import { followState, hasLocalStore } from '../../operations/store/follow-state.js';
import { readStack } from '../../operations/store/stack.js';
import { stateBuckets } from '../../platforms/index.js';
import { QuorateError } from '../../schema/index.js';
import { configurationStackIn } from '../../terraform/configuration-stacks.js';
import type { SynthesisedStack } from '../../terraform/synthesis.js';
import { ask } from '../confirm.js';
import { stackInBucket } from '../state-bucket.js';
import { canAsk } from './request.js';
import type { LockedRequest } from './runner.js';

const withCluster = z.object({ resource: z.object({ quorate_cluster: z.looseObject({}) }) });

/**
 * Creates the bucket and moves the store there, after the operator has confirmed that. Later deploys make no call for it.
 *
 * @throws QuorateError `QRT-AWS`, `QRT-CONFIRM`, `QRT-STORE-MISSING`, and those of a move
 */
export async function provideStateBucket(request: LockedRequest, synthesized: SynthesisedStack): Promise<void> {
  const { io, options } = request;
  const stack = stackInBucket(io.cwd, synthesized);
  if (stack === undefined || configurationStackIn(synthesized)) return;
  const hasStore = withCluster.safeParse(readStack(synthesized).configuration).success;
  if (!hasStoreInStateBucket(stack) || options.run?.restoring !== undefined) await prepare(request, stack, hasStore);
  if (!hasStore) return;
  const isNew = await interruptible((signal) => followState({ ...stack, signal, progress: io.note }));
  if (isNew) io.note(`The store of ${stack.name} is in ${stack.declared.bucket} now. Commit cdktf.json.`);
}

async function prepare(request: LockedRequest, stack: StackInBucket, hasStore: boolean): Promise<void> {
  const { io, options } = request;
  const { projectDir, name, declared } = stack;
  const { examineStateBucket, convergeStateBucket } = await stateBuckets();
  const condition = await examineStateBucket(declared);
  // A restore has made its own search for the old cluster.
  const lost = condition === 'missing' && options.run?.restoring === undefined && lostBucket(stack);
  if (lost) throw lost;
  const moves = hasStore && (await hasLocalStore(projectDir, name));
  const changes = [
    ...(condition === 'missing' ? [`creates ${describeBucket(declared)}`] : []),
    ...(condition === 'unversioned' ? [`replaces the settings of ${describeBucket(declared)}`] : []),
    ...(moves ? [`moves the store in .quorate/${name} to ${declared.bucket}, and its secrets to Secrets Manager`] : []),
  ];
  if (changes.length === 0) return;
  const lines = [`\nBefore Terraform can plan ${request.stack}, this deploy`, ...changes.map((one) => `  ${one}`)];
  io.note(wrap(lines.join('\n'), io.columns));
  await confirmBucket(request);
  if (condition !== 'versioned') await convergeStateBucket(declared);
  // Otherwise the move would take this deploy's lock along.
  if (moves) await request.releaseLock();
}

/** An approved review does not cover it: no plan has this bucket. */
async function confirmBucket(request: LockedRequest): Promise<void> {
  if (request.options.autoApprove) return;
  if (!canAsk(request)) {
    throw new QuorateError(
      'QRT-CONFIRM',
      "the state's bucket has to be confirmed, and there is no terminal to ask on",
      'Nothing was changed. Deploy once on a terminal, or with --auto-approve.',
    );
  }
  if ((await ask('\nContinue? The review follows. Only "yes" is accepted: ')) === 'yes') return;
  throw new QuorateError('QRT-CONFIRM', "the state's bucket was not confirmed", 'Nothing was changed.');
}
