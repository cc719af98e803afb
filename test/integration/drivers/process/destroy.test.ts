import { spawn } from 'node:child_process';
import { cp, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ProcessDriver } from '../../../../src/drivers/process/process-driver.js';
import { identitiesOf, identityOf, isAlive } from '../../../../src/lib/index.js';
import { checkout, eventually, exists, processes } from '../../../support/drivers/checkout.js';
import { processesOf } from '../../../support/drivers/processes-of.js';

test('a destroyed machine leaves no process, directory, socket or reservation', async () => {
  const { driver, dir, runtime, spec } = await checkout();
  const machine = await driver.create(await spec());
  const { agent, engine } = await processes(machine);
  await driver.destroy(machine.id);
  expect(await Promise.all([agent, engine].map(isAlive))).toEqual([false, false]);
  expect(await exists(machine.home)).toBe(false);
  expect(await exists(machine.socket)).toBe(false);
  expect(await readdir(join(runtime, 'addresses'))).toEqual([]);
  expect(processesOf(dir)).toEqual([]);
  await driver.destroy(machine.id);
});

test('the agent is stopped first, so that a leader can hand over', async () => {
  const { driver, root, spec } = await checkout();
  const machine = await driver.create(await spec());
  await driver.destroy(machine.id);
  expect(await exists(join(root, 'lab', `${machine.id}.graceful`))).toBe(true);
});

test('an agent and an engine that ignore SIGTERM are killed', async () => {
  const { driver, spec } = await checkout({ wipeGraceMs: 100 });
  const machine = await driver.create(await spec('a', 'stubborn'));
  const { agent, engine } = await processes(machine);
  await driver.destroy(machine.id);
  expect(await Promise.all([agent, engine].map(isAlive))).toEqual([false, false]);
});

test('an engine whose agent was killed is stopped, too', async () => {
  const { driver, spec } = await checkout();
  const machine = await driver.create(await spec());
  const { agent, engine } = await processes(machine);
  process.kill(agent.pid, 'SIGKILL');
  await eventually('the agent is gone', async () => !(await isAlive(agent)));
  expect(await isAlive(engine)).toBe(true);
  await driver.destroy(machine.id);
  expect(await isAlive(engine)).toBe(false);
});

test('a plugin that outlives its engine is stopped, too', async () => {
  const { driver, spec } = await checkout();
  const machine = await driver.create(await spec());
  const file = join(machine.home, 'plugin.pid');
  const pluginOf = async () => await identityOf(Number(await readFile(file, 'utf8').catch(() => '0')));
  await eventually('the engine has a plugin', async () => (await pluginOf()) !== null);
  const plugin = await pluginOf();
  await driver.destroy(machine.id);
  expect(plugin && (await isAlive(plugin))).toBe(false);
});

test('what runs beside an engine that somebody started by hand goes on', async () => {
  const { driver, spec } = await checkout();
  const machine = await driver.create(await spec());
  await driver.stop(machine.id);
  const [engine, beside] = [0, 1].map(() => spawn(process.execPath, ['-e', 'setTimeout(() => {}, 60_000)']));
  const identities = await identitiesOf([engine, beside].map((child) => Number(child?.pid)));
  await writeFile(join(machine.home, 'engine.pid'), JSON.stringify(identities[0]));
  await driver.destroy(machine.id);
  expect(await Promise.all(identities.map(isAlive))).toEqual([false, true]);
  beside?.kill();
});

test('another process that got the pid later is not killed', async () => {
  const { driver, spec } = await checkout();
  const [machine, bystander] = [await driver.create(await spec('a')), await driver.create(await spec('b'))];
  const innocent = (await processes(bystander)).agent;
  await driver.stop(machine.id);
  for (const name of ['agent.pid', 'engine.pid']) {
    await writeFile(join(machine.home, name), JSON.stringify({ ...innocent, startTime: innocent.startTime - 1 }));
  }
  await driver.destroy(machine.id);
  expect(await driver.state(machine.id)).toBe('gone');
  expect(await driver.state(bystander.id)).toBe('running');
});

