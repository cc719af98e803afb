import { afterAll, beforeAll, expect, test } from 'vitest';
import { Scene } from '../../support/troubles/scene.js';
import { damageData } from '../../support/troubles/troubles.js';

let scene: Scene;

beforeAll(async () => {
  scene = new Scene(1);
  await scene.open();
});
afterAll(() => scene.close());

test('with damaged data on both standbys, the recovery that status and deploy name keeps machines and writes', async () => {
  const { lab } = scene;
  const { nodes, leader } = await lab.status();
  await scene.clientsCount();
  for (const node of nodes.filter(({ id }) => id !== leader)) await damageData(scene, node);
  await scene.observe('status names the lost quorum', ({ problems }) => problems[0]?.code === 'QRT-QUORUM-LOST');
  expect((await lab.tryDeploy()).text).toContain(`npx quorate recover quorum ${lab.environment}`);

  const recovered = await lab.quorate(['recover', 'quorum', lab.environment, '--yes', '--accept-loss', '--json']);
  expect(recovered.exitCode, recovered.text).toBe(0);
  expect(JSON.parse(recovered.stdout)).toMatchObject({ node: leader, lost: [] });
  await lab.deploy();
  await scene.expectWhole();
  expect((await lab.status()).nodes.map(({ id }) => id)).toEqual(nodes.map(({ id }) => id));
  await scene.expectCounts();
});
