import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { EngineClient } from '../../../src/engine/index.js';
import { HAS_POSTGRES, Postgres, WITHOUT_POSTGRES } from '../../support/configuration/postgres.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { freezeEngine } from '../../support/labs/machines.js';
import { mainOf } from '../../support/labs/main-of.js';
import { engineOf } from '../../support/labs/openbao.js';
import { until } from '../../support/until.js';

describe.runIf(HAS_POSTGRES).each([
  ['vault', 'shamir'],
  ['openbao', 'peers'],
] as const)(`a leader of %s with the seal %s${WITHOUT_POSTGRES}`, (engine, seal) => {
  let lab: Lab;
  let access: LabAccess;
  let postgres: Postgres;
  let dir: string;
  const sockets: Socket[] = [];
  const collector = createServer((socket) => sockets.push(socket.on('error', () => undefined).resume()));

  const stepDown = () => lab.quorate(['node', 'step-down', lab.environment, '--json']);
  const leader = () =>
    until(
      'three voters serve',
      async () => {
        const { nodes } = await lab.status();
        const active = nodes.find(({ state }) => state === 'active');
        if (!active || nodes.filter(({ state }) => state === 'standby').length < 2) return { not: nodes };
        const agent = await access.cluster.platform.agent(active.id);
        return { id: active.id, agent, admin: await access.admin(active.address) };
      },
      120_000,
    );
  /** Keeps a request open until the test ends, as a client that retries does. */
  const keepOpen = async (admin: EngineClient, target: string, body?: object) => {
    const client = new AbortController();
    const request = { method: body ? 'POST' : 'GET', path: target, body } as const;
    const send = (): void =>
      void admin.answer(request, { signal: client.signal, deadlineMs: 300_000 }).then(
        () => setTimeout(send, 100),
        () => undefined,
      );
    onTestFinished(() => client.abort());
    send();
    await until('the request is open', async () => {
      const open = await admin.system.openRequests();
      return open.some((one) => one.path === target) || { not: open };
    });
  };

  beforeAll(async () => {
    dir = mkdtempSync(path.join(tmpdir(), 'blocked-'));
    collector.listen(`${dir}/audit`);
    const script = `#!/bin/sh\nwhile [ -e ${dir}/hang ]; do sleep 1; done\n`;
    writeFileSync(`${dir}/plugin`, script, { mode: 0o755 });
    const sha256 = createHash('sha256').update(script).digest('hex');
    const options = `{ logLevel: process.env['LEVEL'], auditDevices: { collector: { address: 'unix://${dir}/audit' } } }`;
    const props = {
      engine: engineOf(engine).replace(/\)$/, `, ${options})`),
      seal: `Seal.${seal}()`,
      image: JSON.stringify({ plugins: [{ type: 'database', name: 'hung', path: `${dir}/plugin`, sha256 }] }),
    };
    lab = Lab.create({ label: 'blocked', main: (environment) => mainOf([{ environment }], props) });
    access = new LabAccess(lab);
    postgres = await Postgres.start();
    await postgres.sql("CREATE ROLE engine LOGIN PASSWORD 'password'");
    await lab.deploy();
    const { admin } = await leader();
    for (const mount of ['team/orders', 'external']) await admin.mounts.enable(mount, { type: 'database' });
    await admin.write('team/orders/config/db', {
      plugin_name: 'postgresql-database-plugin',
      allowed_roles: '*',
      connection_url: `postgresql://engine:password@127.0.0.1:${postgres.port}/app?sslmode=disable`,
    });
    await admin.write('team/orders/roles/app', { db_name: 'db', creation_statements: 'SELECT pg_sleep(300)' });
  });
  afterAll(async () => {
    collector.close();
    for (const socket of sockets) socket.destroy();
    await postgres.remove();
    await access.close();
    await lab.remove();
    rmSync(dir, { recursive: true });
  });

  test('stays while requests wait for a database and a plugin, and names their mounts', async () => {
    const { id, admin } = await leader();
    writeFileSync(`${dir}/hang`, '');
    onTestFinished(() => rmSync(`${dir}/hang`));
    await keepOpen(admin, 'team/orders/creds/app');
    await keepOpen(admin, 'external/config/db', { plugin_name: 'hung' });
    expect((await stepDown()).text).toMatch(/QRT-LEADER-BUSY.* 2 requests to external\/\w*, team\/orders/s);
    expect((await leader()).id).toBe(id);
  });

  test('is neither refused nor restarted when it is merely slow', async () => {
    const { id, admin } = await leader();
    let isSlow = true;
    const starve = async () => {
      for (; isSlow; await delay(200)) await freezeEngine(access, id, () => delay(300));
    };
    const write = async () => {
      for (; isSlow; await delay(50)) await admin.write('cubbyhole/load', { a: 1 }).catch(() => undefined);
    };
    const [{ exitCode, text }] = await Promise.all([stepDown().finally(() => (isSlow = false)), starve(), write()]);
    expect(exitCode, text).toBe(0);
    expect(text).not.toContain('restart');
  });

  test('is restarted if a request blocks its step-down unseen, as under an older policy, and comes back', async () => {
    const { id, admin } = await leader();
    const policy = (await admin.policies.get('quorate-operator')) ?? '';
    await admin.write('sys/policies/acl/quorate-operator', { policy: policy.replace('sys/in-flight-req', 'unused') });
    await keepOpen(admin, 'team/orders/creds/app');
    const { exitCode, stdout, text } = await stepDown();
    expect(exitCode, text).toBe(0);
    expect(stdout).toMatch(/"restarted": ?true/);
    expect((await leader()).id).not.toBe(id);
  });

  test('is not restarted by a deploy while a request waits', async () => {
    const { id, admin } = await leader();
    await keepOpen(admin, 'team/orders/creds/app');
    const { text } = await lab.tryDeploy({ variables: { LEVEL: 'debug' } });
    expect(text).toMatch(/QRT-LEADER-BUSY.*team\/orders\//s);
    expect((await leader()).id).toBe(id);
  });

  // OpenBao cancels its requests when it shuts down.
  if (engine === 'vault')
    test('is killed by its agent if a request blocks a restart', async () => {
      const { admin, agent } = await leader();
      await keepOpen(admin, 'team/orders/creds/app');
      await agent.restart();
      expect((await agent.logs({ lines: 50 }))?.agent.lines.join()).toContain('blocked in its shutdown');
      await lab.deploy({ LEVEL: 'debug' });
    });

  test('steps down, or stays with a known error, while an audit socket blocks', async () => {
    const { admin } = await leader();
    for (const socket of sockets) socket.pause();
    collector.on('connection', (socket) => socket.pause());
    const large = Object.fromEntries(Array.from({ length: 450 }, (_, index) => [`${index}`.padEnd(1_000, 'k'), 'v']));
    await expect(admin.write('cubbyhole/large', large, { deadlineMs: 1_500 })).rejects.toMatchObject({
      kind: 'timeout',
    });
    const { exitCode, text } = await stepDown();
    if (exitCode !== 0) expect(text).toMatch(/QRT-(LEADER-BUSY|MEMBERSHIP-UNREADABLE|AUDIT)/);
    await until(
      'a leader writes',
      async () => {
        const active = (await lab.status()).nodes.find(({ state }) => state === 'active');
        if (!active) return { not: 'no leader' };
        return await (await access.plain(active.address)).writeThrough().then(
          () => true,
          (error: unknown) => ({ not: error }),
        );
      },
      120_000,
    );
  });
});
