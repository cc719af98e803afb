import { NON_VOTER_SLOTS, OUTSIDE } from '../schema/index.js';
import type { Engine } from './engine.js';
import type { Platform } from './placement.js';

/**
 * Non-voters at a secondary site, which replicate every write.
 *
 * @example
 * new HaCluster(stack, 'vault', { engine, platform, nodes: 3, followers: { zones: ['dc-2'], count: 3 } });
 */
export interface FollowersProps {
  /** Zones of the secondary site. The non-voters are spread over them in turn, and no voter is placed there. */
  readonly zones: readonly string[];
  /**
   * Number of non-voters: 1, 3, 5 or 7, and at most `nodes`. A failover makes them the voters, so a single one becomes
   * a cluster that tolerates no failure.
   * @default 1
   */
  readonly count?: number;
  /**
   * Whether the non-voters answer reads from their own copy, for clients that use their addresses. Reads lag behind the
   * leader, without a limit during a partition. A change restarts the non-voters.
   * @default false: `standbyReads` applies
   */
  readonly reads?: boolean;
}

/** What decides whether a cluster can have non-voters. */
interface Cluster {
  readonly followers?: FollowersProps;
  readonly engine: Engine;
  readonly platform: Platform;
  readonly nodes?: number;
  readonly standbyOf?: string;
}

const COUNTS = [1, 3, 5, 7];
const INSTEAD =
  "ship snapshots (Snapshots.every('5m').copyTo(…)), keep a second environment with standbyOf: 'ENV', and have it take " +
  'over with `quorate failover ENV --to ENV2`';

/**
 * The zone of each non-voter's slot; empty without non-voters.
 *
 * @throws Error when the engine or the platform cannot have non-voters, or on a wrong count or zone
 */
export function nonVoterZonesOf({
  followers,
  engine,
  platform,
  nodes = 3,
  standbyOf,
}: Cluster): Readonly<Record<string, string>> {
  if (followers === undefined) return {};
  if (engine.release.name !== 'openbao') {
    throw new Error(`Followers (non-voters) need OpenBao: Vault Community has no non-voters. With Vault, ${INSTEAD}`);
  }
  if (!platform.placesNonVoters) throw new Error(`This platform cannot place followers yet. Instead ${INSTEAD}`);
  if (standbyOf === OUTSIDE) {
    throw new Error(
      `Machines that wait for \`quorate adopt\` have no followers: add them after it, and remove standbyOf`,
    );
  }
  const { zones, count = 1 } = followers;
  if (!Array.isArray(zones) || zones.length === 0 || zones.some((zone) => typeof zone !== 'string' || zone === '')) {
    throw new Error(`followers.zones lists one or more zones, for example ['dc-2']; received ${JSON.stringify(zones)}`);
  }
  if (nodes > 0 && platform.zones.every((zone) => zones.includes(zone))) {
    throw new Error(`followers.zones has every zone of the platform (${zones.join(', ')}): leave one for the voters`);
  }
  if (!COUNTS.includes(count)) {
    throw new Error(`followers.count is 1, 3, 5 or 7, because a failover makes them the voters; received ${count}`);
  }
  if (nodes > 0 && count > nodes) {
    throw new Error(
      `followers.count is at most nodes (${nodes}), or the cluster could not fail back; received ${count}`,
    );
  }
  return Object.fromEntries(NON_VOTER_SLOTS.slice(0, count).map((slot, index) => [slot, zones[index % zones.length]]));
}
