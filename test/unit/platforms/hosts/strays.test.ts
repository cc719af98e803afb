import { expect, test } from 'vitest';
import type { Inventory } from '../../../../src/drivers/index.js';
import { type Survey, straysOn } from '../../../../src/platforms/hosts/strays.js';
import type { EnrolledMachine } from '../../../../src/platforms/machine-registry.js';
import type { Host } from '../../../../src/schema/index.js';
import { ENROLLED } from '../../../support/platforms/aws/client/fake-ec2.js';

const IPS = { a: '10.0.0.1', b: '10.0.0.2' };
type Slot = keyof typeof IPS;
const hostOf = (name: string) => ({ address: name }) as Host;

function record(id: string, change: Partial<EnrolledMachine> = {}): EnrolledMachine {
  const slot = id[0] as Slot;
  return { ...ENROLLED, id, slot, address: `${IPS[slot]}:8210`, host: hostOf(slot), phase: 'started', ...change };
}

const machines = [
  record('a-current'),
  record('b-current'),
  record('a-replaced', { released: true, phase: 'wiped' }),
  record('a-leaving', { released: true }),
  record('a-renamed', { host: hostOf('old name') }),
];

/** What the login `name` finds on a server with the IP address of a slot. */
function survey(name: string, ip: Slot, ids: readonly string[], more: Partial<Inventory> = {}): Survey {
  const nodes = ids.map((id) => ({ id, address: '', identity: id.endsWith('foreign') ? 'other' : 'ours' }));
  const inventory = { bootId: ip, addresses: [IPS[ip]], nodes, units: ids, withData: ids, ...more };
  return { host: hostOf(name), inventory: inventory as Inventory };
}

const B = survey('b', 'b', ['b-current']);

test.each([
  ['as recorded', survey('a', 'a', ['a-current']), [], []],
  ['during an upgrade', survey('a', 'a', ['a-current', 'a-leaving']), [], []],
  ['that was renamed', survey('a', 'a', ['a-current', 'a-renamed']), [], []],
  ['with the node of another store', survey('a', 'a', ['a-foreign']), [], []],
  ['that was reverted', survey('a', 'a', ['a-replaced']), [], ['earlier a-replaced']],
  ['with an old unit', survey('a', 'a', ['a-current'], { units: ['a-replaced'] }), [], ['earlier a-replaced']],
  ['with a node that the store forgot', survey('a', 'a', ['a-unknown']), [], ['unrecorded a-unknown']],
  ['that is a clone', survey('a', 'a', ['b-current']), [B], ['copy b-current']],
  ['that is a clone of a silent server', survey('a', 'a', ['b-current']), [], ['misplaced b-current']],
  ['whose name leads to another', survey('a', 'b', ['b-current']), [B], ['misplaced b-current']],
  [
    'with a swapped address',
    survey('a', 'a', ['b-current']),
    [survey('b', 'b', ['a-current'])],
    ['misplaced b-current'],
  ],
])('the strays of a server %s', (_, here, others, expected) => {
  const strays = straysOn(here, others, { machines, identity: 'ours' });
  expect(strays.map(({ kind, id }) => `${kind} ${id}`)).toEqual(expected);
});
