// The three resources that `Administrators` declares for each person, as one finding.
import { groupBy } from '../../../lib/index.js';
import { ADMINISTRATORS } from '../../../schema/index.js';
import type { Reviewed } from '../../changes/resource-change.js';
import type { Masker } from '../../mask/masker.js';
import { say } from '../../mask/safe-text.js';
import { field, listField } from '../../value/json.js';
import type { Draft } from '../draft.js';

interface Administrator {
  readonly finding: Draft;
  /** The changes that it explains. */
  readonly items: readonly Reviewed[];
}

const valuesOf = ({ raw: { change } }: Reviewed) => change.after ?? change.before;

/** Who is added or removed. A resource that only has the construct's address, and other values, is left to the other rules. */
export function administratorsIn(items: readonly Reviewed[], masker: Masker): Administrator[] {
  const { resource, policy, mount, lockedUser } = ADMINISTRATORS;
  const byAddress = groupBy(items, ({ raw }) => [raw.address]);
  return items.flatMap((entity) => {
    const { kind, address } = entity.change;
    const name = field(valuesOf(entity), 'name');
    const isAdministrator =
      entity.raw.type === 'vault_identity_entity' && listField(valuesOf(entity), 'policies').includes(policy);
    if (!isAdministrator || typeof name !== 'string' || (kind !== 'create' && kind !== 'delete')) return [];
    const partOf = (type: string, expected: Readonly<Record<string, string>>) =>
      (byAddress.get(`${type}.${resource}["${name}"]`) ?? [])
        .filter(({ change }) => change.kind === kind)
        .filter((item) => Object.entries(expected).every(([key, value]) => field(valuesOf(item), key) === value));
    const user = { path: `auth/${mount}/users/${name}`, ...(kind === 'create' && { data_json: lockedUser }) };
    const finding: Draft =
      kind === 'create'
        ? { code: 'QRV-IAM-ATTACHED', address, title: say`administrator ${masker.text(name)} added` }
        : { code: 'QRV-ACCESS-LOST', address, title: say`administrator ${masker.text(name)} removed` };
    return [
      {
        finding,
        items: [entity, ...partOf('vault_identity_entity_alias', { name }), ...partOf('vault_generic_endpoint', user)],
      },
    ];
  });
}
