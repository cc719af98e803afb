import { cp, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ProcessDriver } from '../../../../src/drivers/process/process-driver.js';
import { isAlive } from '../../../../src/lib/index.js';
import { checkout, eventually, exists, processes } from '../../../support/drivers/checkout.js';

test('a machine without a record is gone', async () => {
  const { driver } = await checkout();
  expect(await driver.state('a-00000000')).toBe('gone');
  expect(await driver.get('a-00000000')).toBeNull();
});

test('only a valid machine id is looked up, because it becomes part of a path', async () => {
  const { driver, dir, spec } = await checkout();
  const { id } = await driver.create(await spec());
  for (const path of [`../machines/${id}`, `${id}/`, '..', '']) {
    expect(await driver.state(path), path).toBe('gone');
    await driver.destroy(path);
  }
  expect(await driver.state(id)).toBe('running');
  expect(await exists(dir)).toBe(true);
});

test('a machine whose agent was killed is stopped', async () => {
  const { driver, spec } = await checkout();
  const machine = await driver.create(await spec());
  const { agent } = await processes(machine);
  process.kill(agent.pid, 'SIGKILL');
  await eventually('the agent is gone', async () => !(await isAlive(agent)));
  expect(await driver.state(machine.id)).toBe('stopped');
});

test('a machine does not count as running when another process has got its pid', async () => {
  const { driver, spec } = await checkout();
  const machine = await driver.create(await spec());
  const { agent } = await processes(machine);
  await writeFile(join(machine.home, 'agent.pid'), JSON.stringify({ ...agent, startTime: agent.startTime - 1 }));
  expect(await driver.state(machine.id)).toBe('stopped');
  await writeFile(join(machine.home, 'agent.pid'), JSON.stringify(agent));
});

test('a machine that runs and does not answer is unknown, not down', async () => {
  const { driver, spec } = await checkout();
  const machine = await driver.create(await spec());
  const { agent } = await processes(machine);
  process.kill(agent.pid, 'SIGSTOP');
  expect(await driver.state(machine.id)).toBe('unknown');
  process.kill(agent.pid, 'SIGCONT');
  await eventually('it answers again', async () => (await driver.state(machine.id)) === 'running');
});

test('a stopped machine keeps its data', async () => {
  const { driver, spec } = await checkout();
  const machine = await driver.create(await spec());
  const { agent, engine } = await processes(machine);
  await driver.stop(machine.id);
  expect(await Promise.all([agent, engine].map(isAlive))).toEqual([false, false]);
  expect(await driver.state(machine.id)).toBe('stopped');
  expect(await readFile(join(machine.home, 'data', 'raft.db'), 'utf8')).toBe('data');
});

test.each([false, true])('a machine starts where its project is now (moved while it ran: %s)', async (ran) => {
  const { driver, dir, spec } = await checkout();
  const wanted = await spec();
  const machine = await driver.create(wanted);
  const { id } = machine;
  const { agent, engine } = await processes(machine);
  if (!ran) await driver.stop(id);
  await rename(join(dir, 'checkout'), join(dir, 'moved'));
  const moved = new ProcessDriver(join(dir, 'moved', '.quorate'));
  onTestFinished(() => moved.sweep('lab'));
  expect(await moved.state(id)).toBe('stopped');
  await moved.start(id, wanted.imagePath);
  expect(await Promise.all([agent, engine].map(isAlive))).toEqual([false, false]);
  expect(await moved.state(id)).toBe('running');
  const home = join(dir, 'moved', '.quorate', 'lab', 'machines', id);
  expect(await moved.get(id)).toMatchObject({ home });
  expect(JSON.parse(await readFile(join(home, 'machine.json'), 'utf8'))).toMatchObject({ home });
});

test('a copy of a project works on the machines of the original, as long as that exists', async () => {
  const { driver, dir, spec } = await checkout();
  const { id, home } = await driver.create(await spec());
  await cp(join(dir, 'checkout'), join(dir, 'copy'), { recursive: true });
  expect(await new ProcessDriver(join(dir, 'copy', '.quorate')).get(id)).toMatchObject({ home });
});

test('an invalid record is an error, not an absent machine', async () => {
  const { driver, spec } = await checkout();
  const machine = await driver.create(await spec());
  const record = join(machine.home, 'machine.json');
  const content = await readFile(record, 'utf8');
  await writeFile(record, '{}');
  await expect(driver.state(machine.id)).rejects.toMatchObject({ code: 'QRT-MACHINE-RECORD' });
  await expect(driver.list('lab')).rejects.toMatchObject({ code: 'QRT-MACHINE-RECORD' });
  await writeFile(record, content);
});
