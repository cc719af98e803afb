import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { Observer } from '../../../../src/agent/watch/observer.js';
import { PathWatch } from '../../../../src/agent/watch/path-watch.js';
import { type ProbeResult, type ProbeTarget, probePort } from '../../../../src/agent/watch/probe-port.js';
import { fakeNode } from '../../../support/agent/fake-node.js';
import { CONFIGURATION, IDENTITY } from '../../../support/agent/machine.js';

const S = 1_000;

describe('a probe', () => {
  async function at(server: Server, protocol: ProbeTarget['protocol']): Promise<ProbeTarget> {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    return { host: '127.0.0.1', port: (server.address() as AddressInfo).port, protocol };
  }

  test('sends more than a jumbo frame, and reads the cluster id', async () => {
    let received = 0;
    const server = createHttpServer(({ socket }, response) => {
      received = socket.bytesRead;
      response.writeHead(429).end('{"cluster_id":"ours"}');
    });
    expect(await probePort(await at(server, 'http'), 20 * S)).toEqual({ failure: null, code: 429, clusterId: 'ours' });
    expect(received).toBeGreaterThan(9_000);
  });

  test('tells a closed port, a stalled connection and another program apart', async () => {
    const closed = createServer();
    const target = await at(closed, 'tcp');
    await once(closed.close(), 'close');
    const silent = await at(
      createServer((socket) => socket.on('error', () => undefined).resume()),
      'https',
    );
    const results = [
      await probePort(target, 20 * S),
      await probePort(silent, S),
      await probePort(await at(createHttpServer(), 'https'), 20 * S),
    ];
    expect(results.map(({ failure }) => failure)).toEqual(['refused', 'stalled', 'foreign']);
  });
});

/** An admitted node on a server with one peer. `answers` has what differs from a working port. */
function watched() {
  const identity = { ...IDENTITY, address: '192.0.2.1:8210', services: { port: 8200, named: false } };
  const { node } = fakeNode({}, { identity });
  const peers = [{ id: 'b', address: '192.0.2.2:8210' }];
  node.memory.update({ admitted: true, configuration: { ...CONFIGURATION, peers } });
  const answers: Record<string, ProbeResult> = {};
  let now = 0;
  const probe = async ({ host, port }: ProbeTarget) =>
    answers[`${host}:${port}`] ?? { failure: null, code: 429, clusterId: 'ours' };
  const watch = new PathWatch(node, probe, () => now);
  return {
    node,
    answers,
    observer: new Observer(node, () => now, watch),
    toPeer: (path: string) => watch.paths.find((one) => one.to === 'b' && one.path === path),
    async pass(seconds: number, stepMs = 2 * S) {
      for (const end = now + seconds * S; now < end; ) {
        now += stepMs;
        await watch.poll();
      }
    },
  };
}

describe('the watch of paths', () => {
  test('reports for how long a port has failed, and its return at the next poll', async () => {
    const { answers, toPeer, pass } = watched();
    await pass(10);
    answers['192.0.2.2:8211'] = { failure: 'dropped' };
    await pass(22);
    expect(toPeer('cluster')).toMatchObject({ failure: 'dropped', for_ms: 20 * S, age_ms: 0, worked: true });
    answers['192.0.2.2:8211'] = { failure: null };
    await pass(2);
    expect(toPeer('cluster')).toMatchObject({ failure: null, for_ms: 0 });
  });

  test('claims nothing about a time in which it did not run', async () => {
    const { toPeer, pass } = watched();
    await pass(32);
    expect(toPeer('api')?.for_ms).toBe(30 * S);
    await pass(60, 60 * S);
    expect(toPeer('api')?.for_ms).toBe(0);
  });

  test("expects its own cluster on the clients' port, and only while the node behind it answers", async () => {
    const { answers, toPeer, pass } = watched();
    answers['192.0.2.2:8200'] = { failure: null, code: 200, clusterId: 'another' };
    await pass(4);
    expect(toPeer('clients')).toMatchObject({ failure: 'foreign', worked: false });
    answers['192.0.2.2:8210'] = { failure: 'refused' };
    await pass(12);
    expect(toPeer('clients')).toBeUndefined();
  });
});

test('a check without a result is overdue only after the engine has served for that long', async () => {
  const { answers, observer, pass } = watched();
  const replication = () => observer.report().unknown.find(({ check }) => check === 'replication');
  answers['192.0.2.1:8210'] = { failure: null, code: 503 };
  await pass(600);
  answers['192.0.2.1:8210'] = { failure: null, code: 429 };
  await pass(60);
  expect(replication()).toMatchObject({ overdue: false });
  await pass(90);
  expect(replication()).toMatchObject({ overdue: true });
  observer.checked('replication');
  expect(replication()).toBeUndefined();
});
