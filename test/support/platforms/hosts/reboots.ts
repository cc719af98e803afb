import { nodeOn } from './jump-host.js';
import type { Team } from './team.js';

/** The boot ID of each server. @throws while one is off */
export function bootsOf(team: Team): Promise<string[]> {
  return team.onAll('cat /proc/sys/kernel/random/boot_id');
}

/** The sorted addresses of the servers that have another boot now. */
export async function rebootedSince(team: Team, before: readonly string[]): Promise<string[]> {
  const now = await bootsOf(team);
  return team.servers.flatMap(({ address }, at) => (now[at] === before[at] ? [] : address)).sort();
}

/** The servers in the order in which they are rebooted. */
export async function leaderLast(team: Team): Promise<Team['servers']> {
  const status = await team.lab.status();
  const leads = (server: Team['servers'][number]) => Number(nodeOn(status, server).id === status.leader);
  return team.servers.toSorted((a, b) => leads(a) - leads(b)) as Team['servers'];
}
