import * as z from 'zod';
import { knownReleaseData, refreshReleaseData } from '../../../../engine/index.js';
import { ageInDays, type EngineRelease, engineRelease, safetyOf, supportGap } from '../../../../schema/index.js';
import type { Check } from '../../check.js';
import { type Finding, ok } from '../../finding.js';
import type { ProjectObservation } from '../../project.js';
import { warning } from './problems.js';

/** How long the vendor may take. After that the data available counts. */
const PATIENCE_MS = 10_000;

const synthesized = z.looseObject({
  resource: z.looseObject({
    quorate_cluster: z.record(z.string(), z.looseObject({ engine: engineRelease })).default({}),
  }),
});

/** Refreshes the release data, and judges the stack's engine. */
export const engineSupport: Check<'project'> = {
  name: 'engine support',
  observes: 'project',
  async run({ environment, configuration, env }) {
    if (environment === null) return [ok('specify an environment to check its engine')];
    if (configuration === undefined) return [ok(`there is no stack ${environment} to check`)];
    const [cluster] = Object.values(synthesized.parse(configuration).resource.quorate_cluster);
    return cluster === undefined ? [] : [await judgeRelease(cluster.engine, env, Date.now())];
  },
};

/** It never fails: a missing network stops no deploy. */
export async function judgeRelease(
  release: EngineRelease,
  env: ProjectObservation['env'],
  now: number,
): Promise<Finding> {
  const { name } = release;
  const known = await knownReleaseData(env, now);
  const refreshed =
    env['QUORATE_ENGINE_NEWS'] === 'off' || ageInDays(known[name], now) < 1
      ? null
      : await refreshReleaseData([name], now, { env, signal: AbortSignal.timeout(PATIENCE_MS) });
  const data = refreshed?.data ?? known;
  const { state, reason, as_of } = safetyOf(release, data, now);
  const message = `${reason} (as of ${as_of}${refreshed?.failures.has(name) ? '; refreshing failed' : ''})`;
  if (state === 'safe') return ok(message);
  const gap = supportGap(release, data);
  if (gap === null) return warning(message, `Run \`quorate engine news ${name}\`.`);
  return { ...warning(message, `Plan the upgrade to ${gap.take}.`), code: 'QRT-ENGINE-UNSAFE' };
}

export const CHECKS = [engineSupport];
