import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { restartIfHung, stepDown } from '../../../../src/cluster/steps/leadership.js';
import { EngineError, EngineUnreachable } from '../../../../src/engine/index.js';
import { THREE } from '../../../support/cluster/spec/example.js';
import { context, engine } from './support/context.js';

const later = vi.hoisted(
  () =>
    <T>(ms: number, value?: T) =>
      new Promise((resolve) => setTimeout(resolve, ms, value)),
);
// Fake timers do not reach this module.
vi.mock('node:timers/promises', () => ({ setTimeout: later }));
beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const [A, B, C] = THREE;
const TIMEOUT = new EngineUnreachable('a', 'GET', 'sys', 'timeout', true, 'no answer');

/** Runs a step against a leader with these answers. Returns what was done to it, and the error. */
async function outcome(
  leader: object,
  { standby = {}, log = '', step = stepDown as typeof stepDown | typeof restartIfHung } = {},
) {
  const done: string[] = [];
  const servers = THREE.map((node_id, index) => ({ node_id, voter: true, address: `127.64.205.${index + 1}:8201` }));
  const following = { leader: async () => ({ is_self: false }) };
  const leading = engine(200, {
    ...following,
    answer: () => later(5, {}),
    stepDown: async () => done.push('step down'),
    system: { openRequests: async () => [] },
    raft: { configuration: async () => servers },
    mounts: { list: async () => ({ 'team/db/': {} }) },
    auth: { list: async () => ({ 'ldap/': {} }) },
    ...leader,
  });
  const agent = {
    restart: async () => done.push('kill'),
    logs: async () => ({ engine: { cursor: '0-0', lines: [log] } }),
  };
  const steps = context({
    engines: { [A]: leading, [B]: following, [C]: { ...following, ...standby } },
    agents: { [A]: agent },
  });
  const ended = step({ ...steps, progress: () => undefined }, A).catch((error: Error) => done.push(error.message));
  await Promise.all([ended, vi.runAllTimersAsync()]);
  return done.join(', ');
}

function openFor(ms: number, path: string, isAuthenticated = true) {
  const end = Date.now() + ms;
  return {
    system: {
      openRequests: async () => (Date.now() < end ? [{ id: '1', path, client: '10.0.0.9', isAuthenticated }] : []),
    },
  };
}

const letsGoAfter = (ms: number) => ({ leader: () => later(ms, { is_self: false }) });

describe('a step-down', () => {
  it('is requested from a leader, and not from a standby or a node that is gone', async () => {
    expect(await outcome({})).toBe('step down');
    expect(await outcome(engine(429))).toBe('');
    expect(await stepDown({ ...context(), progress: () => undefined }, 'd-00000004')).toBeNull();
  });

  it('is requested again from a node that refused it during an election, and won that', async () => {
    const refusing = (times: number) => {
      const error = new EngineError('PUT', 'sys/step-down', 500, ['active cluster node not found']);
      let requests = 0;
      return { stepDown: vi.fn(async () => (++requests <= times ? Promise.reject(error) : undefined)) };
    };
    const once = refusing(1);
    expect(await outcome(once)).toBe('');
    expect(once.stepDown).toHaveBeenCalledTimes(2);
    expect(await outcome(refusing(Infinity))).toContain('active cluster node not found');
  });

  it('is not forwarded by a leader that has just become a standby, and fails if the leader refuses it', async () => {
    const refusing = (codeAfter: number) => {
      let code = 200;
      const stepDown = async ({ onlySelf }: { onlySelf: boolean }) => {
        code = codeAfter;
        throw onlySelf ? new EngineError('PUT', 'sys/step-down', 500, ['refused']) : new Error('forwarded');
      };
      return { stepDown, health: async () => ({ code }) };
    };
    expect(await outcome(refusing(429))).toBe('');
    expect(await outcome(refusing(200))).toContain('refused');
  });

  it('is refused with the mount of a request that does not end, and without the rest of its path', async () => {
    expect(await outcome(openFor(30_000, 'team/db/creds/app'))).toMatch(/^leadership .* to team\/db\/ from 10.0.0.9/);
    expect(await outcome(openFor(30_000, 'auth/ldap/login/ann', false))).toContain('to auth/ldap/ from');
  });

  it('waits for a short request, for a snapshot, and longer on a slow leader', async () => {
    expect(await outcome(openFor(6_000, 'team/db/creds/app'))).toBe('step down');
    expect(await outcome(openFor(200_000, 'sys/storage/raft/snapshot'))).toBe('step down');
    expect(await outcome({ ...openFor(30_000, 'team/db/creds/app'), answer: () => later(3_000) })).toBe('step down');
  });

  it('ignores its own listings, subscriptions, and uploads of strangers', async () => {
    expect(await outcome(openFor(30_000, 'sys/mounts'))).toBe('step down');
    expect(await outcome(openFor(30_000, 'sys/events/subscribe/kv'))).toBe('step down');
    expect(await outcome(openFor(30_000, 'team/db/config', false))).toBe('step down');
  });

  it('continues under an older policy, but not while the audit log blocks', async () => {
    const failing = (error: Error) => ({ system: { openRequests: () => Promise.reject(error) } });
    expect(await outcome(failing(new EngineError('GET', 'sys', 403, [])))).toBe('step down');
    expect(await outcome(failing(TIMEOUT))).toMatch(/^leadership .* audit device/);
  });

  it('kills a leader that responds and does not let go', async () => {
    expect(await outcome(letsGoAfter(7_000))).toBe('step down, kill');
  });

  it('spares one that is short of CPU time, or still writes to a slow disk', async () => {
    expect(await outcome({ ...letsGoAfter(80_000), answer: () => later(900, {}) })).toBe('step down');
    const standby = { leader: async () => ({ raft_committed_index: Math.floor(Date.now() / 3_000) }) };
    expect(await outcome(letsGoAfter(15_000), { standby })).toBe('step down');
    expect(await outcome(letsGoAfter(80_000), { standby })).toBe('step down, kill');
  });

  it('spares one that the quorum needs, or that has a successor', async () => {
    for (const leader of [() => Promise.reject(TIMEOUT), async () => ({ is_self: true })]) {
      expect(await outcome(letsGoAfter(80_000), { standby: { leader } })).toBe('step down');
    }
  });
});

it('a silent leader is restarted, unless it answers late or is loading its mounts', async () => {
  const [silent, step] = [{ leader: () => Promise.reject(TIMEOUT) }, restartIfHung];
  expect(await outcome(silent, { step })).toBe('kill');
  expect(await outcome(letsGoAfter(9_000), { step })).toBe('');
  expect(await outcome(silent, { step, log: '[INFO]  core: successfully mounted: type=kv' })).toBe('');
});
