import { isDeepStrictEqual } from 'node:util';
import { lackedBy, lostPlugins } from '../cluster/index.js';
import { type CataloguePlugin, PLUGIN_FIX, pluginLabel, QuorateError } from '../schema/index.js';
import { checkAll } from './framework/index.js';
import type { planMembership } from './membership-plan.js';
import { isKnownAs, isUnknown } from './protocol/index.js';

type Context = Parameters<typeof planMembership>[0];

/**
 * Refuses an engine or image that lacks plugins in use (the state lists them), before any machine is created.
 *
 * @param returns whether the deploy goes back to a snapshot, which has a catalog of its own
 */
export function refuseLackingPlugins(ctx: Context, returns: boolean): Promise<void> {
  return checkAll(returns ? [refuseEngine] : [refuseEngine, refuseImage], (check) => check(ctx));
}

function refuseEngine({ prior, config }: Context): void {
  const { engine } = config;
  if (prior === null || isUnknown(engine) || isUnknown(engine.name) || isUnknown(engine.version)) return;
  if (isDeepStrictEqual(engine, prior.engine)) return;
  const release = { name: engine.name, version: engine.version };
  const lacking = lackedBy(release, prior.plugins ?? []);
  if (lacking.length === 0) return;
  throw new QuorateError(
    'QRT-PLUGIN-MISSING',
    `${release.name} ${release.version} lacks plugins that mounts of this cluster use: ${lacking.join(', ')}`,
    PLUGIN_FIX,
  );
}

function refuseImage({ prior, config: { image_plugins: next } }: Context): void {
  if (prior === null || !isKnownAs<CataloguePlugin[] | null>(next)) return;
  const lost = lostPlugins(prior.image_plugins ?? [], next ?? [], prior.plugins ?? []);
  if (lost.length === 0) return;
  const commands = lost.map(
    ({ type, name, version }) => `\`vault plugin deregister ${version ? `-version=${version} ` : ''}${type} ${name}\``,
  );
  throw new QuorateError(
    'QRT-PLUGIN-MISSING',
    `the new image lacks plugins that are in the catalog of this cluster: ${lost.map(pluginLabel).join(', ')}`,
    `Keep them in \`image.plugins\` as they were, and add the new binary with its own version. When no mount or database connection uses them any more, run ${commands.join(' and ')}. Nothing was changed.`,
  );
}
