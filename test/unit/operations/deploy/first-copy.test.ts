import { rmSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { disksWithSnapshot, isNewStorage } from '../../../../src/operations/deploy/first-copy.js';
import { OUTSIDE } from '../../../../src/schema/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { fleet, idsOn, put } from '../../../support/snapshots/fleet.js';

async function cluster() {
  const { add, form, access, context, world } = await fleet();
  const members = [await add('a-11111111'), await add('b-11111111')] as const;
  await form(...members);
  return { members, world, prepare: () => disksWithSnapshot(access, context.spec, context) };
}

test('every member gets the newest snapshot, whichever disk has it', async () => {
  const { members, prepare } = await cluster();
  await put(members[0].disk, 5);
  const newest = await put(members[1].disk, 1);
  expect(await prepare()).toHaveLength(2);
  for (const { disk } of members) expect(await idsOn(disk)).toContain(newest.id);
});

test.each([[[1]], [[0, 1]]])('the first copy fails if the members %j do not answer, and names them', async (silent) => {
  const { members, prepare } = await cluster();
  await put(members[0].disk, 1);
  const unanswering = members.filter((_, index) => silent.includes(index));
  for (const member of unanswering) member.answers = 0;
  await expect(prepare()).rejects.toMatchObject({
    code: 'QRT-SNAPSHOT-STORAGE',
    message: expect.stringContaining(unanswering.map(({ id }) => id).join(', ')),
  });
});

test('the first copy fails if a member has no disk space for the snapshot, and names it', async () => {
  const { members, world, prepare } = await cluster();
  await put(members[0].disk, 1);
  world.capacity = 0;
  await expect(prepare()).rejects.toMatchObject({
    code: 'QRT-SNAPSHOT-STORAGE',
    message: expect.stringContaining('b-11111111 could not receive'),
  });
});

test('the first copy continues with an older snapshot if the newest is deleted during its transfer', async () => {
  const { members, world, prepare } = await cluster();
  const [older, newest] = [await put(members[1].disk, 5), await put(members[0].disk, 1)];
  await put(members[0].disk, 9);
  vi.spyOn(world.requests, 'push').mockImplementation((request) => {
    if (request.includes('offer')) rmSync(members[0].disk.archiveOf(newest.id));
    return 0;
  });
  expect(await prepare()).toHaveLength(2);
  expect(await idsOn(members[1].disk)).toEqual([older.id]);
});

const copyingTo = (host: string, change = {}) =>
  spec(THREE, { snapshots: { storage: { sftp: { host } } } as never, ...change });

test.each([
  ['a first deploy', null, false, true],
  ['a change of the server', copyingTo('former'), false, true],
  ['an upgrade', copyingTo('backup'), true, false],
  ["a takeover's last deploy", copyingTo('backup', { standby_of: OUTSIDE }), true, true],
  ["a restore's last deploy", copyingTo('backup', { standby_of: OUTSIDE }), false, false],
])('whether %s waits for the first copy', (_, deployed, isTakenOver, waits) => {
  expect(isNewStorage(copyingTo('backup'), deployed, isTakenOver)).toBe(waits);
});
