import { converge } from '../../cluster/index.js';
import type { JobStep } from './job.js';

/** The last step of commands that leave one node with the cluster's data: the others join as in any deploy. */
export const joinRemaining: JobStep = {
  step: { type: 'let-others-join' },
  reason: 'they join empty, catch up, are verified, and get their votes and their traffic',
  run: async (ctx) => void (await converge(ctx)),
};
