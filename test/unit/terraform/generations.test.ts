import { expect, it } from 'vitest';
import { machineAddress, otherChanges } from '../../../src/operations/heal/only-replaces.js';
import { deletedServersIn } from '../../../src/terraform/generations.js';

const change = (address: string, actions: readonly string[], before: object | null = {}) => ({
  address,
  type: address.split('.')[0],
  change: { actions, before, after: actions.includes('create') ? { slot: address.at(-1) } : null },
});
const generation = (slot: string, actions: readonly string[] = ['no-op']) => {
  const resources = [`any_server.${slot}`, `any_disk.${slot}`];
  const about = { id: `${slot}-00000001`, environment: 'prod', name: `prod-${slot}-00000001`, slot, resources };
  return change(`quorate_generation.${slot}`, actions, about);
};
const REPLACE = ['create', 'delete'];

it('takes only the refresh for the word that a server is gone, not the state and not a disk', () => {
  const resource_changes = [...'abc'].flatMap((slot) => [
    generation(slot),
    change(`any_server.${slot}`, ['create'], null),
  ]);
  const resource_drift = [
    change('any_server.a', ['delete']),
    change('any_disk.b', ['delete']),
    change('any_server.c', ['update']),
  ];
  expect(deletedServersIn({ resource_changes, resource_drift }).map(({ id }) => id)).toEqual(['a-00000001']);
  expect(deletedServersIn({ resource_changes })).toEqual([]);
});

it('lets healing replace all resources of a lost slot, and no others', () => {
  const own = ['any_server.a', 'any_disk.a', 'quorate_stock_machine.a'].map((address) => change(address, REPLACE));
  const others = [change('any_server.b', REPLACE), change('any_network.a', REPLACE)];
  const plan = { resource_changes: [generation('a', REPLACE), generation('b'), ...own, ...others] };
  expect(otherChanges(plan, ['a'])).toEqual(['any_server.b', 'any_network.a']);
  expect(machineAddress(plan, 'b-00000001')).toBe('quorate_generation.b');
});
