import type { FleetCluster } from '../fleet/index.js';
import type { Masker } from '../mask/masker.js';
import { joined, listed, type SafeText, say } from '../mask/safe-text.js';
import { field, isRecord, listField } from '../value/json.js';
import { markOf } from '../value/marks.js';
import { UNKNOWN } from '../value/show.js';

const MOST_NAMES = 7;

/** The main settings of a cluster that the plan creates, as lines in the stack's terms. */
export function describeNewCluster({ values, raw }: FleetCluster, masker: Masker): SafeText[] {
  const shown = (value: unknown) =>
    typeof value === 'string' || typeof value === 'number' ? masker.value(value) : masker.text(UNKNOWN);
  const at = (...path: string[]) => path.reduce(field, values);
  const isSet = (name: string) => Boolean(at(name)) || markOf(raw.change.after_unknown, name) === true;
  const keys = (name: string) => {
    const value = at(name);
    return isRecord(value) ? Object.keys(value) : [];
  };
  const list = (label: SafeText, items: readonly unknown[]) =>
    items.length === 0 ? [] : [say`${label}: ${listed(items.map(shown), MOST_NAMES)}`];

  const holders = at('custody', 'type') === 'lab' ? say`kept in the store` : say`encrypted to their holders`;
  const every = at('snapshots', 'every');
  const interval = typeof every === 'number' ? intervalOf(every) : shown(every);
  const place = at('snapshots', 'storage', 'sftp') ? say`another server` : say`object storage`;
  const copies = at('snapshots', 'storage') === null ? say`on the nodes only` : say`copied to ${place}`;
  const safeguards = [
    isSet('snapshots') ? say`snapshots every ${interval}, ${copies}` : say`no scheduled snapshots`,
    at('deletion_protection') === false ? say`no deletion protection` : say`deletion protection`,
    ...(isSet('audit') ? [say`audit log shipped`] : []),
  ];
  return [
    ...list(say`standby of`, isSet('standby_of') ? [at('standby_of')] : []),
    ...list(
      say`servers`,
      keys('hosts').map((slot) => at('hosts', slot, 'address')),
    ),
    ...list(say`names`, listField(values, 'names')),
    say`seal: ${shown(at('seal', 'type'))}; key shares: ${shown(at('custody', 'threshold'))} of ${shown(at('custody', 'shares'))}, ${holders}`,
    joined(safeguards, '; '),
    ...list(say`policies`, keys('policies')),
    ...list(say`auth methods`, keys('auth_methods')),
  ];
}

function intervalOf(seconds: number): SafeText {
  if (seconds % 3600 === 0) return say`${seconds / 3600} h`;
  return seconds % 60 === 0 ? say`${seconds / 60} min` : say`${seconds} s`;
}
