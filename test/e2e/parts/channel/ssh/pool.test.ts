import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { Duplex } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  type AgentChannel,
  AgentUnreachable,
  newSshKeyPair,
  SshPool,
  SshSession,
  type SshTarget,
} from '../../../../../src/channel/index.js';
import { Connections } from '../../../../../src/engine/client/connections.js';
import { QuorateError, reasonOf } from '../../../../../src/schema/index.js';
import { HAS_SSHD, Sshd } from '../../../../support/channel/sshd.js';
import { temporaryDir } from '../../../../support/state/temporary-dir.js';

/**
 * An agent that answers with the requested path; /silence gets no answer, and /held gets one after a request for
 * /release.
 */
async function agentSocket(): Promise<{ path: string; asked: string[] }> {
  const path = join(await temporaryDir(), 'agent.sock');
  const asked: string[] = [];
  const held: (() => void)[] = [];
  const server = createHttpServer((request, response) => {
    const { url = '' } = request;
    asked.push(url);
    const answer = () => response.end(JSON.stringify({ path: url }));
    if (url === '/held') return held.push(answer);
    if (url === '/release') for (const release of held) release();
    return url === '/silence' ? undefined : answer();
  });
  await new Promise<void>((listening) => server.listen(path, listening));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return { path, asked };
}

function pool(): SshPool {
  const made = new SshPool();
  onTestFinished(() => made.close());
  return made;
}

const ask = (channel: AgentChannel, path = '/v1/status', timeoutMs = 5_000) =>
  channel.request({ method: 'GET', path, timeoutMs });
const failure = (work: Promise<unknown>) =>
  work.then(
    () => new Error('it did not fail'),
    (error: unknown) => error,
  );

describe.skipIf(!HAS_SSHD)('an agent behind a real SSH server', () => {
  it('tells the end of a connection to the engine that is given up with something unread', async () => {
    const sshd = await Sshd.start();
    const path = join(await temporaryDir(), 'agent.sock');
    const agent = createHttpServer().on('connect', (_, engine) => engine.end('HTTP/1.1 200 OK\r\n\r\nunread'));
    await new Promise<void>((listening) => agent.listen(path, listening));
    onTestFinished(() => void agent.close());
    const connection = await pool().engine(sshd.target, path);
    const closed = once(connection, 'close');
    connection.destroy();
    await closed;
  });

  it('answers over the forwarded socket, and all exchanges with one machine share one connection', async () => {
    const [sshd, agent] = [await Sshd.start(), await agentSocket()];
    const channels = pool();
    const at = (path: string) => ask(channels.channel(sshd.target, agent.path), path);
    const replies = [...(await Promise.all([at('/a'), at('/b'), at('/c')])), await at('/d')];
    expect(replies.map(({ body }) => body)).toEqual(['/a', '/b', '/c', '/d'].map((path) => ({ path })));
    expect(sshd.logins()).toBe(1);
  });

  it('gets no request when the server shows another host key; the error names both fingerprints', async () => {
    const [sshd, agent] = [await Sshd.start(), await agentSocket()];
    const other = await newSshKeyPair('another machine');
    const target: SshTarget = { ...sshd.target, hostKey: other.publicKey };
    const error = await failure(ask(pool().channel(target, agent.path)));
    expect(error).toBeInstanceOf(QuorateError);
    expect(error).toMatchObject({ code: 'QRT-HOST-KEY' });
    expect(reasonOf(error)).toMatch(/expected the host key SHA256:[\w+/]{43}, received SHA256:[\w+/]{43}$/);
    expect(sshd.log()).not.toContain('Accepted');
    expect(agent.asked).toEqual([]);
  });

  it('fails with an error that says so when the operator’s key is not accepted', async () => {
    const [sshd, agent, stranger] = [await Sshd.start(), await agentSocket(), await newSshKeyPair('stranger')];
    const target = { ...sshd.target, privateKey: stranger.privateKey };
    expect(await failure(ask(pool().channel(target, agent.path)))).toMatchObject({ code: 'QRT-SSH-REFUSED' });
  });

  it('is reached through a key that is restricted to forwarding, which gives no shell', async () => {
    const [sshd, agent] = [await Sshd.start('restrict,port-forwarding,command="/usr/bin/false"'), await agentSocket()];
    expect((await ask(pool().channel(sshd.target, agent.path), '/x')).body).toEqual({ path: '/x' });
    const session = await SshSession.connect(sshd.target);
    onTestFinished(() => session.close());
    expect(await session.run('id')).toEqual({ code: 1, stdout: '', stderr: '' });
  });

  it('is reached again over a new connection after the old one broke', async () => {
    const [sshd, agent] = [await Sshd.start(), await agentSocket()];
    const channel = pool().channel(sshd.target, agent.path);
    await ask(channel);
    sshd.signalConnections('SIGKILL');
    await expect.poll(() => ask(channel).then(({ status }) => status, reasonOf)).toBe(200);
    expect(sshd.logins()).toBe(2);
  });

  it('is asked over a new connection after the old one went silent', async () => {
    const [sshd, agent] = [await Sshd.start(), await agentSocket()];
    const channel = pool().channel(sshd.target, agent.path);
    await ask(channel);
    sshd.signalConnections('SIGSTOP');
    expect(await failure(ask(channel, '/v1/status', 200))).toBeInstanceOf(AgentUnreachable);
    expect((await ask(channel)).status).toBe(200);
    expect(sshd.logins()).toBe(2);
  });

  it('does not lose one exchange because another one on the same connection was given up', async () => {
    const [sshd, agent] = [await Sshd.start(), await agentSocket()];
    const channel = pool().channel(sshd.target, agent.path);
    const held = ask(channel, '/held');
    await expect.poll(() => agent.asked).toContain('/held');
    expect(reasonOf(await failure(ask(channel, '/silence', 50)))).toContain('timeout');
    await ask(channel, '/release');
    expect((await held).body).toEqual({ path: '/held' });
  });

  it('fails with the caller’s own reason when the caller gives up', async () => {
    const [sshd, agent] = [await Sshd.start(), await agentSocket()];
    const caller = new AbortController();
    const channel = pool().channel(sshd.target, agent.path);
    const asked = channel.request({ method: 'GET', path: '/silence', signal: caller.signal });
    caller.abort(new Error('the lock was lost'));
    await expect(asked).rejects.toThrow('the lock was lost');
  });

  it('is unreachable while its socket does not exist, which tells nothing about its machine', async () => {
    const sshd = await Sshd.start();
    const error = await failure(ask(pool().channel(sshd.target, '/nonexistent/agent.sock')));
    expect(error).toBeInstanceOf(AgentUnreachable);
    expect(reasonOf(error)).toContain('/nonexistent/agent.sock');
  });
});

