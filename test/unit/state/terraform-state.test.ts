import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { SharedState, serveState } from '../../../src/state/index.js';
import { FaultyStore } from '../../support/state/faulty-store.js';
import { MemoryStore } from '../../support/state/memory-store.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const UNSENT = { code: 'QRT-STATE-UNSENT' };

/** A shared state that holds `0`, and the runs of two operators. */
async function shared() {
  const store = new FaultyStore(new MemoryStore());
  await store.put('terraform.tfstate', Buffer.from('0'));
  const homes = { first: await temporaryDir(), second: await temporaryDir() };
  const open = (who: keyof typeof homes) => new SharedState(store, join(homes[who], 'unsent.json'));
  const run = async (who: keyof typeof homes) => {
    const state = open(who);
    onTestFinished(() => state.unlock());
    await state.lock('terraform-apply');
    await state.read();
    return state;
  };
  const stored = async (key = 'terraform.tfstate') => Buffer.from((await store.get(key))?.body ?? []).toString();
  return { store, homes, open, run, stored };
}

test('keeps the state from before a run as the backup, however often the run saves', async () => {
  const { run, stored } = await shared();
  const state = await run('first');
  for (const next of ['1', '2']) await state.write(Buffer.from(next));
  expect([await stored(), await stored('terraform.tfstate.backup')]).toEqual(['2', '0']);
});

test.each(['before', 'after'] as const)(
  'saves a later state when the connection was lost %s a write',
  async (fault) => {
    const { store, homes, run, stored } = await shared();
    const state = await run('first');
    await state.write(Buffer.from('1'));
    store.failNextPut(fault);
    await expect(state.write(Buffer.from('2'))).rejects.toMatchObject(UNSENT);
    await state.write(Buffer.from('3'));
    expect([await stored(), await readdir(homes.first)]).toEqual(['3', []]);
  },
);

test("never replaces a colleague's state by an unsent one, which it keeps as a file", async () => {
  const { store, homes, run, stored } = await shared();
  const first = await run('first');
  store.failNextPut('before');
  await expect(first.write(Buffer.from('first'))).rejects.toMatchObject(UNSENT);
  await first.unlock();
  const second = await run('second');
  await second.write(Buffer.from('second'));
  await second.unlock();

  await expect(run('first')).rejects.toMatchObject(UNSENT);
  const [aside = ''] = await readdir(homes.first);
  expect(await readFile(join(homes.first, aside), 'utf8')).toBe('first');
  await run('first');
  expect(await stored()).toBe('second');
});

test('a run without the lock does not replace what it has not read', async () => {
  const { open, run, stored } = await shared();
  const unlocked = open('first');
  await unlocked.read();
  await (await run('second')).write(Buffer.from('second'));
  await expect(unlocked.write(Buffer.from('first'))).rejects.toMatchObject(UNSENT);
  expect(await stored()).toBe('second');
});

test('the backend needs its password, and never reports a state that it cannot read as missing', async () => {
  const { store, open } = await shared();
  const backend = await serveState(open('first'));
  const { TF_HTTP_ADDRESS: address = '', TF_HTTP_PASSWORD: password } = backend.variables;
  const ask = async (given: string | undefined, init: RequestInit = {}) =>
    (await fetch(address, { ...init, headers: { authorization: `Basic ${btoa(`quorate:${given}`)}` } })).status;
  expect([await ask('guess'), await ask(password)]).toEqual([401, 200]);
  expect(await ask(password, { method: 'POST', body: new Uint8Array(17 * 1024 ** 2) })).toBe(424);
  store.reachable = false;
  expect(await ask(password)).toBe(424);
  store.reachable = true;
  expect(await ask(password)).toBe(200);
  expect(await backend.close()).toMatchObject({ code: 'QRT-STATE-SIZE' });
});

test('a location that the state has left cannot be read', async () => {
  const { open } = await shared();
  await open('first').markMoved(true);
  await expect(open('second').read()).rejects.toMatchObject({ code: 'QRT-STORE-MOVED' });
});
