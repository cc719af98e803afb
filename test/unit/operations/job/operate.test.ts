import { beforeEach, expect, it, vi } from 'vitest';
import { type Environment, openEnvironment } from '../../../../src/environment/index.js';
import { operate } from '../../../../src/operations/job/operate.js';
import { currentHolder, OperationLock, readJournal } from '../../../../src/state/index.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

let environment: Environment;
const never = new AbortController().signal;

beforeEach(async () => {
  const dir = await temporaryDir();
  vi.stubEnv('XDG_RUNTIME_DIR', dir);
  environment = openEnvironment(dir, 'lab');
});

/** Every record of the journal, as `state step`. */
async function journal(): Promise<string[]> {
  const keys = await environment.store.list('journal/');
  const values = await Promise.all(keys.map((key) => environment.store.get(key)));
  return values.map((value) => {
    const { state, step } = JSON.parse(Buffer.from(value?.body ?? []).toString());
    return `${state} ${step}`;
  });
}

it('holds the lock while the work runs, and records both in the journal', async () => {
  const result = await operate(environment, 'deploy', never, async ({ id }) => {
    expect(await currentHolder(environment.store)).toMatchObject({ operation: id });
    return 'done';
  });
  expect(result).toBe('done');
  expect(await currentHolder(environment.store)).toBeUndefined();
  expect(await journal()).toEqual(['started operation', 'done operation']);
});

it('records who approved it, if that was said', async () => {
  vi.stubEnv('QUORATE_APPROVED_BY', 'Ann, change 4711');
  await operate(environment, 'deploy', never, async () => undefined);
  const entries = (await readJournal(environment.store)).map(({ entry }) => entry);
  expect(entries.map(({ approved }) => approved)).toEqual(['Ann, change 4711', undefined]);
});

it('is refused while another operation holds the lock, and does nothing then', async () => {
  const holder = await OperationLock.acquire(environment.store, { operation: 'of somebody else' });
  const work = vi.fn();
  await expect(operate(environment, 'deploy', never, work)).rejects.toMatchObject({
    code: 'QRT-LOCKED',
    message: expect.stringContaining('of somebody else'),
  });
  expect(work).not.toHaveBeenCalled();
  expect(await journal()).toEqual([]);
  await holder.release();
});

it('releases the lock when the work fails, and records the failure', async () => {
  const failing = operate(environment, 'deploy', never, () => Promise.reject(new Error('no quorum')));
  await expect(failing).rejects.toThrow('no quorum');
  expect(await currentHolder(environment.store)).toBeUndefined();
  expect(await journal()).toEqual(['started operation', 'failed operation']);
});

it('stops when its lock is lost, and reports that instead of the error of the work', async () => {
  const losing = operate(environment, 'deploy', never, async ({ lock, signal }) => {
    await environment.store.delete('lock');
    await OperationLock.acquire(environment.store, { operation: 'of a rival' });
    await lock.assertHeld().catch(() => undefined);
    expect(signal.aborted).toBe(true);
    throw new Error('the operation was aborted');
  });
  await expect(losing).rejects.toMatchObject({
    code: 'QRT-LOCK-LOST',
    message: expect.stringContaining('of a rival'),
  });
});
