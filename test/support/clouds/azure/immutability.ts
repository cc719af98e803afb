import { randomUUID } from 'node:crypto';
import type { Answer, Call } from '../front.js';
import { refuse, type World } from './world.js';

const MOST_EXTENSIONS = 5;

/** The immutability policy of a container. Once it is locked, it can only be extended. */
export function immutabilityPolicy(world: World, path: string, { method, headers, json }: Call): Answer {
  const [, id = '', action] = /(.*\/default)(?:\/(lock|extend))?$/.exec(path) ?? [];
  const present = world.get(id);
  if (!present && method !== 'PUT') refuse(404, 'ResourceNotFound', 'The container has no immutability policy.');
  if (method === 'GET') return [200, present];
  if (method !== 'PUT' && headers['if-match'] !== present.etag)
    refuse(412, 'ConditionNotMet', 'The ETag does not match.');
  if ((present?.properties.state === 'Locked') !== (action === 'extend'))
    refuse(409, 'ContainerImmutabilityPolicyFailure', 'The operation is not allowed in this state of the policy.');
  if (method === 'DELETE') return [200, world.objects.delete(id.toLowerCase()) && present];
  const extensions = (present?.extensions ?? 0) + (action === 'extend' ? 1 : 0);
  if (extensions > MOST_EXTENSIONS) refuse(409, 'ContainerImmutabilityPolicyFailure', 'It was extended too often.');
  const properties = { ...present?.properties, ...json?.properties, state: action ? 'Locked' : 'Unlocked' };
  return [200, world.add(id, { etag: `"${randomUUID()}"`, extensions, properties })];
}
