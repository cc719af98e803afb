import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { request } from 'node:https';
import { type AddressInfo, connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { type ConnectionOptions, connect as connectTls } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { auditSocketSetting } from '../../../../src/cluster/settings/audit-sockets.js';
import { additionsOf } from '../../../../src/engine/index.js';
import type { EngineOptions, EngineRelease } from '../../../../src/schema/index.js';
import { type Bootstrapped, bootstrapped } from '../../../support/agent/bootstrapped.js';
import { CONFIGURATION } from '../../../support/agent/machine.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { hasVault, testEngine } from '../../../support/engine/test-engine.js';
import { EVERYTHING } from '../../../support/everything.js';
import { until } from '../../../support/until.js';

const RELEASES: readonly EngineRelease[] = EVERYTHING
  ? [
      { name: 'vault', version: '1.19.0' },
      { name: 'vault', version: '2.0.1' },
    ]
  : [
      { name: 'openbao', version: '2.7.2' },
      { name: 'vault', version: '1.21.4' },
    ];
/** The test connects from here when it plays the user's own proxy. */
const PROXY = '127.97.0.9';

/** Servers for metrics and audit lines, and what they have received. */
async function collectors() {
  const heard = { statsd: '', dogstatsd: '', statsite: '', audit: '' };
  const udp = (['statsd', 'dogstatsd'] as const).map((name) =>
    createSocket('udp4', (data) => (heard[name] += data)).bind(0, '127.0.0.1'),
  );
  const tcp = (['statsite', 'audit'] as const).map((name) =>
    createServer((socket) => socket.on('data', (data) => (heard[name] += data)).on('error', () => undefined)).listen(
      0,
      '127.0.0.1',
    ),
  );
  const all = [...udp, ...tcp];
  await Promise.all(all.map((server) => once(server, 'listening')));
  const [statsd, dogstatsd, statsite, audit] = all.map((one) => `127.0.0.1:${(one.address() as AddressInfo).port}`);
  return { heard, statsd, dogstatsd, statsite, audit, close: () => all.map((server) => server.close()) };
}

describe.each(RELEASES.filter(({ name, version }) => name === 'openbao' || hasVault(version)))(
  'the options of a real $name $version',
  (release) => {
    let cluster: Bootstrapped;
    let servers: Awaited<ReturnType<typeof collectors>>;
    let options: EngineOptions;
    let host: string;
    let token: string;

    const deliver = (given: EngineOptions) =>
      cluster.machine.agent.configure({
        configuration: { ...CONFIGURATION, engine: release, peers: [], additions: additionsOf(given, release) },
      });
    const unseal = async () => {
      await cluster.machine.agent.unseal({ key: cluster.share });
      await until('it leads', async () => ((await cluster.port.health()).code === 200 ? true : { not: 'yet' }));
    };
    const file = () => cluster.machine.read(cluster.machine.home.configuration);
    const log = () => cluster.machine.read(cluster.machine.home.engineLog);

    interface Way {
      readonly from?: string;
      /** Sent before TLS begins. */
      readonly first?: string;
      readonly headers?: Record<string, string>;
      readonly tls?: ConnectionOptions;
    }
    const send = async (path: string, { from = '127.0.0.1', first = '', headers = {}, tls }: Way = {}) => {
      const socket = connect({ host, port: 8200, localAddress: from });
      socket.write(first);
      await once(socket, 'connect');
      const ca = cluster.machine.read(cluster.machine.home.tls.serverCa);
      const createConnection = () => connectTls({ socket, host, ca, ...tls });
      const sent = request({
        host,
        path: `/v1/${path}`,
        headers: { ...headers, 'x-vault-token': token },
        createConnection,
      });
      const [response] = await once(sent.end(), 'response');
      return { headers: response.headers, body: await text(response) };
    };
    /** The client's address as the further audit device has it. */
    const seenAs = async (way: Way) => {
      const path = `secret/${crypto.randomUUID()}`;
      await send(path, way);
      const line = await until('it is audited', async () => {
        const lines = servers.heard.audit.split('\n').slice(0, -1);
        return lines.find((one) => one.includes(path)) ?? { not: lines.length };
      });
      return JSON.parse(line).request.remote_address;
    };

    beforeAll(async () => {
      servers = await collectors();
      options = {
        log_level: 'debug',
        log_format: 'json',
        default_lease_ttl: 600,
        max_lease_ttl: 3600,
        max_request_size: 1024 ** 2,
        max_request_duration: 45,
        tls_min_version: 'tls13',
        telemetry: {
          statsd_address: servers.statsd,
          statsite_address: servers.statsite,
          dogstatsd_address: servers.dogstatsd,
          dogstatsd_tags: ['team:keys'],
        },
        forwarded_for: { from: [`${PROXY}/32`, '192.0.2.0/24'], hop_skips: 1 },
        proxy_protocol: { from: [PROXY] },
        user_lockout: { userpass: { threshold: 2, duration: 600, counter_reset: 600 } },
        response_headers: { default: { 'X-Team': 'keys' }, '4xx': { 'X-Help': 'ask us' } },
        audit_devices: {
          collector: { address: `tcp://${servers.audit}` },
          absent: { address: 'unix:///nothing/here' },
        },
        configuration: [
          'enable_response_header_raft_node_id = true',
          'listener "tcp" { telemetry { unauthenticated_metrics_access = true } }',
          'storage "raft" { trailing_logs = 12345 }',
          'telemetry { metrics_prefix = "ours" }',
        ].join('\n'),
      };
      cluster = await bootstrapped(await testEngine(release.version, release.name), release);
      host = (await cluster.machine.agent.status()).identity.address;
      await deliver(options);
      await cluster.machine.agent.restart();
      await unseal();
      await auditSocketSetting({ ...spec(THREE), engine: release, engine_options: options }).mend(cluster.root);
      token = (await cluster.root.token.create({ policies: ['default'] })).client_token;
    }, 300_000);
    afterAll(async () => {
      await cluster?.stop();
      servers?.close();
    }, 30_000);

    it('are all known to it, and its log is JSON of the level', () => {
      const lines = log().split('\n');
      expect(lines.filter((line) => line.includes('unsupported field') && !line.includes('disable_mlock'))).toEqual([]);
      expect(lines.some((line) => line.startsWith('{"@level":"debug"'))).toBe(true);
    });

    it('set the default and the longest lease', async () => {
      const lease = async (ttl?: string) =>
        (await cluster.root.token.create({ policies: ['default'], ...(ttl && { ttl }) })).lease_duration;
      expect([await lease(), await lease('5h')]).toEqual([600, 3600]);
    });

    it('limit requests', async () => {
      const large = { a: 'x'.repeat(600_000), b: 'x'.repeat(600_000) };
      await expect(cluster.root.write('sys/tools/hash', large)).rejects.toThrow(/answered 413|too large/);
      expect(log()).toMatch(/Listener 1: .*max_request_duration: "45s"/);
      await expect(send('sys/health', { tls: { maxVersion: 'TLSv1.2' } })).rejects.toThrow(/protocol version/);
    });

    it('send metrics to each server', async () => {
      await expect.poll(() => servers.heard.statsd).toContain('ours.');
      await expect.poll(() => servers.heard.statsite).toContain('ours.');
      await expect.poll(() => servers.heard.dogstatsd).toContain('team:keys');
    });

    it('take the word of the own proxy about its client, and of nobody else', async () => {
      const headers = { 'x-forwarded-for': '198.51.100.7, 198.51.100.8' };
      const first = `PROXY TCP4 198.51.100.9 ${host} 5000 8200\r\n`;
      expect(await seenAs({ from: PROXY, headers })).toBe('198.51.100.7');
      expect(await seenAs({ from: PROXY, first })).toBe('198.51.100.9');
      expect(await seenAs({ from: PROXY })).toBe(PROXY);
      expect(await seenAs({ headers })).toBe('127.0.0.1');
      expect(await seenAs({ first })).toBe('127.0.0.1');
      // The agent's relay of redirected clients.
      expect(await seenAs({ from: '127.0.0.2', first })).toBe('198.51.100.9');
    });

    it('lock users out', async () => {
      const { root, port } = cluster;
      await root.auth.enable('userpass', { type: 'userpass' });
      await root.write('auth/userpass/users/app', { password: 'right' });
      const logIn = (password: string) => port.write('auth/userpass/login/app', { password });
      await logIn('right');
      for (const _ of [1, 2]) await expect(logIn('wrong')).rejects.toThrow();
      await expect(logIn('right')).rejects.toThrow(/permission denied/);
    });

    it('add headers, and the own configuration to each of its places', async () => {
      expect((await send('sys/health')).headers).toMatchObject({
        'x-team': 'keys',
        'x-vault-raft-node-id': cluster.id,
      });
      expect((await send('secret/none')).headers).toMatchObject({ 'x-help': 'ask us' });
      expect((await send('sys/metrics')).body).toContain('Gauges');
      // OpenBao 2.7 shortens its log by itself, and does not hand this number to the library that prints it.
      if (release.name === 'vault') expect(log()).toContain('TrailingLogs:0x3039');
    });

    it('that it refuses do not reach its file before the restart, which it survives with the former ones', async () => {
      const { agent } = cluster.machine;
      const before = file();
      await deliver({ ...options, configuration: 'cache_size = "many"' });
      expect(file()).toBe(before);
      await expect(agent.restart()).rejects.toMatchObject({
        code: 'QRT-ENGINE-OPTIONS',
        message: expect.stringContaining('parsing "many"'),
      });
      await unseal();
      expect(file()).toBe(before);
      expect((await agent.status()).configuration.restart_needed).toBe(true);
      await deliver(options);
      expect((await agent.status()).configuration.restart_needed).toBe(false);
    });

    it('that are taken out are gone after a restart, and a longest lease alone is enough', async () => {
      await deliver({ max_lease_ttl: 7200 });
      await cluster.machine.agent.restart();
      await unseal();
      await auditSocketSetting({ ...spec(THREE), engine: release }).mend(cluster.root);
      expect(Object.values(await cluster.root.audit.list()).map(({ type }) => type)).not.toContain('socket');
      expect((await cluster.root.token.create({ policies: ['default'] })).lease_duration).toBe(7200);
      expect((await cluster.machine.agent.status()).configuration.restart_needed).toBe(false);
    });
  },
);
