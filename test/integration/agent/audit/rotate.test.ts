import { randomInt } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { isClosed, rotateAudit } from '../../../../src/agent/audit/rotate.js';
import { GrowthRate } from '../../../../src/agent/audit/ship.js';
import { dir } from '../../../support/agent/directory.js';
import { Authority } from '../../../support/engine/authority.js';
import { RunningEngine } from '../../../support/engine/running-engine.js';
import { HAS_VAULT } from '../../../support/engine/test-engine.js';
import { until } from '../../../support/until.js';

const host = `127.97.${randomInt(256)}.${randomInt(1, 255)}`;
const ROOM = { largest: 20_000, kept: 40 };

test('a log below the limit is left alone, and so is a missing one', async () => {
  const path = join(dir(), 'audit.log');
  const never = () => Promise.reject(new Error('nothing was laid aside'));
  await rotateAudit(path, { reopen: never, room: ROOM });
  writeFileSync(path, 'x'.repeat(ROOM.largest - 1));
  await rotateAudit(path, { reopen: never, room: ROOM });
  expect(existsSync(`${path}.1`)).toBe(false);
});

test('only the given number of files is kept, the newest first', async () => {
  const path = join(dir(), 'audit.log');
  for (const content of ['one', 'two', 'three', 'four']) {
    writeFileSync(path, content);
    await rotateAudit(path, { reopen: async () => undefined, room: { largest: 1, kept: 2 } });
  }
  expect(readdirSync(dirname(path)).toSorted()).toEqual(['audit.log.1', 'audit.log.2']);
  expect([readFileSync(`${path}.1`, 'utf8'), readFileSync(`${path}.2`, 'utf8')]).toEqual(['four', 'three']);
});

/** Initializes an engine and has it write its audit log; returns a client with its root token. */
async function audited(engine: RunningEngine) {
  const keys = await engine.client.init({ kind: 'unseal', shares: 1, threshold: 1, protection: 'plaintext' });
  await engine.client.unseal({ key: keys.shares[0] ?? '' });
  await until('the node leads', async () => {
    const { code } = await engine.client.health();
    return code === 200 ? true : { not: code };
  });
  const root = engine.client.withToken(keys.rootToken);
  await root.audit.enable('file', { type: 'file', options: { file_path: engine.auditFile } });
  return root;
}

test.runIf(HAS_VAULT)('a real engine loses no line while its log is rotated again and again', async () => {
  const engine = await RunningEngine.start(await Authority.create('audit'), host, 'a-audit000');
  try {
    const root = await audited(engine);
    const canaries = Array.from({ length: 300 }, (_, number) => `cubbyhole/canary-${number}`);
    for (const [number, canary] of canaries.entries()) {
      await root.write(canary, { value: 'x' });
      if (number % 10 === 0) await rotateAudit(engine.auditFile, { reopen: async () => engine.reopen(), room: ROOM });
    }
    const home = dirname(engine.auditFile);
    const logs = readdirSync(home).filter((name) => name.startsWith('audit.log'));
    const lines = logs.flatMap((name) => readFileSync(join(home, name), 'utf8').split('\n').filter(Boolean));
    const asked = lines.map((line) => JSON.parse(line)).filter(({ type }) => type === 'request');
    const seen = new Set(asked.map(({ request }) => request.path));
    expect(canaries.filter((canary) => !seen.has(canary))).toEqual([]);
    expect(logs.length).toBeGreaterThan(5);
  } finally {
    await engine.stop();
  }
});

test('while the oldest file may not be deleted, none is deleted and the log stays closed', async () => {
  const path = join(dir(), 'audit.log');
  let isShipped = false;
  let reopened = 0;
  const keeping = {
    room: { largest: 1, kept: 2 },
    mayDelete: () => isShipped,
    reopen: async () => {
      reopened += 1;
    },
  };
  for (const content of ['one', 'two', 'three']) {
    expect(isClosed(path)).toBe(false);
    writeFileSync(path, content);
    await rotateAudit(path, keeping);
  }
  expect(isClosed(path)).toBe(true);
  await rotateAudit(path, keeping);
  expect(reopened).toBe(3);
  const kept = () =>
    [3, 2, 1].map((number) => existsSync(`${path}.${number}`) && readFileSync(`${path}.${number}`, 'utf8'));
  expect(kept()).toEqual(['one', 'two', 'three']);
  isShipped = true;
  await rotateAudit(path, keeping);
  expect([isClosed(path), reopened, kept()]).toEqual([false, 4, [false, 'two', 'three']]);
});

test.runIf(HAS_VAULT)(
  'a real engine refuses all requests while its log is closed, loses no line, and recovers by itself',
  async () => {
    const engine = await RunningEngine.start(
      await Authority.create('audit'),
      host.replace(/\d+$/, '254'),
      'a-audit001',
    );
    try {
      const root = await audited(engine);
      let isShipped = false;
      const keeping = {
        room: { largest: 1, kept: 0 },
        mayDelete: () => isShipped,
        reopen: async () => engine.reopen(),
      };
      await root.write('cubbyhole/before', { value: 'x' });
      await rotateAudit(engine.auditFile, keeping);
      await until('requests are refused', async () => {
        const answer = await root.write('cubbyhole/refused', { value: 'x' }).then(
          () => 'taken',
          (error: { status: number }) => error.status,
        );
        return answer === 500 ? true : { not: answer };
      });
      await expect(root.read('cubbyhole/before')).rejects.toMatchObject({ status: 500 });
      expect((await engine.client.health()).code).toBe(200);
      expect(readFileSync(`${engine.auditFile}.1`, 'utf8')).toContain('cubbyhole/before');
      isShipped = true;
      await rotateAudit(engine.auditFile, keeping);
      await root.write('cubbyhole/after', { value: 'x' });
      expect(await engine.audit()).toContain('cubbyhole/after');
    } finally {
      await engine.stop();
    }
  },
);

test('the growth rate is that of the last hour, across rotated logs', () => {
  const rate = new GrowthRate();
  rate.note(1_000_000, 0);
  expect(rate.perSecond(59_999)).toBeNull();
  rate.note(1_060_000, 60_000);
  expect(rate.perSecond(60_000)).toBe(1_000);
  rate.note(60_000, 120_000);
  expect(rate.perSecond(120_000)).toBe(1_000);
  for (let minute = 3; minute <= 120; minute += 1) rate.note(60_000, minute * 60_000);
  expect(rate.perSecond(120 * 60_000)).toBe(0);
});
