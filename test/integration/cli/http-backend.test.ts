import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type SmallProject, smallProject } from '../../support/cli/small-project.js';
import { type StateServer, serveState } from '../../support/cli/state-server.js';

let states: StateServer;
let project: SmallProject;
beforeAll(async () => {
  states = await serveState();
  const { url } = states;
  project = smallProject(
    `new cdktf.HttpBackend(stack, { address: '${url}', lockAddress: '${url}', unlockAddress: '${url}' });`,
  );
});
afterAll(() => {
  states.close();
  project.remove();
});

test('a stack with its state on a server is planned, reviewed, approved and deployed like any other', async () => {
  const out = path.join(project.dir, 'approved.json');
  const reviewed = await project.quorate(['review', '--stack', 'small', '--out', out]);
  expect(reviewed.exitCode, reviewed.all).toBe(2);
  expect(states.state()).toBeNull();
  const deployed = await project.quorate(['deploy', 'small', '--approved', out]);
  expect(deployed.exitCode, deployed.all).toBe(0);
  expect(states.state()).toMatchObject({ outputs: { size: { value: 'one' } } });
  expect(states.holder).toBeNull();
  const after = await project.quorate(['diff', 'small']);
  expect(after.exitCode, after.all).toBe(0);
});

test('while somebody else holds the lock, nothing is changed and the message names the lock', async () => {
  const before = states.state();
  states.holder = 'lock-of-alice';
  const refused = await project.quorate(['deploy', 'small', '--auto-approve'], { SMALL_SIZE: 'two' });
  expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('already locked: ID=lock-of-alice') });
  expect(states).toMatchObject({ holder: 'lock-of-alice' });
  expect(states.state()).toEqual(before);
});
