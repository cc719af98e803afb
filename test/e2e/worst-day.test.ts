import { describe, expect, test } from 'vitest';
import { sharedLab } from '../support/labs/shared-lab.js';
import { healing } from './worst-day/heal.js';
import { lostQuorum } from './worst-day/lost-quorum.js';
import { recoveryMode } from './worst-day/recovery-mode.js';
import { totalLoss } from './worst-day/total-loss.js';

const shared = sharedLab({ label: 'worst' });

describe('quorate heal', () => healing(shared));
describe('recovery mode', () => recoveryMode(shared));
describe('a lost quorum', () => lostQuorum(shared));
describe('every machine lost', () => totalLoss(shared));

test('compact --all replaces every node, and keeps cluster and data', async () => {
  const { lab, json, get } = shared;
  const before = await lab.status();
  const { result, nodes } = await json('compact', '--all');
  const after = await lab.status();
  expect(result).toBe('compacted');
  expect(nodes).toMatchObject(after.nodes.map(({ id }, at) => ({ node: id, node_before: before.nodes[at]?.id })));
  expect(after.nodes.filter(({ id }) => before.nodes.some((old) => old.id === id))).toEqual([]);
  expect(after).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id });
  expect(await get('kept')).toBe('from the beginning');
});

test('destroy leaves no machine', async () => {
  await shared.succeeds('destroy', '--auto-approve');
  expect(await shared.access.environment.driver.list(shared.lab.environment)).toEqual([]);
});
