import * as z from 'zod';
import { knownReleaseData, refreshReleaseData } from '../../engine/index.js';
import { ageInDays, type EngineRelease, engineRelease, safetyOf, supportGap } from '../../schema/index.js';
import { type Finding, ok, type Surroundings, warn } from './finding.js';

const CHECK = 'engine support';
/** How long the vendor may take. After that the data available counts. */
const PATIENCE_MS = 10_000;

const synthesised = z.looseObject({
  resource: z.looseObject({
    quorate_cluster: z.record(z.string(), z.looseObject({ engine: engineRelease })).optional(),
  }),
});

/** Whether the engine of a synthesized stack is safe to run. It never fails: a missing network stops no deploy. */
export async function checkSupport(
  { environment, configuration, env }: Surroundings,
  now: number = Date.now(),
): Promise<Finding> {
  if (environment === null) return ok(CHECK, 'specify an environment to check its engine');
  if (configuration === undefined) return ok(CHECK, `there is no stack ${environment} to check`);
  const { quorate_cluster: clusters = {} } = synthesised.parse(configuration).resource;
  const findings: Finding[] = [];
  for (const { engine } of Object.values(clusters)) findings.push(await checkRelease(engine, env, now));
  return findings.find(({ result }) => result !== 'ok') ?? ok(CHECK, findings.map(({ message }) => message).join(', '));
}

async function checkRelease(release: EngineRelease, env: Surroundings['env'], now: number): Promise<Finding> {
  const { name } = release;
  const known = await knownReleaseData(env, now);
  const refreshed =
    env['QUORATE_ENGINE_NEWS'] === 'off' || ageInDays(known[name], now) < 1
      ? null
      : await refreshReleaseData([name], now, { env, signal: AbortSignal.timeout(PATIENCE_MS) });
  const data = refreshed?.data ?? known;
  const { state, reason, as_of } = safetyOf(release, data, now);
  const message = `${reason} (as of ${as_of}${refreshed?.failures.has(name) ? '; refreshing failed' : ''})`;
  if (state === 'safe') return ok(CHECK, message);
  const gap = supportGap(release, data);
  return warn(CHECK, message, gap ? `Plan the upgrade to ${gap.take}.` : `Run \`quorate engine news ${name}\`.`);
}
