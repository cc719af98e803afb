import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, get } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { build } from 'esbuild';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { isAlive, readLivePid } from '../../../../src/lib/index.js';
import { ENDED } from '../../../../src/protocol/sandbox/network.js';
import { type IsolatedNetwork, openNetwork } from '../../../../src/sandbox/network/network.js';
import { until } from '../../../support/until.js';

const ROOT = process.getuid?.() === 0;

const bundled = (source: string, outfile: string) =>
  build({
    entryPoints: [source],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    logLevel: 'error',
    banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
  });

async function ask(fence: IsolatedNetwork): Promise<string> {
  const socket = await fence.dial();
  const [answer] = await once(get({ createConnection: () => socket, signal: AbortSignal.timeout(5_000) }), 'response');
  return await text(answer);
}

describe.runIf(ROOT)('a fence', () => {
  const dir = mkdtempSync(join(tmpdir(), 'quorate-fence-'));
  const program = join(dir, 'fence.mjs');
  const answering = async (text: string) => {
    const server = createServer((_, answer) => void answer.end(text)).listen(0, '127.0.0.1');
    await once(server, 'listening');
    return server;
  };
  const portOf = (server: ReturnType<typeof createServer>) => (server.address() as AddressInfo).port;
  let seal: ReturnType<typeof createServer>;
  let outside: ReturnType<typeof createServer>;
  let fence: IsolatedNetwork;
  let command: string[];

  beforeAll(async () => {
    await bundled('src/sandbox/network/main.ts', program);
    seal = await answering('the seal');
    outside = await answering('the outside');
    const script = [
      "const tell = (url) => fetch(url, { signal: AbortSignal.timeout(2000) }).then((r) => r.text(), () => 'nothing');",
      `Promise.all([tell('http://127.0.0.1:${portOf(seal)}'), tell('http://127.0.0.1:${portOf(outside)}')]).then((said) =>`,
      "require('node:http').createServer((_, answer) => answer.end(said.join(', '))).listen(8200, '127.0.0.1'));",
    ].join('\n');
    command = [process.execPath, '-e', script];
    fence = await openNetwork({
      program,
      sockets: dir,
      command,
      home: dir,
      log: join(dir, 'log'),
      seal: [{ address: '127.0.0.1', port: portOf(seal) }],
      engine: { address: '127.0.0.1', port: 8200 },
      leftovers: [],
      forbidden: [{ address: '127.0.0.1', port: portOf(outside) }],
    });
  });
  afterAll(async () => {
    await fence.close();
    seal.close();
    outside.close();
    rmSync(dir, { recursive: true, force: true });
  });

  test('is verified from inside: there is only loopback, and forbidden addresses cannot be reached', () => {
    expect(fence.proof).toEqual({ interfaces: ['lo'], refused: 1 });
  });

  test('accepts interfaces that are down, as in kernels with tunnel modules, and none that is up', async () => {
    const order = { ...JSON.parse(readFileSync(join(dir, 'order.json'), 'utf8')), command: ['true'], seal: [] };
    const runWith = (state: string) => {
      const file = join(dir, `${state}.json`);
      writeFileSync(file, JSON.stringify({ ...order, engine: { ...order.engine, socket: join(dir, state) } }));
      const script = `ip link set lo up; ip link add one type veth peer two; ip link set one ${state}; exec "$@"`;
      const words = ['--net', 'sh', '-ec', script, 'sh', process.execPath, program, file];
      return execa('unshare', words, { input: '', reject: false, all: true });
    };
    expect((await runWith('down')).all).toBe('{"interfaces":["lo"],"refused":1}');
    expect(await runWith('up')).toMatchObject({ exitCode: 1, all: 'the sandbox has a network interface: lo, one' });
  });

  test('restarts the program behind it on demand, and nothing else', async () => {
    await fence.run({ command, graceMs: 0, forbidden: [] });
    await fence.run({ command, graceMs: 0, forbidden: [] });
    expect(fence.proof.interfaces).toEqual(['lo']);
  });

  test('lets the program behind it reach the seal and nothing else', async () => {
    const said = await until('what is behind the fence answers', () =>
      ask(fence).catch((error: unknown) => ({ not: `${error}; ${readFileSync(join(dir, 'log'), 'utf8')}` })),
    );
    expect(said).toBe('the seal, nothing');
  });

  test('lets it reach a seal that has a name', async () => {
    const sockets = join(dir, 'named');
    mkdirSync(sockets);
    const script = [
      "require('node:http').createServer(async (_, answer) => answer.end(",
      `await fetch('http://localhost:${portOf(seal)}').then((r) => r.text(), String))).listen(8200, '127.0.0.1');`,
    ].join('\n');
    const named = await openNetwork({
      program,
      sockets,
      command: [process.execPath, '-e', script],
      home: sockets,
      log: join(sockets, 'log'),
      seal: [{ address: 'localhost', port: portOf(seal) }],
      engine: { address: '127.0.0.1', port: 8200 },
      leftovers: [],
      forbidden: [],
    });
    onTestFinished(() => named.close());
    const said = await until('what is behind the fence answers', () =>
      ask(named).catch((error: unknown) => ({ not: error })),
    );
    expect(said).toBe('the seal');
  });

  test('outlives a program that ends, says so in the log, and verifies more addresses before the next one', async () => {
    const forbidden = [{ address: '127.0.0.1', port: portOf(outside) }];
    expect(await fence.run({ command: ['sh', '-c', 'exit 7'], graceMs: 5_000, forbidden })).toMatchObject({
      refused: 2,
    });
    await expect.poll(() => readFileSync(join(dir, 'log'), 'utf8')).toContain(`${ENDED}7`);
    const open = [{ address: '127.0.0.1', port: portOf(seal) }];
    await expect(fence.run({ command: ['true'], graceMs: 0, forbidden: open })).rejects.toThrow('can be reached');
  });

  test('deletes what is left when the process that started it is killed, and ends', async () => {
    const home = join(dir, 'home');
    const sockets = join(dir, 'sockets');
    for (const path of [home, sockets]) mkdirSync(path);
    const starter = join(dir, 'starter.mjs');
    await bundled('test/unit/sandbox/network/fixtures/starter.ts', starter);
    const spec: Parameters<typeof openNetwork>[0] = {
      program,
      sockets,
      command: [process.execPath, '-e', 'setInterval(() => undefined, 1000)'],
      home,
      log: join(home, 'log'),
      seal: [],
      engine: { address: '127.0.0.1', port: 8200 },
      leftovers: [home, sockets],
      forbidden: [],
    };
    const child = spawn(process.execPath, [starter, JSON.stringify(spec)], { stdio: ['ignore', 'pipe', 'inherit'] });
    await once(child.stdout, 'data');
    const left = await readLivePid(join(sockets, 'fence.pid'));
    child.kill('SIGKILL');
    await until('it has cleaned up', async () => {
      const [hasFiles, runs] = [existsSync(home) || existsSync(sockets), left !== null && (await isAlive(left))];
      return (left !== null && !hasFiles && !runs) || { not: { left, hasFiles, runs } };
    });
  });
});

test('nothing is started when no fence is possible', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'quorate-fence-'));
  const path = process.env['PATH'];
  process.env['PATH'] = '/nonexistent';
  try {
    const opened = openNetwork({
      program: join(dir, 'none.mjs'),
      sockets: dir,
      command: ['none'],
      home: dir,
      log: join(dir, 'log'),
      seal: [],
      engine: { address: '127.0.0.1', port: 8200 },
      leftovers: [],
      forbidden: [],
    });
    await expect(opened).rejects.toMatchObject({ code: 'QRT-FENCE' });
  } finally {
    process.env['PATH'] = path;
    rmSync(dir, { recursive: true, force: true });
  }
});
