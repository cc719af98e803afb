import type { Construct } from 'constructs';
import { QuorateMember } from './l1/index.js';
import { pinned } from './pinned.js';
import type { PlacementRequest } from './placement.js';

/** Terraform creates a new machine, and all that belongs to it, before it changes anything about the old one. */
export const REPLACED = { lifecycle: { createBeforeDestroy: true } };

const SAME = ['machine_id', 'address', 'slot', 'zone', 'image'].map((name) => `${name} = m.${name}`).join(', ');

/** Terraform expression for the `members` of `quorate_cluster`, by slot: every platform has this block of enrolments. */
export const MEMBERS = `\${{ for slot, m in quorate_member.members : slot => { ${SAME}, version = m.engine_version } }}`;

/**
 * That block of enrolments. The caller gives it its `for_each`.
 *
 * @param own returns the expression for an attribute of each one's machine
 */
export function enrolments(
  scope: Construct,
  { environment, engineVersion, clusterName, names }: PlacementRequest,
  balancerAddress: string | undefined,
  own: (attribute: 'id' | 'address' | 'slot' | 'zone' | 'image') => string,
): QuorateMember {
  const members = new QuorateMember(scope, 'members', {
    environment,
    machineId: own('id'),
    address: own('address'),
    slot: own('slot'),
    zone: own('zone'),
    image: own('image'),
    engineVersion,
    clusterName,
    ...(balancerAddress !== undefined && { balancerAddress }),
    ...(names.length > 0 && { names: [...names] }),
    ...REPLACED,
  });
  return pinned(members, 'members');
}
