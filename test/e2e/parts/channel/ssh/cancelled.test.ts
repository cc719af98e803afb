import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { relayToEngine } from '../../../../../src/agent/http/relay.js';
import { SshPool } from '../../../../../src/channel/index.js';
import { webSocketStream } from '../../../../../src/cloud-clients/aws/sdk-tunnel.js';
import { Connections } from '../../../../../src/engine/client/connections.js';
import { tunnelServer } from '../../../../support/aws/tunnel-server.js';
import { HAS_SSHD, Sshd } from '../../../../support/channel/sshd.js';
import { Authority } from '../../../../support/engine/authority.js';
import { temporaryDir } from '../../../../support/state/temporary-dir.js';

const request = fc.record({
  to: fc.constantFrom('agent', 'engine', 'engine', 'untrusted engine'),
  path: fc.constantFrom('/small', '/large', '/close', '/reset', '/silent'),
  startMs: fc.noBias(fc.nat(100)),
  cancelMs: fc.noBias(fc.nat(700)),
});

// Vitest fails the run on an uncaught error, which would end a command or the provider.
test.runIf(HAS_SSHD)(
  'requests through a tunnel that end at any moment crash nothing and leave nothing open',
  async () => {
    const [sshd, dir, ca] = [await Sshd.start(), await temporaryDir(), await Authority.create('test')];
    const [agentSocket, engineSocket] = [join(dir, 'agent.sock'), join(dir, 'engine.sock')];
    const answer: RequestListener = ({ url, socket }, response) => {
      if (url === '/reset') return void socket.destroy();
      if (url === '/close') response.setHeader('connection', 'close');
      if (url !== '/silent') response.end(JSON.stringify('x'.repeat(url === '/large' ? 300_000 : 1)));
    };
    const engine = createTlsServer(await ca.issue('engine', ['127.0.0.1']), answer).listen(engineSocket);
    const agent = createServer(answer).listen(agentSocket);
    relayToEngine(agent, '127.0.0.1', () => ({ path: engineSocket }));
    await once(agent, 'listening');
    const endpoint = await tunnelServer(sshd.target.port ?? 0);
    onTestFinished(() => {
      for (const server of [endpoint, agent, engine]) server.close();
    });
    const tunnels: Duplex[] = [];
    const dial = async () => tunnels[tunnels.push(await webSocketStream(endpoint.url)) - 1] as Duplex;
    const [pool, target] = [new SshPool(), { ...sshd.target, dial }];

    const send = async (to: string, path: string, signal: AbortSignal) => {
      if (to === 'agent') return await pool.channel(target, agentSocket).request({ method: 'GET', path, signal });
      const relay = () => pool.engine(target, agentSocket, 'test:1');
      const client = new Connections('https://127.0.0.1:8200', to === 'engine' ? { ca: ca.pem } : {}, relay);
      return await client.send({ method: 'GET', path, headers: {}, body: null, signal }).finally(() => client.close());
    };
    for (const round of fc.sample(fc.array(request, { minLength: 1, maxLength: 5 }), { seed: 1, numRuns: 20 })) {
      await Promise.allSettled(
        round.map(({ to, path, startMs, cancelMs }) =>
          delay(startMs).then(() => send(to, path, AbortSignal.timeout(cancelMs))),
        ),
      );
    }
    expect(await send('engine', '/small', AbortSignal.timeout(30_000))).toMatchObject({ status: 200, text: '"x"' });
    await expect.poll(() => tunnels.filter(({ destroyed }) => !destroyed).length, { timeout: 20_000 }).toBe(0);
  },
);
