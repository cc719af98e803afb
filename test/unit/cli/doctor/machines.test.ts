import { expect, it } from 'vitest';
import { checkMachines } from '../../../../src/cli/doctor/checks.js';

it('only warns if real machines cannot run here, because they are optional', () => {
  const lacked = {
    lacks: 'nspawn machines cannot be created here: nft not found',
    cure: 'As root: apt-get install nftables',
  };
  expect(checkMachines(lacked)).toMatchObject({ result: 'warn', message: lacked.lacks, fix: lacked.cure });
  expect(checkMachines(null)).toMatchObject({ result: 'ok' });
});
