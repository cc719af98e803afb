import type { Reviewed } from '../../changes/resource-change.js';
import { say } from '../../mask/safe-text.js';
import { field } from '../../value/json.js';
import { UNKNOWN } from '../../value/show.js';
import type { Draft } from '../draft.js';
import type { Surroundings } from './surroundings.js';

/** Public addresses that are resources of their own, and their associations. */
const ADDRESS =
  /_(?:eip|floating_?ip|reserved_ip|static_ip)(?:_(?:association|associate|assignment|attachment))?(?:_v2)?$/;
const TARGETS = [
  'instance',
  'instance_id',
  'instance_name',
  'network_interface',
  'network_interface_id',
  'server_id',
  'droplet_id',
  'port_id',
];

/** Findings for public addresses that are attached to a machine or interface that exists already. */
export function addressFindings(items: readonly Reviewed[], around: Surroundings): Draft[] {
  return items.flatMap(({ raw, after, change }): Draft[] => {
    if (!ADDRESS.test(raw.type) || !['create', 'update', 'replace'].includes(change.kind)) return [];
    const isAttached = TARGETS.some((name) => {
      const [had, has] = [field(raw.change.before, name), field(after, name)];
      if (!has || had === has) return false;
      // The cloud fills in the attributes that are not written. An address that follows its replaced machine is not new.
      if (has === UNKNOWN && (had || around.isWritten(raw, name) !== true)) return false;
      return !around.isNew(raw, [name]);
    });
    const title = say`an existing machine or network interface gets a public address`;
    return isAttached ? [{ code: 'QRV-PUBLIC-ADDRESS', address: change.address, title }] : [];
  });
}
