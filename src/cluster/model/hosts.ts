import { quorumOf, toleranceOf } from './desired.js';

/**
 * How many losses a cluster can bear, where one loss is a host with all of its voters.
 *
 * @param hosts the host of each live voter; undefined for one that shares its host with no other
 * @returns negative when the cluster cannot commit
 */
export function toleranceInHosts(voters: number, hosts: readonly (string | undefined)[]): number {
  if (hosts.length < quorumOf(voters)) return toleranceOf(voters, hosts.length);
  const counts = new Map<string | number, number>();
  for (const [index, host] of hosts.entries()) counts.set(host ?? index, (counts.get(host ?? index) ?? 0) + 1);
  let [left, losses] = [hosts.length, 0];
  for (const count of [...counts.values()].sort((one, other) => other - one)) {
    left -= count;
    if (left < quorumOf(voters)) break;
    losses += 1;
  }
  return losses;
}
