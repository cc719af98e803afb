import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { StatusReport } from '../../../src/schema/index.js';
import { RunningDeploy } from '../../support/crash/running-deploy.js';
import { ENGINE, NEW, OLD } from '../../support/labs/engine.js';
import { stackWithHook } from '../../support/labs/hook.js';
import { Lab, type Outcome } from '../../support/labs/lab.js';
import { LabAccess, MOUNT } from '../../support/labs/lab-access.js';

const lab = Lab.create({ label: 'rollback', variables: OLD, main: stackWithHook });
const access = new LabAccess(lab);
let before: StatusReport;

beforeAll(async () => {
  await lab.deploy();
  before = await lab.status();
  const balancer = await access.balancer();
  await access.prepareMount(balancer);
  await (await access.admin(balancer)).kv2(MOUNT).put('kept', { value: 'from the beginning' });
}, 200_000);
afterAll(async () => {
  await access.close();
  await lab.remove();
});

const file = (name: string) => path.join(lab.dir, name);

/** Expects that the old nodes are the voters, with the same leader, and that no node of the new version ever led. */
async function expectOldSetWhole(): Promise<void> {
  const status = await lab.status();
  expect(status).toMatchObject({ leader: before.leader, voters: 3, quorum: 2, failure_tolerance: 1 });
  const voters = status.nodes.filter(({ voter }) => voter).map(({ id }) => id);
  expect(voters.toSorted()).toEqual(before.nodes.map(({ id }) => id).toSorted());
  const leader = before.nodes.find(({ id }) => id === before.leader);
  const history = await (await access.admin(leader?.address ?? '')).system.versionHistory();
  expect(history).toEqual([ENGINE.older]);
  const targets = status.load_balancer?.targets.filter(({ state }) => state === 'healthy').map(({ id }) => id);
  expect(targets?.toSorted()).toEqual(voters.toSorted());
  const secret = await (await access.admin(await access.balancer())).kv2(MOUNT).get('kept');
  expect(secret?.data).toEqual({ value: 'from the beginning' });
}

describe('a hook that refuses the new nodes', () => {
  let outcome: Outcome;

  beforeAll(async () => {
    writeFileSync(file('verdict'), '3');
    const deploy = RunningDeploy.start(lab, { variables: { ...NEW, PLANTED_TOKEN: 'hvs.planted' } });
    outcome = await deploy.ended;
  }, 200_000);

  test('rolls the rollout back automatically, with the reason', async () => {
    expect(outcome.exitCode).not.toBe(0);
    expect(outcome.text).toContain('QRT-ROLLED-BACK');
    expect(outcome.text).toContain('the hook rejected them: it exited with 3');
    await expectOldSetWhole();
  });

  test('gets variables about the rollout and no secrets', () => {
    const saw = readFileSync(file('hook-saw'), 'utf8');
    expect(saw).toContain(`QUORATE_VERSION=${ENGINE.version}`);
    expect(saw).toMatch(/QUORATE_NODES=a-\w+=(127|198)\./);
    expect(saw).not.toMatch(/hvs\.planted|TF_|TOKEN|SECRET/);
  });
});

describe('a rollout that is paused while the hook runs', () => {
  let outcome: Outcome;

  beforeAll(async () => {
    writeFileSync(file('hook-asks'), '');
    const { rmSync } = await import('node:fs');
    rmSync(file('verdict'));
    rmSync(file('hook-asks'));
    const deploy = RunningDeploy.start(lab, { variables: NEW });
    await deploy.reaches('the hook', () => existsSync(file('hook-asks')));
    const paused = await lab.quorate(['pause', lab.environment]);
    expect(paused.text).toMatch(/is paused: deploy-.* stops before its next change/);
    writeFileSync(file('verdict'), '0');
    outcome = await deploy.ended;
  }, 200_000);

  test('stops before the next change and says who paused it and how to resume it', async () => {
    expect(outcome.exitCode).not.toBe(0);
    expect(outcome.text).toContain('QRT-PAUSED');
    expect(outcome.text).toContain(`quorate resume ${lab.environment}`);
    expect((await lab.status()).paused).toMatchObject({ by: expect.stringMatching(/.+@.+/) });
    const { text } = await lab.quorate(['plan', lab.environment]);
    expect(text).toMatch(/paused by .+@.+ since/);
    expect(text).toMatch(ENGINE.name === 'vault' ? /let new nodes become voters/ : /promote [abc]-/);
  });

  test('rollback --plan shows the steps and changes nothing', async () => {
    const { exitCode, text } = await lab.quorate(['rollback', lab.environment, '--plan']);
    expect(exitCode, text).toBe(0);
    expect(text.match(/\bremove [abc]-\w+/g)).toHaveLength(3);
    const unasked = await lab.quorate(['rollback', lab.environment]);
    expect(unasked.exitCode).toBe(1);
    expect(unasked.text).toContain('QRT-CONFIRM');
  });

  test('is rolled back by one command, and then the old image can be deployed on new machines', async () => {
    const began = performance.now();
    const { exitCode, text } = await lab.quorate(['rollback', lab.environment, '--yes']);
    console.info(`rolled back in ${Math.round(performance.now() - began)} ms`);
    expect(exitCode, text).toBe(0);
    await expectOldSetWhole();
    await lab.deploy(OLD);
    const after = await lab.status();
    expect(after).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id, paused: null });
    expect(after.nodes.map(({ version }) => version)).toEqual([ENGINE.older, ENGINE.older, ENGINE.older]);
    expect(after.nodes).toHaveLength(3);
    const idle = await lab.quorate(['rollback', lab.environment, '--yes']);
    expect(idle.exitCode).toBe(1);
    expect(idle.text).toContain('QRT-NO-WAY-BACK');
  }, 200_000);
});
