import { TerraformStack, Testing } from 'cdktf';
import { expect, it } from 'vitest';
import { checkMachines } from '../../../../src/cli/doctor/namespaces.js';
import { Custody, Engine, Entry, HaCluster, Platform } from '../../../../src/index.js';

it('only warns if real machines cannot run here, because they are optional', () => {
  const lacked = {
    lacks: 'nspawn machines cannot be created here: nft not found',
    cure: 'As root: apt-get install nftables',
  };
  expect(checkMachines(lacked)).toMatchObject({ result: 'warn', message: lacked.lacks, fix: lacked.cure });
  expect(checkMachines(null)).toMatchObject({ result: 'ok' });
});

it.each([
  ['fail', Platform.local({ machines: 'nspawn' })],
  ['ok', Platform.local()],
  ['ok', Platform.hosts([{ address: '10.0.0.11' }])],
  [
    'warn',
    Platform.hosts([{ address: '10.0.0.11', nodeAddresses: ['10.0.0.21', '10.0.0.22'] }], {
      entry: Entry.at('10.0.0.10'),
    }),
  ],
])('without root, says %s for a stack, by whether its deploy needs root', (result, platform) => {
  const stack = new TerraformStack(Testing.app(), 'prod');
  const engine = Engine.openbao('2.7.2');
  new HaCluster(stack, 'vault', { engine, platform, nodes: 1, custody: Custody.lab() });
  const lacked = { lacks: 'only root can', cure: 'Be root.' };
  expect(checkMachines(lacked, JSON.parse(Testing.synth(stack))).result).toBe(result);
});
