import { type SnapshotManifest, writtenByNewer } from '../protocol/index.js';

/**
 * Refuses a request that means a snapshot of a newer format. Any node can forge such a manifest, so it never stands in the
 * way of a readable snapshot that is asked for by its id.
 *
 * @param wanted an id, `KIND/ID` or `latest`
 * @param found the readable snapshot that the request would get
 * @param newer ids of the snapshots of a newer format
 * @throws QuorateError `QRT-OLDER-QUORATE`
 */
export function refuseNewer(wanted: string, found: SnapshotManifest | null | undefined, newer: readonly string[]) {
  // Ids begin with the time.
  const isMeant = (id: string) => (wanted === 'latest' ? id > (found?.id ?? '') : !found && wanted.endsWith(id));
  const meant = newer.find(isMeant);
  if (meant === undefined) return;
  const newest = found ? ` The newest readable one is ${found.id}.` : '';
  throw writtenByNewer(`snapshot ${meant}`, undefined, `Or specify another snapshot by its id.${newest}`);
}
