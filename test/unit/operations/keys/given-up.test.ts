import { expect, test } from 'vitest';
import { sealedNodes } from '../../../../src/cli/unseal/give-share.js';
import { type ClusterSpec, NO_OP_STATE, OpStateStore } from '../../../../src/cluster/index.js';
import { environmentOf } from '../../../../src/environment/project.js';
import { dir } from '../../../support/agent/directory.js';

const NODES = ['a-00000001', 'b-00000002', 'c-00000003'] as const;
const SPEC = { seal: { type: 'shamir' } } as ClusterSpec;

test('no share is for a node that was declared lost or has missed a failover', async () => {
  const { name, store } = environmentOf(dir(), 'prod');
  const client = { machines: async () => NODES.map((id) => ({ id, role: 'member' })), state: async () => 'running' };
  const agent = { status: async () => ({ engine: { sealed: true, initialized: true } }) };
  const environment = { name, store, platformClient: async () => client, agent: async () => agent } as never;
  expect(await sealedNodes(environment, SPEC)).toEqual(NODES);

  await new OpStateStore(store).write({ ...NO_OP_STATE, declaredLost: [NODES[1]], stale: [NODES[2]] });
  expect(await sealedNodes(environment, SPEC)).toEqual([NODES[0]]);
  await expect(sealedNodes(environment, SPEC, NODES[1])).rejects.toMatchObject({ code: 'QRT-NOT-A-MEMBER' });
});
