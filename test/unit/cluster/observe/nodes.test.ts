import { expect, test } from 'vitest';
import { type ClusterPlatform, NO_NODE_RECORD, NO_OP_STATE } from '../../../../src/cluster/index.js';
import type { NodeRecord } from '../../../../src/cluster/model/operation-state.js';
import { observeNodes } from '../../../../src/cluster/observe/nodes.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { observationOf } from '../status/observation.js';

const [NODE] = observationOf().nodes;
if (!NODE?.status) throw new Error('the look has no node');
const { machine, status } = NODE;

/** A platform with only this machine, whose status has these changes; `asked` gets the options of every request. */
function platformOf(changes: () => object, asked: (options?: { engine?: boolean }) => void = () => undefined) {
  const answer = () => ({
    ...status,
    listener: 'public',
    configuration: { digest: null, restart_needed: false },
    ...changes(),
  });
  return {
    machines: async () => [machine],
    targets: async () => new Map(),
    agent: async () => ({
      status: async (options?: { engine?: boolean }) => {
        asked(options);
        return answer();
      },
    }),
  } as unknown as ClusterPlatform;
}

/** The clock skew that is found if the agent's clock differs by this much. */
async function skewOf(differenceMs: number): Promise<number | null> {
  const platform = platformOf(() => ({ agent: { time: new Date(Date.now() + differenceMs).toISOString() } }));
  return (await observeNodes(platform, spec(THREE)))[0]?.skewMs ?? null;
}

/** Whether the engine of a node with these records is asked. */
async function isEngineAsked(remembered: Partial<NodeRecord>, wanted: readonly string[] = []): Promise<boolean> {
  const asked: unknown[] = [];
  const platform = platformOf(
    () => ({ agent: { time: new Date().toISOString() } }),
    (options) => asked.push(options?.engine),
  );
  const opState = { ...NO_OP_STATE, nodes: { [machine.id]: { ...NO_NODE_RECORD, ...remembered } } };
  await observeNodes(platform, spec(wanted), opState);
  return asked[0] === true;
}

test('a clock that shows a time between request and answer has no skew', async () => {
  expect(await skewOf(0)).toBe(0);
});

test('the skew of a clock that is ahead or behind is measured, less the time of the request', async () => {
  const [ahead, behind] = [await skewOf(60_000), await skewOf(-60_000)];
  expect(Math.round((ahead ?? 0) / 1_000)).toBe(60);
  expect(Math.round((behind ?? 0) / 1_000)).toBe(-60);
});

test('the engine of a removed node is not asked, because it hangs, unless the node is wanted again', async () => {
  const left = { removeAskedAt: 1, absentSince: 2 };
  expect(await isEngineAsked(left)).toBe(false);
  expect(await isEngineAsked(left, [machine.id])).toBe(true);
});

test('an engine is asked until its removal is seen, and if it never was a member', async () => {
  expect(await isEngineAsked({ removeAskedAt: 1 })).toBe(true);
  expect(await isEngineAsked({ absentSince: 2 })).toBe(true);
});
