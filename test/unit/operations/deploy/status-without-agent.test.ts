import { expect, test, vi } from 'vitest';
import { runtimeConfigurationOf } from '../../../../src/cluster/index.js';
import { statusFromOutside } from '../../../../src/operations/deploy/status-without-agent.js';
import { digestOf } from '../../../../src/schema/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';

test('a node whose agent cannot be asked counts as configured, with settings of the newest format too', async () => {
  const declared = spec(THREE, { engine: { name: 'openbao', version: '2.7.2' }, max_entry_size: 2 ** 21 });
  const engine = {
    health: async () => ({ code: 200, body: null }),
    sealStatus: async () => ({ type: 'static', initialized: true, sealed: false }),
    leader: async () => undefined,
  };
  const { configuration } = await statusFromOutside({ id: THREE[0] } as never, declared, engine as never, 'healthy');
  expect(configuration.digest).toBe(digestOf(runtimeConfigurationOf(declared)));
});

test("its engine gets as long as an agent would, so that a slow tunnel is not taken for the cluster's loss", async () => {
  const answer = vi.fn(async () => ({ code: 200, body: null, type: 'static' }));
  const engine = { health: answer, sealStatus: answer, leader: answer };
  await statusFromOutside({ id: THREE[0] } as never, spec(THREE), engine as never, 'healthy', undefined, 15_000);
  expect(answer.mock.calls).toEqual(Array(3).fill([{ deadlineMs: 15_000 }]));
});
