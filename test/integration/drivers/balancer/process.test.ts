import { cp, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import type { BalancerRecord } from '../../../../src/drivers/balancer/record.js';
import type { BalancerSpec } from '../../../../src/drivers/balancer/start.js';
import { BalancerClient, findBalancer, startBalancer, stopBalancer } from '../../../../src/drivers/index.js';
import { balancerAddress, randomMachineAddress } from '../../../../src/drivers/loopback.js';
import { isAlive, type ProcessIdentity, runtimeDirectory } from '../../../../src/lib/index.js';
import { readPidFile } from '../../../../src/lib/pid-file.js';
import { balancerProgram } from '../../../support/drivers/balancer/program.js';
import { client } from '../../../support/drivers/balancer/running.js';
import { TargetServer } from '../../../support/drivers/balancer/target-server.js';
import { eventually, exists } from '../../../support/drivers/checkout.js';
import { processesOf } from '../../../support/drivers/processes-of.js';
import { temporaryDir } from '../../../support/lib/helpers.js';

const A = 'a-00000000';
const B = 'b-00000000';

let program: string;
beforeAll(async () => {
  const dir = await mkdtemp(join(tmpdir(), 'quorate-test-'));
  program = await balancerProgram(dir);
  return () => rm(dir, { recursive: true });
});

/** A checkout in which balancers can be started. They are stopped when the test ends. */
async function checkout(overrides: Partial<BalancerSpec> = {}) {
  const dir = await temporaryDir();
  vi.stubEnv('XDG_RUNTIME_DIR', dir);
  const root = join(dir, 'checkout', '.quorate');
  const spec: BalancerSpec = {
    root,
    environment: 'lab',
    program,
    address: randomMachineAddress(),
    ...overrides,
  };
  onTestFinished(() => stopBalancer(root, 'lab'));
  return { dir, root, spec, runtime: await runtimeDirectory() };
}

async function pidOf({ home }: BalancerRecord): Promise<ProcessIdentity> {
  const identity = await readPidFile(join(home, 'balancer.pid'));
  if (identity === null) throw new Error(`${home} has no balancer.pid`);
  return identity;
}

async function healthy(balancer: BalancerClient, ...ids: string[]): Promise<void> {
  await eventually('the targets are healthy', async () => {
    const { targets } = await balancer.status();
    return ids.every((id) => targets.some((target) => target.id === id && target.state === 'healthy'));
  });
}

test('the address of a balancer depends only on the name of its environment', () => {
  expect(balancerAddress('lab')).toBe(balancerAddress('lab'));
  expect(balancerAddress('lab')).not.toBe(balancerAddress('staging'));
  expect(balancerAddress('lab')).toMatch(/^127\.(9[6-9]|1[01]\d|12[0-7])\.\d+\.\d+$/);
});

test('a started balancer serves clients on its address and its status on the control socket', async () => {
  const { root, spec } = await checkout();
  const target = await TargetServer.start(A);
  const record = await startBalancer(spec);
  const balancer = new BalancerClient(record.socket);
  const { pid } = await pidOf(record);
  expect(await balancer.status()).toEqual({ pid, address: spec.address, port: 8200, targets: [], failing_open: false });
  await balancer.attach(A, target.address);
  await healthy(balancer, A);
  expect(await (await client(record)).greeting()).toBe(A);
  expect(await findBalancer(root, 'lab')).toMatchObject({ record, state: 'running' });
});

test('starting a balancer that runs with the same options changes nothing', async () => {
  const { spec } = await checkout();
  const first = await startBalancer(spec);
  const pid = await pidOf(first);
  expect(await startBalancer(spec)).toEqual(first);
  expect(await pidOf(first)).toEqual(pid);
});

test('a balancer that runs with other options is restarted with the targets it had', async () => {
  const { spec } = await checkout();
  const target = await TargetServer.start(A);
  const first = await startBalancer(spec);
  await new BalancerClient(first.socket).attach(A, target.address);
  const pid = await pidOf(first);
  const second = await startBalancer({ ...spec, options: { target_ports: [8204, 8200] } });
  expect(await pidOf(second)).not.toEqual(pid);
  await healthy(new BalancerClient(second.socket), A);
});

test('a killed balancer is stopped, and starts again with its targets but without detached ones', async () => {
  const { root, spec } = await checkout();
  const [a, b] = [await TargetServer.start(A), await TargetServer.start(B)];
  const record = await startBalancer(spec);
  const balancer = new BalancerClient(record.socket);
  await balancer.attach(A, a.address);
  await balancer.attach(B, b.address);
  await balancer.detach(B);
  process.kill((await pidOf(record)).pid, 'SIGKILL');
  await eventually('it is stopped', async () => (await findBalancer(root, 'lab'))?.state === 'stopped');
  await expect(balancer.status()).rejects.toMatchObject({ code: 'QRT-BALANCER-DOWN' });

  await startBalancer(spec);
  await healthy(balancer, A);
  expect((await balancer.status()).targets.map(({ id }) => id)).toEqual([A]);
  expect(await (await client(record)).greeting()).toBe(A);
});

test('the same environment of a second project gets another address, and keeps it', async () => {
  const { dir, spec } = await checkout({ environment: `twice-${process.pid}`, address: undefined });
  const other = { ...spec, root: join(dir, 'other', '.quorate') };
  for (const { root } of [spec, other]) onTestFinished(() => stopBalancer(root, spec.environment));
  expect((await startBalancer(spec)).address).toBe(balancerAddress(spec.environment));
  const { address } = await startBalancer(other);
  expect(address).not.toBe(balancerAddress(spec.environment));
  await stopBalancer(spec.root, spec.environment);
  expect((await startBalancer(other)).address).toBe(address);
});

test('a target is drained once its last connection has ended', async () => {
  const { spec } = await checkout();
  // It never answers, so that the balancer does not take the connection for an idle one.
  const target = await TargetServer.start(A, (socket) => socket.resume().on('end', () => socket.end()));
  const record = await startBalancer(spec);
  const balancer = new BalancerClient(record.socket);
  await balancer.attach(A, target.address);
  await healthy(balancer, A);
  const one = await client(record);
  await eventually('the client is connected', () => target.accepted === 1);
  await balancer.detach(A);
  await balancer.detach(A);
  const isDrained = async () => (await balancer.status()).targets.every(({ id }) => id !== A);
  expect(await isDrained()).toBe(false);
  one.socket.destroy();
  await eventually('it is drained', isDrained);
});

test('an address in use is refused with the fix, and nothing is left running', async () => {
  const { dir, root, spec } = await checkout();
  const squatter = createServer();
  await new Promise<void>((listening) => squatter.listen(8200, spec.address, listening));
  onTestFinished(() => void squatter.close());
  await expect(startBalancer(spec)).rejects.toMatchObject({
    code: 'QRT-ADDRESS-IN-USE',
    message: expect.stringContaining(`${spec.address}:8200`),
    fix: expect.stringContaining('ss -ltnp'),
  });
  expect(processesOf(dir)).toEqual([]);
  expect(await findBalancer(root, 'lab')).toBeNull();
});

test('a program that does not start is an error with the end of its log, and nothing is left', async () => {
  const { dir, root, spec } = await checkout();
  const broken = join(dir, 'broken.mjs');
  await writeFile(broken, "throw new Error('no such luck')");
  await expect(startBalancer({ ...spec, program: broken })).rejects.toMatchObject({
    code: 'QRT-BALANCER-START',
    message: expect.stringContaining('no such luck'),
  });
  expect(await exists(join(root, 'lab', 'balancer'))).toBe(false);
  expect(processesOf(dir)).toEqual([]);
});

test('a stopped balancer leaves no process, directory or socket, and its connections end', async () => {
  const { dir, root, runtime, spec } = await checkout();
  const target = await TargetServer.start(A);
  const record = await startBalancer(spec);
  const balancer = new BalancerClient(record.socket);
  await balancer.attach(A, target.address);
  await healthy(balancer, A);
  const one = await client(record);
  await one.greeting();
  await stopBalancer(root, 'lab');
  await eventually('the connection ended', () => one.socket.destroyed);
  expect(processesOf(dir)).toEqual([]);
  expect(await exists(record.home)).toBe(false);
  expect(await readdir(runtime)).toEqual([]);
  await stopBalancer(root, 'lab');
});

test('the state of a balancer that does not answer is unknown, and it can still be stopped', async () => {
  const { dir, root, spec } = await checkout();
  const record = await startBalancer(spec);
  const { pid } = await pidOf(record);
  process.kill(pid, 'SIGSTOP');
  expect((await findBalancer(root, 'lab'))?.state).toBe('unknown');
  await stopBalancer(root, 'lab');
  expect(processesOf(dir)).toEqual([]);
});

test('a balancer with an invalid record can still be stopped', async () => {
  const { dir, root, spec } = await checkout();
  const record = await startBalancer(spec);
  await writeFile(join(record.home, 'balancer.json'), '{}');
  await expect(findBalancer(root, 'lab')).rejects.toMatchObject({ code: 'QRT-BALANCER-RECORD' });
  await stopBalancer(root, 'lab');
  expect(processesOf(dir)).toEqual([]);
});

test('a copy of the environment finds the running balancer, and can stop it', async () => {
  const { dir, root, spec } = await checkout();
  const record = await startBalancer(spec);
  const copied = join(dir, 'elsewhere', '.quorate');
  await cp(root, copied, { recursive: true });
  expect(await findBalancer(copied, 'lab')).toMatchObject({ state: 'running' });
  expect(await startBalancer({ ...spec, root: copied })).toEqual(record);
  await stopBalancer(copied, 'lab');
  expect(processesOf(dir)).toEqual([]);
  expect(await findBalancer(root, 'lab')).toBeNull();
});

test('a balancer whose project was moved while it ran starts there, with its targets', async () => {
  const { dir, spec } = await checkout();
  const old = await pidOf(await startBalancer(spec));
  const address = randomMachineAddress();
  await (await findBalancer(spec.root, 'lab'))?.client.attach(A, address);
  await rename(join(dir, 'checkout'), join(dir, 'moved'));
  const root = join(dir, 'moved', '.quorate');
  onTestFinished(() => stopBalancer(root, 'lab'));
  expect(await findBalancer(root, 'lab')).toMatchObject({ state: 'stopped' });
  await startBalancer({ ...spec, root });
  const found = await findBalancer(root, 'lab');
  expect(found).toMatchObject({ state: 'running', record: { home: join(root, 'lab', 'balancer') } });
  expect((await found?.client.status())?.targets).toMatchObject([{ id: A, address }]);
  expect(await isAlive(old)).toBe(false);
});

test('a balancer whose directory was removed by hand while it ran can still be stopped', async () => {
  const { dir, root, runtime, spec } = await checkout();
  await startBalancer(spec);
  await rm(root, { recursive: true });
  await expect(startBalancer(spec)).rejects.toMatchObject({ code: 'QRT-ADDRESS-IN-USE' });
  await stopBalancer(root, 'lab');
  expect(processesOf(dir)).toEqual([]);
  expect(await readdir(runtime)).toEqual([]);
});

test('an aborted start returns, and the next one completes it', async () => {
  const { dir, spec } = await checkout();
  const controller = new AbortController();
  const starting = startBalancer(spec, controller.signal);
  starting.catch(() => {});
  await eventually('its process is there', () => processesOf(dir).length > 0);
  controller.abort(new Error('Ctrl-C'));
  await expect(starting).rejects.toThrow('Ctrl-C');
  await startBalancer(spec);
  expect(processesOf(dir)).toHaveLength(1);
});

test('the control API refuses invalid targets and addresses', async () => {
  const { spec } = await checkout();
  const balancer = new BalancerClient((await startBalancer(spec)).socket);
  await expect(balancer.attach(A, 'example.com')).rejects.toThrow(/400/);
  await expect(balancer.attach('../targets', '127.0.0.1')).rejects.toThrow(/404/);
  expect((await balancer.status()).targets).toEqual([]);
});

test('the log tells when a target changed and why', async () => {
  const { spec } = await checkout();
  const target = await TargetServer.start(A);
  const record = await startBalancer(spec);
  const balancer = new BalancerClient(record.socket);
  await balancer.attach(A, target.address);
  await healthy(balancer, A);
  target.probeStatus = 503;
  await eventually('it is logged', async () => {
    return (await readFile(join(record.home, 'balancer.log'), 'utf8')).includes('"state":"unhealthy"');
  });
  expect(await readFile(join(record.home, 'balancer.log'), 'utf8')).toContain('"reason":"status 503"');
});

test('a target is attached although the balancer stalls for longer than a read may take', async () => {
  const record = await startBalancer((await checkout()).spec);
  const [balancer, { pid }] = [new BalancerClient(record.socket), await pidOf(record)];
  process.kill(pid, 'SIGSTOP');
  const attached = balancer.attach(A, randomMachineAddress());
  const read = balancer.status().finally(() => process.kill(pid, 'SIGCONT'));
  await expect(read).rejects.toMatchObject({ code: 'QRT-BALANCER-DOWN' });
  expect((await attached).targets).toMatchObject([{ id: A }]);
});
