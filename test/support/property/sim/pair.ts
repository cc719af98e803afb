import type { Desired } from '../../../../src/cluster/model/index.js';
import type { EngineRelease } from '../../../../src/schema/index.js';
import type { World } from './world.js';

/** The present version and the desired one, or null if they are the same. */
export function pairOf(world: World, desired: Desired): [EngineRelease, EngineRelease] | null {
  const leader = world.raft?.leader ?? null;
  if (leader === null) return null;
  const from = world.node(leader).version;
  return from === desired.engine.version ? null : [{ name: world.engine, version: from }, desired.engine];
}
