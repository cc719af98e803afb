import { knownReleaseData } from '../../../engine/index.js';
import { commandForGap, supportGap } from '../../../schema/index.js';
import type { Check } from '../check.js';
import { CLUSTER } from '../finding.js';

/** Whether the release that runs has known vulnerabilities, or gets no more fixes. */
export const engineRelease: Check<'details'> = {
  name: 'engine release',
  observes: 'details',
  async run({ spec, report, now }) {
    const engine = report.engine ?? spec.engine;
    const gap = supportGap(engine, await knownReleaseData(process.env, now));
    if (gap === null) return [];
    const fix = `Run \`${commandForGap(spec.environment, engine, gap)}\`.`;
    return [{ code: 'QRT-ENGINE-UNSAFE', severity: 'warning', subject: CLUSTER, message: gap.reason, fix }];
  },
};

export const CHECKS = [engineRelease];
