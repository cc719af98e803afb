import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { healCommand } from '../../../../src/cli/heal.js';
import { writePause } from '../../../../src/cluster/index.js';
import type { Environment } from '../../../../src/environment/index.js';
import { keepDrill } from '../../../../src/operations/drills/restore-record.js';
import { readLastCheck } from '../../../../src/operations/health/last-check.js';
import { type DutyContext, dutiesOf } from '../../../../src/operations/routine/duties.js';
import { Routine } from '../../../../src/operations/routine/routine.js';
import { testRecipients } from '../../../../src/operations/routine/test-recipients.js';
import { encodeJson, OperationLock } from '../../../../src/state/index.js';
import { call } from '../../../support/cli/called.js';
import { deployedProject } from '../../../support/cli/project.js';
import { startWebhook } from '../../../support/webhook.js';

const SOON = { timeout: 30_000 };
const RULES = { patienceMs: 0, mostPerHour: 3, window: null, reboot: false, drillMs: 0 };

/** An environment whose machines are gone, and a scheduled job for it. */
async function outage() {
  const { dir, environment } = await deployedProject();
  const webhook = await startWebhook();
  writeFileSync(join(dir, 'url'), webhook.url);
  const job = (...options: string[]) => call(healCommand, dir, ['test', '--patience', '0.002', ...options]);
  return { dir, environment, webhook, job };
}

test.each([
  ['while nobody works', async () => undefined],
  ['during a pause', ({ store }: Environment) => writePause(store, { by: 'alice', since: new Date().toISOString() })],
  [
    'while the lock is held',
    async ({ store }: Environment) => {
      const lock = await OperationLock.acquire(store, { operation: 'deploy-1' });
      onTestFinished(() => lock.release());
    },
  ],
])('a scheduled job posts an outage once, at its first run, %s', async (_, suspend) => {
  const { environment, webhook, job } = await outage();
  await suspend(environment);
  expect((await job('--webhook-file', 'url')).exitCode).toBe(4);
  expect(webhook.posts).toMatchObject([{ event: 'problem', code: 'QRT-NO-LEADER' }]);
});

test('the heartbeat stops during an incident that no webhook is told of', async () => {
  const { webhook, job } = await outage();
  await job('--heartbeat-file', 'url');
  expect(webhook.pings).toBe(0);
  await job('--heartbeat-file', 'url', '--webhook-file', 'url');
  expect([webhook.posts.length, webhook.pings]).toEqual([1, 1]);
});

test('a topic gets an outage once it works, and the metric stops until then', async () => {
  const { dir, environment } = await outage();
  const [subjects, beats]: [string[], null[]] = [[], []];
  let isDown = true;
  const alerts = {
    post: async (subject: string) => void (isDown ? expect.unreachable('down') : subjects.push(subject)),
    beat: async () => void beats.push(null),
    reachesSomebody: async () => true,
  };
  const job = () =>
    new Routine({ cwd: dir, note: () => undefined }, environment, RULES, { alerts }).runOnce(
      new AbortController().signal,
    );
  await job();
  expect(beats).toEqual([]);
  isDown = false;
  await job();
  await job();
  expect([subjects, beats.length]).toEqual([['test needs attention: QRT-NO-LEADER'], 2]);
});

test('a service in a cloud tests its recipients until that passes, and again only for other settings', async () => {
  const { dir, environment, webhook } = await outage();
  const subjects: string[] = [];
  const alerts = {
    post: async (subject: string) => void subjects.push(subject),
    beat: async () => undefined,
    reachesSomebody: async () => true,
  };
  const start = async (id: string) => {
    const recipients = { alerts, webhook: { url: webhook.url, format: 'json' } } as const;
    const io = { cwd: dir, note: () => undefined };
    await new Routine(io, environment, RULES, recipients, id).runOnce(new AbortController().signal);
    const tests = [
      webhook.posts.filter(({ event }) => event === 'test'),
      subjects.filter((one) => /test message/.test(one)),
    ];
    return {
      failure: (await readLastCheck(environment.store))?.tested?.failure,
      tests: tests.map(({ length }) => length),
    };
  };
  webhook.refusals = Number.POSITIVE_INFINITY;
  expect(await start('a')).toEqual({
    failure: expect.stringMatching(/QRT-NOTIFY: .*HTTP 500.*Check its URL/s),
    tests: [0, 0],
  });
  webhook.refusals = 0;
  expect(await start('a')).toEqual({ failure: null, tests: [1, 1] });
  expect(await start('a')).toEqual({ failure: null, tests: [1, 1] });
  expect(await start('b')).toEqual({ failure: null, tests: [2, 2] });
});

test('the test fails for a heartbeat monitor that refuses', async () => {
  const webhook = await startWebhook(1);
  const check = () => testRecipients('test', { heartbeat: webhook.url }, () => undefined);
  await expect(check()).rejects.toThrow('the heartbeat monitor did not accept a request (HTTP 500)');
  await check();
  expect(webhook.pings).toBe(1);
});

