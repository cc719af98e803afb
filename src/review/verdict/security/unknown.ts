import type { Reviewed } from '../../changes/resource-change.js';
import type { Masker } from '../../mask/masker.js';
import { say } from '../../mask/safe-text.js';
import { locationOf } from '../../semantic/network/locations.js';
import { rulesOfResource } from '../../semantic/network/rules-of.js';
import { field, isRecord, isUnset } from '../../value/json.js';
import { leavesOf } from '../../value/leaves.js';
import { UNKNOWN } from '../../value/show.js';
import { unknownSafetyNets } from '../destruction/safety-nets.js';
import type { Draft } from '../draft.js';
import { valuesAt, weaknessesOf } from './settings.js';
import type { Surroundings } from './surroundings.js';

/** Attributes of firewall rules that hold address ranges. Unknown IDs of other groups open nothing to strangers. */
const RANGES = /cidr|source_(?:ranges|ips|address)|src_ip_ranges|ip_range|remote_ip_prefix|(?:start|end)_ip/;
const OUTGOING = /^(?:egress|outbound)/;
/** Resources whose address or range cannot be the whole internet. */
const OWN_ADDRESSES = /(?:^|\.)[a-z]+_\w*(?:vpc|subnet|subnetwork|network|eip|address|ip|instance|gateway|server)\./;

/** Findings for firewall rules, security settings and safety nets whose configured value is known only after apply. */
export function unknownFindings(items: readonly Reviewed[], around: Surroundings, masker: Masker): Draft[] {
  return items.flatMap((item): Draft[] => {
    const { raw, after, change } = item;
    if (raw.mode === 'data' || !isRecord(after)) return [];
    // On creation the cloud fills in much. What was known before an update is unknown only by the configuration.
    const isWritten = (name: string) =>
      (change.kind === 'update' && field(raw.change.before, name) !== undefined) ||
      around.isWritten(raw, name) === true;
    const names = [...inFirewall(item, around), ...inSettings(item), ...unknownSafetyNets(item)].filter(isWritten);
    if (names.length === 0) return [];
    const what = masker.list(new Set(names));
    return [
      {
        code: 'QRV-VALUE-UNKNOWN',
        address: change.address,
        title: say`cannot tell whether it is safe: ${what} is known only after apply`,
        fix: say`Check where the value comes from, or apply that first and plan again.`,
      },
    ];
  });
}

function inFirewall({ raw, after }: Reviewed, around: Surroundings): string[] {
  const location = locationOf(raw.type);
  if (location === undefined) return [];
  const rules = location.lists ? [] : rulesOfResource(raw.type, after);
  if (location.direction === 'egress' || (rules.length > 0 && rules.every(({ direction }) => direction === 'egress')))
    return [];
  return [...leavesOf(after)].flatMap(([path, values]) => {
    const [name = ''] = path.split('.');
    if (!values.includes(UNKNOWN) || OUTGOING.test(name)) return [];
    if (location.lists?.includes(path)) return [name];
    const isRange = location.ranges ? `${location.ranges.join('.')}.`.startsWith(`${path}.`) : RANGES.test(path);
    const sources = isRange ? around.referred(raw, name) : [];
    return isRange && !(sources.length > 0 && sources.every((source) => OWN_ADDRESSES.test(source))) ? [name] : [];
  });
}

/** Switches, and settings that had a value. Other unknown texts are mostly IDs of new objects. */
function inSettings({ raw, after }: Reviewed): string[] {
  const locations = weaknessesOf(raw.type).flatMap((weakness) => weakness.locations);
  return locations.flatMap(([, path, isWeak]) => {
    if (!valuesAt(after, path).includes(UNKNOWN) || isWeak(UNKNOWN, after)) return [];
    const had = valuesAt(raw.change.before, path).some((value) => !isUnset(value));
    return had || [true, false, 'public-read'].some((value) => isWeak(value, after)) ? path.slice(0, 1) : [];
  });
}
