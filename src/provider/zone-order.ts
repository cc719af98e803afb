// Slots get zones and subnets by their position in a list. A zone is plain text in the arguments of a server, so it
// cannot follow the state as a host does: another order is refused instead.
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { isSecondary, QuorateError } from '../schema/index.js';
import { isUnknown } from './protocol/index.js';

const zoned = z.record(z.string(), z.object({ zone: z.string(), machine_id: z.unknown() }));
type Zoned = z.infer<typeof zoned>;

/** @throws QuorateError `QRT-ZONE-ORDER` when the lists have the same entries in another order */
export function assertSameOrder(what: string, before: readonly string[], after: readonly string[]): void {
  const [was, is] = [[...new Set(before)], [...new Set(after)]];
  if (isDeepStrictEqual(was, is) || !isDeepStrictEqual(was.toSorted(), is.toSorted())) return;
  throw new QuorateError(
    'QRT-ZONE-ORDER',
    `the stack lists the same ${what} in another order (${is.join(', ')}), which would replace healthy nodes`,
    `Restore the deployed order: ${was.join(', ')}. To move nodes out of a zone, remove it from the list or put another one in its place.`,
  );
}

/**
 * Checks the planned `members` of a cluster. Once the new machines exist it is too late to refuse, and nothing is checked.
 *
 * @throws QuorateError `QRT-ZONE-ORDER` when the members of a site would only exchange their zones
 */
export function assertSameZoneOrder(before: Zoned, planned: unknown): void {
  const after = zoned.safeParse(planned).data;
  if (!after || !Object.values(after).some(({ machine_id }) => isUnknown(machine_id))) return;
  for (const isSecond of [false, true]) {
    const zonesOf = (members: Zoned) =>
      Object.entries(members)
        .filter(([slot]) => isSecondary(slot) === isSecond)
        .toSorted(([one], [other]) => one.localeCompare(other))
        .map(([, { zone }]) => zone);
    assertSameOrder(isSecond ? 'followers.zones' : 'zones', zonesOf(before), zonesOf(after));
  }
}
