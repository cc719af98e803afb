import { fill } from '../support/labs/fill.js';
import { Lab } from '../support/labs/lab.js';
import { LabAccess } from '../support/labs/lab-access.js';
import { whileWatchingMemory } from '../support/labs/memory.js';
import { expectNothingLost, rollOut } from '../support/labs/rollout.js';
import { type Figure, figuresOf } from './measure.js';
import { profiledDeploy, UPGRADE } from './phases.js';

/** The upgrade of a lab with 1 GB under five clients, as in `long/large/upgrade`. */
export async function benchGigabyte(runs: number, from: string, to: string): Promise<Figure[]> {
  const peaks: number[] = [];
  const figures = await figuresOf(runs, async () => {
    const variables = { QUORATE_LAB_SEAL: to.startsWith('vault') ? 'transit' : 'static', QUORATE_LAB_ENGINE: from };
    const lab = Lab.create({ label: 'bench', variables });
    const access = new LabAccess(lab);
    try {
      const first = await lab.deploy();
      await fill(lab, access, 16_384);
      const run = {};
      const upgrade = async () => {
        Object.assign(run, await profiledDeploy(lab, 'upgrade with 1 GB', UPGRADE, { QUORATE_LAB_ENGINE: to }));
        return first;
      };
      const [rollout, peakMb] = await whileWatchingMemory(lab, () => rollOut(lab, access, {}, upgrade));
      expectNothingLost(rollout);
      peaks.push(peakMb);
      return run;
    } finally {
      await access.close();
      await lab.remove();
    }
  });
  return [...figures, { name: 'largest process of Quorate', unit: 'MB', target: null, samples: peaks }];
}
