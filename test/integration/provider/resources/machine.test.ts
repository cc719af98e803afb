import { cp, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { AgentClient } from '../../../../src/channel/index.js';
import { NO_OP_STATE, OpStateStore, writeSpec } from '../../../../src/cluster/index.js';
import { SealedStore } from '../../../../src/custody/index.js';
import { DEFAULT_TIMINGS } from '../../../../src/drivers/process/timings.js';
import { imageDir } from '../../../../src/image/index.js';
import { isAlive } from '../../../../src/lib/index.js';
import { UNKNOWN } from '../../../../src/provider/protocol/index.js';
import { machine } from '../../../../src/provider/resources/machine.js';
import { quorateMachine } from '../../../../src/schema/resources/index.js';
import { DiskStore } from '../../../../src/state/index.js';
import { spec } from '../../../support/cluster/spec/example.js';
import { CLUSTER_ID, intent, reply } from '../../../support/custody/initialization.js';
import { checkout, DIGEST, eventually, processes } from '../../../support/drivers/checkout.js';
import { called } from '../../../support/provider/resources/harness.js';

const CONFIG = { environment: 'lab', role: 'member', slot: 'a', zone: 'zone-1', image: DIGEST };

/** A project with a fake image, and the machine resource in it. */
async function project() {
  const location = await checkout();
  const projectDir = path.dirname(location.root);
  const { imagePath } = await location.spec();
  await cp(imagePath, imageDir(path.join(location.root, 'images'), DIGEST), { recursive: true });
  const resource = called(quorateMachine, machine, projectDir);
  const make = async (slot = 'a') => {
    const { state, diagnostics } = await resource.apply(null, { ...CONFIG, slot, ...NEW });
    expect(diagnostics).toEqual([]);
    // As the end of a deploy does.
    await location.driver.claim(String((state as { id: string }).id));
    return state as { id: string; address: string; status: string };
  };
  const kill = async (id: string) => {
    const record = await location.driver.get(id);
    if (!record) throw new Error(`there is no ${id}`);
    const { agent, engine } = await processes(record);
    for (const one of [agent, engine]) process.kill(one.pid, 'SIGKILL');
    await eventually(`${id} is dead`, async () => !(await isAlive(agent)) && !(await isAlive(engine)));
  };
  return { ...location, resource, make, kill };
}

const NEW = { id: UNKNOWN, address: UNKNOWN, status: 'running' };

test('a new machine is planned as running, and needs no change after its creation', async () => {
  const { resource, make } = await project();
  expect((await resource.plan(null, CONFIG)).planned).toMatchObject(NEW);
  const made = await make();
  expect(made).toMatchObject({ ...CONFIG, status: 'running', id: expect.stringMatching(/^a-/) });
  expect((await resource.read(made)).state).toEqual(made);
  const { planned, requires_replace } = await resource.plan(made, CONFIG);
  expect(planned).toEqual(made);
  expect(requires_replace).toEqual([]);
});

test('a machine is created although the files for monitoring cannot be updated, and a warning says so', async () => {
  const { resource, root } = await project();
  await mkdir(path.join(root, 'lab'), { recursive: true });
  await writeFile(path.join(root, 'lab/.monitoring'), 'no directory');
  const { state, diagnostics } = await resource.apply(null, { ...CONFIG, ...NEW });
  expect(state).toMatchObject({ status: 'running' });
  expect(diagnostics).toMatchObject([
    { severity: 'WARNING', summary: expect.stringContaining('files for monitoring') },
  ]);
});

test('a stopped machine of a healthy cluster is replaced, and a warning says why', async () => {
  const { resource, make, kill } = await project();
  const made = await make();
  await kill(made.id);
  const { state } = await resource.read(made);
  expect(state).toMatchObject({ status: 'stopped' });
  const { requires_replace, diagnostics } = await resource.plan({ ...made, status: 'stopped' }, CONFIG);
  expect(requires_replace).toEqual([{ steps: [{ attribute_name: 'status' }] }]);
  expect(diagnostics).toMatchObject([{ severity: 'WARNING', summary: `${made.id} has stopped` }]);
});

test('if most machines have stopped, they are started again with their data, not replaced', async () => {
  const { resource, make, kill, root, driver } = await project();
  const [a, b, c] = [await make('a'), await make('b'), await make('c')];
  await writeSpec(new DiskStore(path.join(root, 'lab')), spec([a.id, b.id, c.id]));
  await kill(a.id);
  expect((await resource.read(a)).state).toMatchObject({ status: 'stopped' });
  await kill(b.id);
  const halted = (await resource.read(a)).state as Record<string, unknown>;
  expect(halted).toMatchObject({ status: 'halted' });
  const { planned, requires_replace } = await resource.plan(halted, CONFIG);
  expect(requires_replace).toEqual([]);
  const { state, diagnostics } = await resource.apply(halted, planned as Record<string, unknown>);
  expect(diagnostics).toEqual([]);
  expect(state).toMatchObject({ id: a.id, status: 'running' });
  expect(await driver.state(a.id)).toBe('running');
});

test('machines that a quorum recovery declared lost are never started again with their data', async () => {
  const { resource, make, kill, root } = await project();
  const [a, b, c] = [await make('a'), await make('b'), await make('c')];
  const store = new DiskStore(path.join(root, 'lab'));
  await writeSpec(store, spec([a.id, b.id, c.id]));
  await kill(a.id);
  await kill(b.id);
  await new OpStateStore(store).write({ ...NO_OP_STATE, declaredLost: [a.id, b.id] });
  expect((await resource.read(a)).state).toMatchObject({ status: 'stopped' });
});

test('machines of a cluster that another environment took over stay as they are', async () => {
  const { resource, make, kill, root } = await project();
  const made = await make();
  await kill(made.id);
  await new OpStateStore(new DiskStore(path.join(root, 'lab'))).write({ ...NO_OP_STATE, movedTo: 'lab2' });
  const stopped = (await resource.read(made)).state as Record<string, unknown>;
  const { planned, requires_replace, diagnostics } = await resource.plan(stopped, CONFIG);
  expect(planned).toEqual(stopped);
  expect(requires_replace).toEqual([]);
  expect(diagnostics).toMatchObject([{ severity: 'WARNING', detail: expect.stringContaining('lab2') }]);
});

test('a machine that runs and does not answer is kept, with a warning (law 9)', async () => {
  const { resource, make, driver } = await project();
  const made = await make();
  const record = await driver.get(made.id);
  if (!record) throw new Error('the machine has no record');
  const { agent } = await processes(record);
  process.kill(agent.pid, 'SIGSTOP');
  const { state } = await resource.read(made);
  process.kill(agent.pid, 'SIGCONT');
  expect(state).toMatchObject({ status: 'unknown' });
  const { planned, requires_replace, diagnostics } = await resource.plan({ ...made, status: 'unknown' }, CONFIG);
  expect(planned).toMatchObject({ status: 'unknown' });
  expect(requires_replace).toEqual([]);
  expect(diagnostics).toMatchObject([{ severity: 'WARNING', summary: `${made.id} does not answer` }]);
});

test('a machine that no longer exists is removed from the state', async () => {
  const { resource, make, driver } = await project();
  const made = await make();
  await driver.destroy(made.id);
  expect((await resource.read(made)).state).toBeNull();
});

/** A machine of a cluster whose keys are confirmed. Its engine does not run. */
async function member() {
  const { resource, make, driver, root } = await project();
  const made = await make();
  const store = new DiskStore(path.join(root, 'lab'));
  await writeSpec(store, spec([made.id]));
  const sealed = new SealedStore(store, 'vault');
  await sealed.apply({ event: 'intend', intent });
  await sealed.apply({ event: 'reply', reply });
  await sealed.apply({ event: 'confirm', cluster_id: CLUSTER_ID });
  return { resource, made, driver };
}

test('a machine that may still be a member cannot be deleted: it runs on and stays in the state', async () => {
  const { resource, made, driver } = await member();
  const { state, diagnostics } = await resource.apply(made, null);
  expect(diagnostics).toMatchObject([
    { severity: 'ERROR', summary: expect.stringContaining('QRT-MEMBERSHIP-UNREADABLE') },
  ]);
  expect(state).toEqual(made);
  expect(await driver.state(made.id)).toBe('running');
});

test('a deletion waits while no agent answers, because a busy computer misses all answers at once', async () => {
  const { resource, made, driver } = await member();
  const record = await driver.get(made.id);
  if (!record) throw new Error('the machine has no record');
  const { agent } = await processes(record);
  process.kill(agent.pid, 'SIGSTOP');
  const deletion = resource.apply(made, null);
  const first = await Promise.race([deletion, sleep(3 * DEFAULT_TIMINGS.answerMs, 'still waiting')]);
  process.kill(agent.pid, 'SIGCONT');
  expect(first).toBe('still waiting');
  expect((await deletion).state).toEqual(made);
});

test('a machine that was never in a cluster is deleted', async () => {
  const { resource, make, driver } = await project();
  const made = await make();
  const { state, diagnostics } = await resource.apply(made, null);
  expect(diagnostics).toEqual([]);
  expect(state).toBeNull();
  expect(await driver.state(made.id)).toBe('gone');
});

test('a refresh and a plan leave a machine unclaimed, so that the next create still adopts it', async () => {
  const { resource, make, driver } = await project();
  const made = await make();
  await driver.disown(made.id);
  await resource.read(made);
  await resource.plan(made, CONFIG);
  expect(await driver.get(made.id)).toMatchObject({ claimed: false });
  expect((await make()).id).toBe(made.id);
});

test('a stopped machine of a killed deploy is started again: a replacement would adopt it', async () => {
  const { resource, make, kill, driver } = await project();
  const made = await make();
  await driver.disown(made.id);
  await kill(made.id);
  expect((await resource.read(made)).state).toMatchObject({ status: 'halted' });
});

test('a machine with data is not deleted by a store that knows no cluster', async () => {
  const { resource, make, driver } = await project();
  const made = await make();
  const status = vi.spyOn(AgentClient.prototype, 'status').mockResolvedValue({ engine: { has_data: true } } as never);
  onTestFinished(() => status.mockRestore());
  const { diagnostics } = await resource.apply(made, null);
  expect(diagnostics).toMatchObject([{ severity: 'ERROR', summary: expect.stringContaining('QRT-STORE-OUTDATED') }]);
  expect(await driver.state(made.id)).toBe('running');
});