describe.skipIf(!HAS_SSHD)('a connection that would keep the process alive is closed', () => {
  const CLOSING = { timeout: 15_000 };

  /** A machine behind a tunnel, as with Instance Connect. Its agent relays to an engine that never answers by itself. */
  async function tunneled() {
    const sshd = await Sshd.start();
    const path = join(await temporaryDir(), 'agent.sock');
    const agent = createHttpServer((_, response) => response.end());
    agent.on('connect', (_, engine) => engine.on('error', () => undefined).write('HTTP/1.1 200 OK\r\n\r\n'));
    await once(agent.listen(path), 'listening');
    onTestFinished(() => void agent.close());
    const sockets: Socket[] = [];
    const dial = async () => {
      const socket = connect(sshd.target.port ?? 0, sshd.target.host).on('error', () => undefined);
      sockets.push(socket);
      return Duplex.from({ readable: socket, writable: socket });
    };
    const open = () => sockets.filter(({ destroyed }) => !destroyed).length;
    return { sshd, agent, path, sockets, open, target: { ...sshd.target, dial } };
  }

  it('when the engine answers a request that was already cancelled', async () => {
    const { agent, path, target, open } = await tunneled();
    const channels = pool();
    const client = new Connections('https://127.0.0.1:8200', {}, () => channels.engine(target, path));
    const cancel = new AbortController();
    const sent = failure(client.send({ method: 'GET', path: '/', headers: {}, body: null, signal: cancel.signal }));
    const [, engine] = await once(agent, 'connect');
    await once(engine, 'data');
    // The beginning of a TLS record, in more than one SSH packet. It is on its way while the client gives up.
    engine.write(Buffer.concat([Buffer.from([22, 3, 3, 0x40, 0]), Buffer.alloc(100_000)]));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
    cancel.abort();
    client.close();
    await sent;
    await expect.poll(open, CLOSING).toBe(0);
  });

  it('when the machine hangs and cannot confirm the end of a relayed connection', async () => {
    const { sshd, path, target, open } = await tunneled();
    const relayed = await pool().engine(target, path);
    sshd.signalConnections('SIGSTOP');
    expect(open()).toBe(1);
    relayed.destroy();
    await expect.poll(open, CLOSING).toBe(0);
  });

  it('when the machine hangs before it relays, and the next attempt gets a new connection', async () => {
    const { sshd, path, target, sockets } = await tunneled();
    const channels = pool();
    const first = await channels.engine(target, path);
    sshd.signalConnections('SIGSTOP');
    await expect(channels.engine(target, path)).rejects.toThrow('timeout');
    await channels.engine(target, path);
    first.destroy();
    await expect.poll(() => sockets.map(({ destroyed }) => destroyed), CLOSING).toEqual([true, false]);
  }, 60_000);

  it('but not under a request that begins while the last user leaves', async () => {
    const { path, target } = await tunneled();
    const channels = pool();
    for (let ticks = 0; ticks < 8; ticks += 1) {
      const relayed = await channels.engine(target, path);
      const asked = ask(channels.channel(target, path));
      for (let tick = 0; tick < ticks; tick += 1) await Promise.resolve();
      relayed.destroy();
      expect((await asked).status).toBe(200);
    }
  });
});

describe('a machine is unreachable when', () => {
  const target = async (port: number): Promise<SshTarget> => {
    const [host, operator] = [await newSshKeyPair('host'), await newSshKeyPair('operator')];
    return { host: '127.0.0.1', port, user: 'operator', privateKey: operator.privateKey, hostKey: host.publicKey };
  };
  const listening = async (greeting: string): Promise<number> => {
    const server = createServer((socket) => socket.on('error', () => undefined).write(greeting));
    await new Promise<void>((ready) => server.listen(0, '127.0.0.1', ready));
    onTestFinished(() => void server.close());
    const address = server.address();
    return typeof address === 'object' && address ? address.port : 0;
  };

  it('nothing listens', async () => {
    const error = await failure(ask(pool().channel(await target(1), '/agent.sock')));
    expect(error).toBeInstanceOf(AgentUnreachable);
    expect(reasonOf(error)).toContain('operator@127.0.0.1:1');
  });

  it.each([
    ['it accepts and says nothing', ''],
    ['it speaks another protocol', 'HTTP/1.1 400 Bad Request\r\n\r\n'],
  ])('%s', async (_, greeting) => {
    const channel = pool().channel(await target(await listening(greeting)), '/agent.sock');
    expect(await failure(ask(channel, '/', 300))).toBeInstanceOf(AgentUnreachable);
  });
});
