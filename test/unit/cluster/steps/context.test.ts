import { describe, expect, it } from 'vitest';
import { activeEngine, addressOf, isInterruptedWrite, isLeaderless } from '../../../../src/cluster/steps/context.js';
import { EngineError, EngineUnreachable } from '../../../../src/engine/index.js';
import { THREE } from '../../../support/cluster/spec/example.js';
import { context, engine } from './support/context.js';

const [A, B, C] = THREE;
const silent = { health: () => Promise.reject(new Error('no answer')) };

describe('the engine that steps work on', () => {
  it('is the one whose health says active, asked of the nodes themselves', async () => {
    const active = engine(200);
    const steps = context({ engines: { [A]: engine(429), [B]: silent, [C]: active } });
    expect(await activeEngine(steps)).toBe(active);
  });

  it('is never one on a machine that does not run, whatever answers on its address', async () => {
    const steps = context({
      machines: { [A]: 'stopped' },
      engines: { [A]: engine(200), [B]: engine(429), [C]: engine(503) },
    });
    await expect(activeEngine(steps)).rejects.toMatchObject({
      code: 'QRT-NO-LEADER',
      fix: expect.stringContaining('deploy again'),
    });
  });
});

it('there is an error with a fix for the address of a machine that is gone', async () => {
  expect(await addressOf(context(), B)).toBe('127.64.205.2');
  await expect(addressOf(context(), 'd-00000004')).rejects.toMatchObject({ code: 'QRT-NO-MACHINE' });
});

it('an engine that knows of no leader is no reason to end', () => {
  const failed = (status: number, text: string) => new EngineError('POST', 'auth/quorate/login', status, [text]);
  expect(isLeaderless(failed(500, 'local node not active but active cluster node not found'))).toBe(true);
  expect(isLeaderless(failed(500, 'internal error'))).toBe(false);
  const writes = [failed(500, 'leadership lost while committing log'), failed(307, ''), failed(400, 'invalid policy')];
  expect(writes.map(isInterruptedWrite)).toEqual([true, true, false]);
  expect(isLeaderless(new Error('active cluster node not found'))).toBe(false);
});

describe('a leader that does not answer in time', () => {
  const answeringAfter = (ms: number) => ({
    health: async ({ deadlineMs }: { deadlineMs: number }) => {
      if (deadlineMs < ms) throw new EngineUnreachable(A, 'GET', 'sys/health', 'timeout', false, 'timeout');
      return { code: 200 };
    },
  });

  it('is asked again, with more time', async () => {
    const slow = answeringAfter(5_000);
    expect(await activeEngine(context({ engines: { [A]: slow } }))).toBe(slow);
  });

  it.each(['running', 'unknown'] as const)(
    'is unknown on a machine that is %s, and the deploy tries again',
    async (state) => {
      const steps = context({ machines: { [A]: state }, engines: { [A]: answeringAfter(60_000), [B]: engine(429) } });
      const error = await activeEngine(steps).catch((failure) => failure);
      expect([error.code, isLeaderless(error)]).toEqual(['QRT-LEADER-UNKNOWN', true]);
    },
  );
});
