import type { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { probeServer } from '../../../../src/agent/http/probe.js';
import { ensureKeys } from '../../../../src/agent/keys/keys.js';
import { PORTS } from '../../../../src/schema/index.js';
import { type FakeEngine, fakeNode } from '../../../support/agent/fake-node.js';
import { IDENTITY } from '../../../support/agent/machine.js';
import { ONLY_RSA } from '../../../support/clouds/front.js';

const ADDRESS = '127.64.205.7';

/** Starts the probe server of a node whose engine gives these answers, and returns a function that requests a path. */
async function probed(engine: FakeEngine, admitted: boolean) {
  const { node } = fakeNode(engine, { identity: { ...IDENTITY, address: ADDRESS } });
  ensureKeys(node.home, IDENTITY.machine_id);
  await node.supervisor.start();
  node.memory.update({ admitted });
  const server = probeServer(node);
  await once(server, 'listening');
  onTestFinished(async () => {
    server.closeAllConnections();
    await new Promise((closed) => server.close(closed));
  });
  return async (path: string): Promise<{ code: number | undefined; body: string }> => {
    const outgoing = request({ host: ADDRESS, port: PORTS.probe, path, rejectUnauthorized: false, agent: false });
    outgoing.end();
    const [answer] = await once(outgoing, 'response');
    return { code: answer.statusCode, body: await text(answer) };
  };
}

const answering = (code: number): FakeEngine => ({ health: async () => ({ code }) });
const SILENT: FakeEngine = { health: () => Promise.reject(new Error('no answer')) };

describe('/ready', () => {
  it.each([200, 429, 473])('says yes on an admitted node whose engine serves (health %i)', async (code) => {
    expect(await (await probed(answering(code), true))('/ready')).toMatchObject({ code: 200 });
  });

  it.each([472, 474, 501, 503, 530])('says no on an admitted node whose engine does not (health %i)', async (code) => {
    expect(await (await probed(answering(code), true))('/ready')).toMatchObject({ code: 503 });
  });

  it('says no while the engine does not answer', async () => {
    expect(await (await probed(SILENT, true))('/ready')).toMatchObject({ code: 503 });
  });

  it('says no before the node has passed the trust gate, whatever the engine says', async () => {
    expect(await (await probed(answering(200), false))('/ready')).toMatchObject({ code: 503 });
  });

  it.each([
    { node: 'serves', engine: answering(429), admitted: true, code: 200 },
    { node: 'is withdrawn', engine: answering(429), admitted: false, code: 404 },
    { node: 'is sealed', engine: answering(503), admitted: true, code: 503 },
    { node: 'does not answer', engine: SILENT, admitted: true, code: 503 },
  ])('answers $code to a load balancer that can drain, if the node $node', async ({ engine, admitted, code }) => {
    expect(await (await probed(engine, admitted))('/ready?drainingcode=404')).toMatchObject({ code });
  });
});

describe("a cloud's health checks", () => {
  const CHECKER = '127.64.205.8';

  it('get an RSA certificate, and everybody else the certificate of the machine', async () => {
    const balancer = { checks: [`${CHECKER}/32`] };
    const { node } = fakeNode(SILENT, { identity: { ...IDENTITY, address: ADDRESS, balancer } });
    ensureKeys(node.home, IDENTITY.machine_id);
    const server = probeServer(node);
    await once(server, 'listening');
    onTestFinished(() => new Promise<void>((closed) => server.close(() => closed())));
    const shown = async (localAddress: string, options: object) => {
      const target = { host: ADDRESS, port: PORTS.probe, path: '/live', rejectUnauthorized: false, agent: false };
      const [answer] = await once(request({ ...target, localAddress, ...options }).end(), 'response');
      const certificate: X509Certificate = answer.socket.getPeerX509Certificate();
      expect([await text(answer), certificate.verify(certificate.publicKey)]).toEqual(['live\n', true]);
      return certificate.publicKey.asymmetricKeyType;
    };
    expect(await shown(CHECKER, ONLY_RSA)).toBe('rsa');
    expect(await shown(ADDRESS, {})).toBe('ec');
    await expect(shown(ADDRESS, ONLY_RSA)).rejects.toThrow('handshake failure');
  });
});

describe('/live', () => {
  it.each([
    ['is sealed', answering(503)],
    ['does not answer', SILENT],
  ])('says yes when the engine %s: an unreachable seal key must not get nodes replaced', async (_, engine) => {
    expect(await (await probed(engine, false))('/live')).toMatchObject({ code: 200 });
  });
});

describe('/metrics', () => {
  it('has metrics of agent and engine in the Prometheus format, also when the engine does not answer', async () => {
    const { code, body } = await (await probed(SILENT, true))('/metrics');
    expect(code).toBe(200);
    expect(body).toContain('\nquorate_engine_up 0\n');
    expect(body).toContain('\nquorate_admitted 1\n');
    expect(body).toMatch(/^process_resident_memory_bytes \d+$/m);
  });

  it('is the only path beside the two probes', async () => {
    expect(await (await probed(SILENT, true))('/v1/status')).toMatchObject({ code: 404 });
  });
});