test('a copy of the environment in another checkout works with the same machine, and can destroy it', async () => {
  const { driver, dir, root, runtime, spec } = await checkout();
  const machine = await driver.create(await spec());
  const copied = join(dir, 'elsewhere', 'deeper', '.quorate');
  await cp(root, copied, { recursive: true });
  const copy = new ProcessDriver(copied);
  expect(await copy.get(machine.id)).toEqual(machine);
  expect(await copy.state(machine.id)).toBe('running');
  await copy.claim(machine.id);
  expect((await driver.get(machine.id))?.claimed).toBe(true);

  await copy.destroy(machine.id);
  expect(await copy.state(machine.id)).toBe('gone');
  expect(await driver.state(machine.id)).toBe('gone');
  expect(await exists(machine.home)).toBe(false);
  expect(processesOf(dir)).toEqual([]);
  expect(await readdir(join(runtime, 'addresses'))).toEqual([]);
});

test('a machine restarted since its environment was copied is still found by its home', async () => {
  const { driver, dir, root, spec } = await checkout();
  const machine = await driver.create(await spec());
  const copied = join(dir, 'elsewhere', '.quorate');
  await cp(root, copied, { recursive: true });
  await driver.stop(machine.id);
  expect((await driver.create(await spec())).id).toBe(machine.id);
  const copy = new ProcessDriver(copied);
  expect(await copy.state(machine.id)).toBe('running');
  await copy.sweep('lab');
  expect(processesOf(dir)).toEqual([]);
});

test('an environment that was moved while its machines ran can be removed from its new place', async () => {
  const { dir, root, driver, spec } = await checkout();
  await driver.create(await spec());
  const moved = join(dir, 'elsewhere', '.quorate');
  await mkdir(join(dir, 'elsewhere'));
  await rename(root, moved);
  await new ProcessDriver(moved).sweep('lab');
  expect(await readdir(join(moved, 'lab', 'machines'))).toEqual([]);
  expect(processesOf(dir)).toEqual([]);
});

test('a directory that a record wrongly names as its home is not deleted', async () => {
  const { driver, dir, root, spec } = await checkout();
  const machine = await driver.create(await spec());
  await driver.stop(machine.id);
  const precious = join(dir, 'precious', machine.id);
  await mkdir(precious, { recursive: true });
  await writeFile(
    join(root, 'lab', 'machines', machine.id, 'machine.json'),
    JSON.stringify({ ...machine, home: precious }),
  );
  await driver.destroy(machine.id);
  expect(await driver.state(machine.id)).toBe('gone');
  expect(await exists(precious)).toBe(true);
});

test('a sweep also stops a machine whose directory was removed by hand while it ran', async () => {
  const { driver, dir, root, runtime, spec } = await checkout();
  const machine = await driver.create(await spec());
  const { agent, engine } = await processes(machine);
  await rm(root, { recursive: true });
  await driver.sweep('lab');
  expect(await Promise.all([agent, engine].map(isAlive))).toEqual([false, false]);
  expect(processesOf(dir)).toEqual([]);
  expect(await readdir(join(runtime, 'addresses'))).toEqual([]);
});

test('a sweep removes every machine, and what killed creates have left', async () => {
  const { driver, dir, root, runtime, spec } = await checkout();
  const machines = await Promise.all([driver.create(await spec('a')), driver.create(await spec('b'))]);
  const [first] = machines;
  const unreadable = await driver.create(await spec('c'));
  await writeFile(join(unreadable.home, 'machine.json'), '{"schema":2}');
  await mkdir(join(root, 'lab', 'machines', 'd-00000000', 'data'), { recursive: true });
  const creator = await identityOf();
  await writeFile(
    join(runtime, 'addresses', '127.64.1.1'),
    JSON.stringify({ machine: 'd-00000000', home: join(root, 'lab', 'machines', 'd-00000000'), creator }),
  );
  const other = join(runtime, 'addresses', '127.64.1.2');
  const theirs = { machine: 'e-00000000', home: '/elsewhere/lab/machines/e-00000000', creator };
  await writeFile(other, JSON.stringify(theirs));

  await driver.sweep('lab');
  expect(await driver.state(String(first?.id))).toBe('gone');
  expect(await readdir(join(root, 'lab', 'machines'))).toEqual([]);
  expect(await readdir(join(runtime, 'addresses'))).toEqual(['127.64.1.2']);
  expect(processesOf(dir)).toEqual([]);
  await driver.sweep('lab');
  await driver.sweep('never-made');
});
