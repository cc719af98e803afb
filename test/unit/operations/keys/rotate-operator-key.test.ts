import { beforeEach, expect, it, vi } from 'vitest';
import * as z from 'zod';
import type { Convergence } from '../../../../src/cluster/index.js';
import { type Environment, openEnvironment } from '../../../../src/environment/index.js';
import { runJob } from '../../../../src/operations/job/job.js';
import { operate } from '../../../../src/operations/job/operate.js';
import { operatorKeyJob } from '../../../../src/operations/keys/rotate-operator-key.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const IDS = ['a-00000001', 'b-00000002', 'seal-00000003'];
const never = new AbortController().signal;
const keyPair = z.object({ privateKey: z.string(), publicKey: z.string() });

let environment: Environment;
/** The keys that each machine was told to accept, in order. */
let reported: [id: string, keys: readonly string[]][];
/** The machine that does not answer. */
let silent: string | null;

beforeEach(async () => {
  const dir = await temporaryDir();
  vi.stubEnv('XDG_RUNTIME_DIR', dir);
  reported = [];
  silent = null;
  const real = openEnvironment(dir, 'lab');
  environment = {
    ...real,
    platformClient: async () =>
      ({ machines: async () => IDS.map((id) => ({ id })) }) as unknown as Awaited<
        ReturnType<Environment['platformClient']>
      >,
    agent: async (id) =>
      ({
        admitOperators: async (keys: readonly string[]) => {
          if (id === silent) throw new Error('it does not answer');
          reported.push([id, keys]);
        },
      }) as unknown as Awaited<ReturnType<Environment['agent']>>,
  };
});

const rotate = (from: Environment = environment) =>
  operate(from, 'keys-ssh', never, ({ lock, journal, signal }) =>
    runJob({ lock, journal, signal, progress: () => undefined } as unknown as Convergence, operatorKeyJob(from)),
  );

const current = async () => (await environment.working.read('ssh/operator', keyPair))?.publicKey;

it('makes machines accept both keys before it uses the new one, and removes the old one after that', async () => {
  const old = await environment.operatorKey();
  const { public_key, machines } = await rotate();
  expect(machines).toEqual(IDS);
  expect(public_key).not.toBe(old);
  expect(await current()).toBe(public_key);
  expect(reported).toEqual([...IDS.map((id) => [id, [old, public_key]]), ...IDS.map((id) => [id, [public_key]])]);
});

it('keeps the old key while a machine does not answer, and later continues with the same new one', async () => {
  const old = await environment.operatorKey();
  silent = 'b-00000002';
  await expect(rotate()).rejects.toMatchObject({ code: 'QRT-OPERATOR-KEY' });
  expect(await current()).toBe(old);
  expect(reported).toHaveLength(1);
  const offered = reported[0]?.[1][1];
  silent = null;
  expect((await rotate()).public_key).toBe(offered);
});

it('only removes the old key if it was interrupted after the change of keys', async () => {
  await environment.operatorKey();
  const agentOf = environment.agent;
  const writes = vi.fn(async (id: string) => {
    if (writes.mock.calls.length > IDS.length) throw new Error('killed');
    return await agentOf(id);
  });
  await expect(rotate({ ...environment, agent: writes })).rejects.toThrow('killed');
  const changed = await current();
  reported = [];
  expect((await rotate()).public_key).toBe(changed);
  expect(reported).toEqual(IDS.map((id) => [id, [changed]]));
});
