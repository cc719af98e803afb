import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { EngineClient } from '../../../src/engine/index.js';
import { configureAutopilot } from '../../../src/operations/adopt/configure-autopilot.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';
import { engineOf } from '../../support/labs/openbao.js';
import { until } from '../../support/until.js';

/** With one writer the deadlock is rare. With several, one usually waits for the lock when autopilot gets it. */
const WRITERS = 16;

describe('a Vault leader that deadlocks when its autopilot is configured', { timeout: 900_000 }, () => {
  let lab: Lab;
  let access: LabAccess;

  /** Repeats the write until it coincides with a round of autopilot. Returns the number of completed writes. */
  const deadlock = async (admin: EngineClient) => {
    const { max_trailing_logs } = await admin.autopilot.configuration();
    let writes = 0;
    const write = async () => {
      for (; ; writes += 1) await admin.autopilot.configure({ max_trailing_logs }, { deadlineMs: 15_000 });
    };
    await Promise.all(
      Array.from({ length: WRITERS }, () => expect(write()).rejects.toMatchObject({ kind: 'timeout' })),
    );
    return writes;
  };
  const deadlockedLeader = async () => {
    const { nodes } = await lab.status();
    const [leader, standby] = ['active', 'standby'].map((state) => nodes.find((node) => node.state === state));
    if (!leader || !standby) throw new Error(`the cluster is not healthy: ${JSON.stringify(nodes)}`);
    const admin = await access.admin(leader.address);
    const writes = await deadlock(admin);
    await until(
      'a standby misses its leader',
      async () => (await access.health(standby.address)) === 474 || { not: 'another answer' },
    );
    return { ...leader, admin, writes };
  };

  beforeAll(async () => {
    const props = { engine: engineOf('vault'), seal: 'Seal.peers()' };
    lab = Lab.create({ label: 'deadlock', main: (environment) => mainOf([{ environment }], props) });
    access = new LabAccess(lab);
    await lab.deploy();
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test('is restarted by healing while it still passes health checks', async ({ annotate }) => {
    const { id, address, writes } = await deadlockedLeader();
    await annotate(`deadlocked after ${writes} writes`);
    expect(await access.health(address, 5_000)).toBe(200);
    const { exitCode, text } = await lab.quorate(['heal', lab.environment]);
    expect(exitCode, text).toBe(0);
    expect(text).toContain(`wake ${id}: ${id} is active, but answers neither a login nor its standbys`);
    expect(await lab.status()).toMatchObject({ healthy: true });
  });

  test('is explained by an adoption, and restarted by a deploy after a step-down has silenced it', async ({
    annotate,
  }) => {
    const { id, address, admin, writes } = await deadlockedLeader();
    await annotate(`deadlocked after ${writes} writes`);
    await expect(configureAutopilot(admin, { server_stabilization_time: '10s' })).rejects.toMatchObject({
      code: 'QRT-ADOPT',
      fix: expect.stringContaining('SIGKILL'),
    });
    await admin.stepDown({ onlySelf: true });
    await until(
      'it answers no health check',
      async () => (await access.health(address, 5_000)) === null || { not: 'another answer' },
    );
    const { text } = await lab.deploy();
    expect(text).toContain(`${id} does not answer, and no other node becomes the leader`);
    expect(await lab.status()).toMatchObject({ healthy: true });
  });
});
