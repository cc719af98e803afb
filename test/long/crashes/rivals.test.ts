import { cpSync, rmSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { DiskStore, decodeJson, encodeJson } from '../../../src/state/index.js';
import { type LeaseRecord, leaseRecord } from '../../../src/state/lease.js';
import { Evidence } from '../../support/crash/evidence.js';
import { processesIn } from '../../support/crash/process-tree.js';
import { RunningDeploy } from '../../support/crash/running-deploy.js';
import { expectVerified } from '../../support/crash/verified.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, leaderAndFollower, MOUNT } from '../../support/labs/lab-access.js';
import { killMachine } from '../../support/labs/machines.js';
import { processesBelow } from '../../support/labs/processes.js';

/** Two checkouts of one commit that work on the same environment. */
const original = Lab.create({ label: 'rivals' });
const copy = Lab.create({ environment: original.environment });
const access = new LabAccess(original);
let balancer: string;

afterAll(async () => {
  await access.close();
  await copy.remove();
  await original.remove();
});

test('a saved plan can be applied in another checkout of the same commit, which then has the machines', async () => {
  const stack = path.join('cdktf.out/stacks', original.environment);
  const planned = await copy.cdktf(['diff', copy.environment]);
  expect(planned.exitCode, planned.text).toBe(0);
  const prepared = await original.cdktf(['diff', original.environment]);
  expect(prepared.exitCode, prepared.text).toBe(0);
  cpSync(path.join(copy.dir, stack, 'plan'), path.join(original.dir, 'saved.plan'));
  rmSync(path.join(copy.dir, 'cdktf.out'), { recursive: true });
  const cwd = path.join(original.dir, stack);
  const applied = await original.run('terraform', ['apply', path.join(original.dir, 'saved.plan')], { cwd });
  expect(applied.exitCode, applied.text).toBe(0);
  await expectVerified(original);
  expect(new Evidence(copy).machines()).toEqual([]);
  balancer = await access.balancer();
  await access.prepareMount(balancer);
  await (await access.admin(balancer)).kv2(MOUNT).put('kept', { value: 'from the beginning' });
});

describe('while one deploy is under way', () => {
  let holder: RunningDeploy;

  beforeAll(async () => {
    // Node.js copies no sockets; machines on OpenBao have one.
    cpSync(original.store, copy.store, { recursive: true, filter: (file) => !file.endsWith('.sock') });
    await drift(5_000);
    holder = RunningDeploy.start(original);
    const before = new Evidence(original).journal().length;
    await holder.reaches('its operation', () => new Evidence(original).journal().length > before);
    // Suspend it, like a laptop whose lid is closed.
    holder.freeze();
    // The lease has to last through the next tests, however slow this computer is.
    await changeLease((record) => ({ ...record, ttl_ms: 3_600_000 }));
  });

  test('for another one in the same checkout, Terraform says who locked the state and when', async () => {
    const { exitCode, text } = await deploy(original);
    expect(exitCode).toBe(1);
    expect(text).toContain('Error acquiring the state lock');
    expect(text).toMatch(/Who: +\S+@\S+/);
    expect(text).toMatch(/Created: +20\d\d-/);
  });

  test('another one in another checkout is refused, with the holder of the lock, and changes nothing', async () => {
    const { exitCode, text } = await deploy(copy);
    expect(exitCode).toBe(1);
    const reported = unframed(text);
    const { holder: held } = await lease();
    expect(reported).toContain(`QRT-LOCKED: ${original.store} is locked by ${held?.who} (process ${held?.pid},`);
    expect(reported).toContain(`since ${held?.since}`);
    expect(await trailingLogs()).toBe(5_000);
  });

  test('the other one succeeds after the lease has expired', async () => {
    await letTimePass();
    const { exitCode, text } = await deploy(copy);
    expect(exitCode, text).toBe(0);
    expect(await trailingLogs()).toBe(1_000);
  });

  test('when it runs again, it stops before its next change and says why', async () => {
    await drift(7_000);
    holder.thaw();
    const { exitCode, text } = await holder.ended;
    expect(exitCode).toBe(1);
    expect(text).toContain('QRT-LOCK-LOST');
    expect(await trailingLogs()).toBe(7_000);
    expect(new Evidence(original).journal().at(-1)).toMatch(/^failed operation: .*is lost/);
    await deploy(copy);
    expect(await trailingLogs()).toBe(1_000);
  });
});

describe('an environment that was copied to another checkout', () => {
  test('is the same cluster there, and can be repaired from there', async () => {
    const before = await original.status();
    // A refusal is recorded only in the checkout in which it happened.
    expect(before.last_refusal?.reason).toContain('QRT-LOCK-LOST');
    expect(await copy.status()).toEqual({ ...before, last_refusal: null });
    const [, follower] = leaderAndFollower(before);
    await killMachine(access, follower);
    await copy.deploy();
    expect(await expectVerified(copy, { elsewhere: [original] })).toBe(before.cluster_id);
    const secret = await (await access.admin(balancer)).kv2(MOUNT).get('kept');
    expect(secret?.data).toEqual({ value: 'from the beginning' });
  });

  test('leaves nothing in either checkout when it is taken down', async () => {
    const { exitCode, text } = await copy.quorate(['down', copy.environment]);
    expect(exitCode, text).toBe(0);
    for (const lab of [copy, original]) {
      expect(processesBelow(lab.dir)).toEqual([]);
      expect(processesIn(lab.dir)).toEqual([]);
      expect(new Evidence(lab).machines()).toEqual([]);
    }
  });
});

function deploy(lab: Lab) {
  return lab.cdktf(['deploy', lab.environment, '--auto-approve']);
}

/** Changes a setting of the engine that every deploy corrects, which shows whether a deploy changed anything. */
async function drift(logs: number): Promise<void> {
  await (await access.admin(balancer)).autopilot.configure({ max_trailing_logs: logs });
}

async function trailingLogs(): Promise<number> {
  return (await (await access.admin(balancer)).autopilot.configuration()).max_trailing_logs;
}

async function lease(): Promise<LeaseRecord> {
  const value = await new DiskStore(original.store).get('lock');
  if (!value) throw new Error('nobody ever held the lock');
  return decodeJson(leaseRecord, value.body, 'lock');
}

async function changeLease(change: (record: LeaseRecord) => LeaseRecord): Promise<void> {
  await new DiskStore(original.store).put('lock', encodeJson(change(await lease())));
}

/**
 * Makes the lease look expired, and short: another process has to watch an expired lease for its whole duration before
 * it takes the lock.
 */
function letTimePass(): Promise<void> {
  const ttl_ms = 5_000;
  return changeLease((record) => ({ ...record, ttl_ms, renewed: new Date(Date.now() - ttl_ms - 1).toISOString() }));
}

/** Text of messages without the frame and the line breaks that the tools add. */
function unframed(text: string): string {
  return text.replace(/[│╷╵]/g, ' ').replace(/\s+/g, ' ');
}
