import { activeEngine, assertLed, contextOnceLed } from '../../cluster/index.js';
import { engineCapabilities } from '../../engine/index.js';
import { type Job, jobEndingWith, type Preparation } from '../job/job.js';

/** Number of the encryption key in use, before and after the rotation; the cluster's first key is number 1. */
export interface RotatedKey {
  readonly term_before: number;
  readonly term: number;
}

/** Has the engine encrypt new writes with a new key; older data stays readable. */
export const rotateKeyJob: Preparation<RotatedKey> = async (context): Promise<Job<RotatedKey>> => {
  const leader = assertLed(await contextOnceLed(context));
  const { engine, standby_reads } = context.spec;
  const isReadByStandbys = standby_reads === true && engineCapabilities(engine).standbysAnswerThemselves;
  const gap = isReadByStandbys ? '; standbys cannot read new writes for up to 10 s' : '';
  return jobEndingWith({
    step: { type: 'rotate-encryption-key' },
    reason: `${leader} encrypts with a new key from now on; older keys still decrypt${gap}`,
    run: async (ctx) => {
      const { encryptionKey } = await activeEngine(ctx);
      const { term: before } = await encryptionKey.status();
      await ctx.lock.assertHeld();
      await encryptionKey.rotate();
      return { term_before: before, term: (await encryptionKey.status()).term };
    },
  });
};
