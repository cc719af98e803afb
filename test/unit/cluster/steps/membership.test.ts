import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { demote, joinNonVoter, promote, remove } from '../../../../src/cluster/steps/membership.js';
import { reset } from '../../../../src/cluster/steps/run-step.js';
import { prove } from '../../../../src/cluster/steps/verify-write.js';
import { EngineError } from '../../../../src/engine/index.js';
import { THREE } from '../../../support/cluster/spec/example.js';
import { context, engine } from './support/context.js';

const [A, B, C] = THREE;
const refused = (status: number) => new EngineError('POST', 'x', status, ['refused']);

/** A cluster that the first node leads, with these servers; `calls` has the changes that were asked for. */
function led(voters: Readonly<Record<string, boolean>>, change: { promote?: Error; demote?: Error } = {}) {
  const calls: string[] = [];
  const ask = (what: 'promote' | 'demote' | 'removePeer', error?: Error) => async (id: string) => {
    calls.push(`${what} ${id}`);
    if (error) throw error;
  };
  const raft = {
    configuration: async () => Object.entries(voters).map(([node_id, voter]) => ({ node_id, voter })),
    promote: ask('promote', change.promote),
    demote: ask('demote', change.demote),
    removePeer: ask('removePeer'),
  };
  const agents = Object.fromEntries(THREE.map((id) => [id, { wipe: async () => void calls.push(`wipe ${id}`) }]));
  const engines = { [A]: engine(200, { raft }), [B]: engine(429), [C]: engine(429) };
  return { steps: context({ engines, agents }), calls };
}

describe('a change of membership', () => {
  it('goes to the active node', async () => {
    const { steps, calls } = led({ [A]: true });
    await remove(steps, C);
    expect(calls).toEqual([`removePeer ${C}`]);
  });

  it.each([
    ['promoted', promote, { promote: refused(500) }, true],
    ['demoted', demote, { demote: refused(500) }, false],
  ] as const)('that the engine refuses is done if the node is %s already', async (_, change, error, voter) => {
    await change(led({ [A]: true, [B]: voter }, error).steps, B);
    await expect(change(led({ [A]: true, [B]: !voter }, error).steps, B)).rejects.toMatchObject({ status: 500 });
    // The engine gives the same answer for unknown ids.
    await expect(change(led({ [A]: true }, error).steps, B)).rejects.toMatchObject({ status: 500 });
  });

  it('loses no promotion, although autopilot reloads its list during each write', async () => {
    let stored: string[] = [B, C];
    let loaded = stored;
    const ask = async (id: string) => {
      if (!loaded.includes(id)) throw new EngineError('POST', 'x', 500, ['server is not a non-voter']);
      const next = loaded.filter((other) => other !== id);
      loaded = stored;
      stored = await delay(5, next);
    };
    const steps = context({ engines: { [A]: engine(200, { raft: { promote: ask } }) } });
    await Promise.all([promote(steps, B), promote(steps, C)]);
    expect(stored).toEqual([]);
  });

  it('lets autopilot read one non-voter before the next one joins', async () => {
    const events: string[] = [];
    await joinNonVoter(context(), async () => setTimeout(() => events.push('round'), 200));
    await joinNonVoter(context(), async () => events.push('next join'));
    expect(events).toEqual(['round', 'next join']);
  });

  it('that is refused for another reason is an error, whatever the configuration says', async () => {
    await expect(promote(led({ [B]: true }, { promote: refused(403) }).steps, B)).rejects.toMatchObject({
      status: 403,
    });
  });
});

describe('a reset', () => {
  it('wipes before it removes: a node with data would join itself again', async () => {
    const { steps, calls } = led({ [A]: true, [C]: true });
    await reset(steps, C, true);
    expect(calls).toEqual([`wipe ${C}`, `removePeer ${C}`]);
  });

  it('of a node that is no member removes no peer', async () => {
    const { steps, calls } = led({ [A]: true });
    await reset(steps, C, false);
    expect(calls).toEqual([`wipe ${C}`]);
  });
});

describe('the proof of a write', () => {
  function writer(login: () => Promise<{ client_token: string }>) {
    const revoked: string[] = [];
    const node = engine(429, {
      cert: () => ({ login }),
      withToken: (token: string) => ({ token: { revokeSelf: async () => void revoked.push(token) } }),
    });
    return { steps: context({ engines: { [B]: node } }), revoked };
  }

  it('goes through the node itself and leaves no token behind', async () => {
    const { steps, revoked } = writer(async () => ({ client_token: 'proof' }));
    await prove(steps, B);
    expect(revoked).toEqual(['proof']);
  });

  it.each([307, 500])('succeeds when the node answers %d only until there is a leader again', async (status) => {
    let asked = 0;
    const { steps, revoked } = writer(async () =>
      ++asked < 3 ? Promise.reject(refused(status)) : { client_token: 'late' },
    );
    await prove(steps, B);
    expect(revoked).toEqual(['late']);
  });

  it('is a finding about the node when it goes on answering 307: it cannot forward', async () => {
    const { steps } = writer(() => Promise.reject(refused(307)));
    await expect(prove(steps, B)).rejects.toMatchObject({ name: 'GateFinding', message: expect.stringContaining(B) });
  });

  it.each([500, 503])('is a failed step, and no finding, if the node goes on answering %d', async (status) => {
    const { steps } = writer(() => Promise.reject(refused(status)));
    await expect(prove(steps, B)).rejects.toMatchObject({ status });
  });
});
