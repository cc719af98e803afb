import { readdir } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { randomMachineAddress } from '../../../../src/drivers/loopback.js';
import { releaseAddress, reservationsOf, reserveAddress } from '../../../../src/drivers/process/reservation.js';
import { runtimeDirectory } from '../../../../src/lib/index.js';
import { hostPortOf, nodeAt } from '../../../../src/schema/index.js';
import { temporaryDir } from '../../../support/lib/helpers.js';

async function setUp() {
  vi.stubEnv('XDG_RUNTIME_DIR', await temporaryDir());
  const runtime = await runtimeDirectory();
  const request = {
    machine: 'a-00000000',
    home: '/project/.quorate/lab/machines/a-00000000',
    taken: new Set<string>(),
  };
  return { runtime, request, reserved: () => readdir(join(runtime, 'addresses')) };
}

/** Returns these addresses in turn, and repeats the last one. */
function drawing(...addresses: string[]): () => string {
  return () => (addresses.length > 1 ? addresses.shift() : addresses[0]) ?? '';
}

/** An address on which one of the engine's ports is in use. */
async function occupiedAddress(port: number): Promise<string> {
  const address = randomMachineAddress();
  const squatter = createServer();
  await new Promise<void>((listening) => squatter.listen(port, address, listening));
  onTestFinished(() => void squatter.close());
  return address;
}

test('without a loopback network, a block of ports of 127.0.0.1 is skipped if one of them is in use', async () => {
  const { request } = await setUp();
  const squatter = createServer();
  await new Promise<void>((listening) => squatter.listen(29_991, '127.0.0.1', listening));
  onTestFinished(() => void squatter.close());
  expect(await reserveAddress(request, drawing('127.0.0.1:29990', '127.0.0.1:29980'))).toBe('127.0.0.1:29980');
});

test('every port of such a block leads back to its node', () => {
  for (const address of Array.from({ length: 5_000 }, () => randomMachineAddress(false))) {
    expect([nodeAt(hostPortOf(address, 'api')), nodeAt(hostPortOf(address, 'transit'))]).toEqual([address, address]);
  }
});

test.each([8200, 8201, 8202])('an address whose port %i is in use is skipped', async (port) => {
  const { request, reserved } = await setUp();
  const [occupied, free] = [await occupiedAddress(port), randomMachineAddress()];
  expect(await reserveAddress(request, drawing(occupied, free))).toBe(free);
  expect(await reserved()).toEqual([free]);
});

test('an address that is reserved, or that a stopped machine has, is skipped', async () => {
  const { request } = await setUp();
  const [first, second, third] = [randomMachineAddress(), randomMachineAddress(), randomMachineAddress()];
  expect(await reserveAddress(request, drawing(first))).toBe(first);
  const other = { ...request, machine: 'b-00000000', taken: new Set([second]) };
  expect(await reserveAddress(other, drawing(first, second, third))).toBe(third);
});

test('when no address is free that is an error with the fix, and nothing stays reserved', async () => {
  const { request, reserved } = await setUp();
  await expect(reserveAddress(request, drawing(await occupiedAddress(8202)))).rejects.toMatchObject({
    code: 'QRT-ADDRESS-IN-USE',
    fix: expect.stringContaining('ss -ltnp'),
  });
  expect(await reserved()).toEqual([]);
});

test('an address is only released for the machine that has it', async () => {
  const { request, reserved, runtime } = await setUp();
  const address = await reserveAddress(request);
  const socket = join(runtime, 'any.sock');
  await releaseAddress({ address, id: 'b-00000000', socket });
  expect(await reserved()).toEqual([address]);
  await releaseAddress({ address, id: request.machine, socket });
  expect(await reserved()).toEqual([]);
});

test('reservations are found by the environment of their machines', async () => {
  const { request } = await setUp();
  await reserveAddress(request);
  const machines = async (dir: string) => (await reservationsOf(dir)).map(({ machine }) => machine);
  expect(await machines('/project/.quorate/lab/machines')).toEqual(['a-00000000']);
  expect(await machines('/project/.quorate/la')).toEqual([]);
});
