import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, createServer as createTcpServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocketServer } from 'ws';
import { newSshKeyPair, SshPool } from '../../../../../src/channel/index.js';
import { tunnelAddress, webSocketStream } from '../../../../../src/cloud-clients/aws/sdk-tunnel.js';
import { tunnelServer } from '../../../../support/aws/tunnel-server.js';
import { HAS_SSHD, Sshd } from '../../../../support/channel/sshd.js';
import { temporaryDir } from '../../../../support/state/temporary-dir.js';

const ENDPOINT = {
  id: 'eice-0123456789abcdef0',
  dnsName: 'eice-0123.fips.ec2-instance-connect-endpoint.eu-west-1.amazonaws.com',
};

describe('a tunnel through an Instance Connect endpoint', () => {
  afterEach(() => vi.unstubAllEnvs());

  it('is requested for port 22 of one machine, with the caller’s signature, which lasts a minute', async () => {
    vi.stubEnv('AWS_ACCESS_KEY_ID', 'tests');
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'of-no-use-elsewhere');
    vi.stubEnv('AWS_SESSION_TOKEN', 'a/session+token=');
    const { protocol, host, pathname, searchParams } = await tunnelAddress(
      { region: 'eu-west-1' },
      ENDPOINT,
      '10.20.1.17',
    );
    expect([protocol, host, pathname]).toEqual(['wss:', ENDPOINT.dnsName, '/openTunnel']);
    expect(Object.fromEntries(searchParams)).toMatchObject({
      instanceConnectEndpointId: ENDPOINT.id,
      privateIpAddress: '10.20.1.17',
      remotePort: '22',
      'X-Amz-Expires': '60',
      'X-Amz-Security-Token': 'a/session+token=',
      'X-Amz-Credential': expect.stringMatching(/^tests\/\d{8}\/eu-west-1\/ec2-instance-connect\/aws4_request$/),
      'X-Amz-Signature': expect.stringMatching(/^[0-9a-f]{64}$/),
    });
  });

  it.runIf(HAS_SSHD)(
    'leads to the agent, still checks the pinned host key, and keeps no process alive when it is idle',
    async () => {
      const sshd = await Sshd.start();
      const path = join(await temporaryDir(), 'agent.sock');
      const agent = createServer((_, response) => response.end(JSON.stringify({ said: 'x'.repeat(100_000) })));
      await new Promise<void>((listening) => agent.listen(path, listening));
      const tunnels = await tunnelServer(sshd.target.port ?? 0);
      const pool = new SshPool();
      onTestFinished(async () => {
        await pool.close();
        tunnels.close();
        agent.close();
      });
      const dial = () => webSocketStream(tunnels.url);
      const channel = pool.channel({ ...sshd.target, host: '10.20.1.17', dial }, path);
      for (const turn of [1, 2]) {
        const { status, body } = await channel.request({ method: 'GET', path: '/v1/status' });
        expect([status, (body as { said: string }).said.length]).toEqual([200, 100_000]);
        expect(tunnels.asked).toHaveLength(turn);
      }
      const other = await Sshd.start();
      const wrong = pool.channel({ ...sshd.target, hostKey: other.target.hostKey, dial }, path);
      await expect(wrong.request({ method: 'GET', path: '/v1/status' })).rejects.toMatchObject({
        code: 'QRT-HOST-KEY',
      });
    },
  );

  it.each([
    ['says nothing', () => undefined],
    ['hangs up', (socket: Socket) => socket.end()],
  ])('to a machine that %s fails the request, and not the process', async (_, behave) => {
    const machine = createTcpServer(behave).listen(0, '127.0.0.1');
    await once(machine, 'listening');
    const tunnels = await tunnelServer((machine.address() as AddressInfo).port);
    onTestFinished(() => {
      tunnels.close();
      machine.close();
    });
    const { privateKey, publicKey: hostKey } = await newSshKeyPair('test');
    const target = {
      host: '10.20.1.17',
      user: 'operator',
      privateKey,
      hostKey,
      dial: () => webSocketStream(tunnels.url),
    };
    await expect(new SshPool().engine(target, '/agent.sock')).rejects.toThrow(/handshake/);
  });

  it('closes when its connection is reset', async () => {
    const endpoint = new WebSocketServer({ host: '127.0.0.1', port: 0 });
    endpoint.on('connection', (tunnel, { socket }) => tunnel.once('message', () => socket.resetAndDestroy()));
    await once(endpoint, 'listening');
    onTestFinished(() => endpoint.close());
    const stream = await webSocketStream(new URL(`ws://127.0.0.1:${(endpoint.address() as AddressInfo).port}/`));
    stream.resume().write('SSH-2.0');
    await expect.poll(() => stream.destroyed, { timeout: 5_000 }).toBe(true);
  });

  it('fails with an error that says so when it does not open', async () => {
    await expect(webSocketStream(new URL('ws://127.0.0.1:9/openTunnel'))).rejects.toThrow(
      '127.0.0.1:9 opened no tunnel',
    );
  });
});