test('a topic that fails gets the outage later, although the webhook has it', async () => {
  const { dir, environment, webhook } = await outage();
  const subjects: string[] = [];
  let isDown = true;
  const alerts = {
    post: async (subject: string) => void (isDown ? expect.unreachable('down') : subjects.push(subject)),
    beat: async () => undefined,
    reachesSomebody: async () => true,
  };
  const recipients = { alerts, webhook: { url: webhook.url, format: 'json' } } as const;
  const routine = new Routine({ cwd: dir, note: () => undefined }, environment, RULES, recipients);
  await routine.runOnce(new AbortController().signal);
  expect([webhook.posts.length, subjects.length]).toEqual([1, 0]);
  isDown = false;
  await routine.runOnce(new AbortController().signal);
  expect([webhook.posts.length, subjects.length]).toEqual([1, 1]);
});

test.each([true, false])('a topic counts as a recipient only with a subscriber (%s)', async (hasSubscriber) => {
  const { dir, environment } = await outage();
  const nothing = async () => undefined;
  const alerts = { post: nothing, beat: nothing, reachesSomebody: async () => hasSubscriber };
  const routine = new Routine({ cwd: dir, note: () => undefined }, environment, RULES, { alerts });
  await routine.runOnce(new AbortController().signal);
  expect(await readLastCheck(environment.store)).toMatchObject({ webhook: hasSubscriber, heartbeat: hasSubscriber });
});

test('a service that cannot observe posts that, and sends no heartbeat', async () => {
  const { environment, webhook, job } = await outage();
  await environment.store.put('cluster/facts', Buffer.from('damaged'));
  expect((await job('--heartbeat-file', 'url', '--webhook-file', 'url')).exitCode).toBe(1);
  expect(webhook).toMatchObject({ posts: [{ event: 'problem', code: 'QRT-CHECK-FAILED' }], pings: 0 });
});

test('the state of an earlier release is read, and its problems do not end without evidence', async () => {
  const { environment, webhook, job } = await outage();
  const old = { code: 'QRT-NODE-DISK', message: 'full', fix: 'Free it.', since: '2026-01-01T00:00:00.000Z' };
  const state = { schema: 1, open: [{ ...old, announced: true }], failed: [] };
  const unsent = [{ ...old, event: 'problem', time: old.since }];
  await environment.store.put('cluster/routine', encodeJson({ ...state, unsent }));
  await job('--webhook-file', 'url');
  expect(webhook.posts.map(({ event, code }) => `${event} ${code}`)).toEqual([
    'problem QRT-NODE-DISK',
    'problem QRT-NO-LEADER',
  ]);
});

test('an outage that the previous release has posted is not posted again', async () => {
  const { environment, webhook, job } = await outage();
  const known = { code: 'QRT-NO-LEADER', message: 'none', fix: 'Deploy.', since: '2026-01-01T00:00:00.000Z' };
  const open = [{ ...known, check: 'outage', announced: true }];
  await environment.store.put('cluster/routine', encodeJson({ schema: 1, open, unsent: [], failed: [] }));
  expect((await job('--webhook-file', 'url')).exitCode).toBe(4);
  expect(webhook.posts).toEqual([]);
});

test('a repair that hangs does not hold up the posts', async () => {
  const { dir, environment, webhook } = await outage();
  const stop = new AbortController();
  const { store } = environment;
  const put = store.put.bind(store);
  let isHanging = false;
  store.put = async (key, ...rest) => {
    isHanging ||= key === 'heal';
    if (key === 'heal') await new Promise((resolve) => stop.signal.addEventListener('abort', resolve));
    return await put(key, ...rest);
  };
  const rules = { patienceMs: 0, mostPerHour: 3, window: null, reboot: false, drillMs: 0 };
  const recipients = { webhook: { url: webhook.url, format: 'json' }, heartbeat: webhook.url } as const;
  const watching = new Routine({ cwd: dir, note: () => undefined }, environment, rules, recipients).watch(
    50,
    stop.signal,
  );
  try {
    await expect.poll(() => isHanging, SOON).toBe(true);
    const { pings } = webhook;
    await expect.poll(() => webhook.pings, SOON).toBeGreaterThan(pings + 1);
    expect(webhook.posts).toMatchObject([{ event: 'problem' }]);
  } finally {
    stop.abort();
    await watching;
  }
});

test('a drill that is dated in the future does not stop the drills', async () => {
  const { environment } = await deployedProject();
  const DAY_MS = 86_400_000;
  const rules = { patienceMs: 0, mostPerHour: 3, window: null, reboot: false, drillMs: 7 * DAY_MS };
  const duty = dutiesOf(rules).find(({ code }) => code === 'QRT-DRILL-FAILED');
  const isDueAfterDrill = async (daysAhead: number) => {
    await keepDrill(environment.store, {
      ...{ when: new Date(Date.now() + daysAhead * DAY_MS).toISOString(), snapshot: 's', cluster_id: 'c' },
      ...{ index: 1, applied_index: 1, mounts: [], policies: 0, fence: { interfaces: [], refused: 0 } },
      phases: { founded: 0, restored: 0, checked: 0, removed: 0 },
    });
    return (await duty?.due({ environment, spec: { snapshots: {} } } as DutyContext)) !== null;
  };
  expect([await isDueAfterDrill(400), await isDueAfterDrill(-8), await isDueAfterDrill(0)]).toEqual([
    true,
    true,
    false,
  ]);
});
