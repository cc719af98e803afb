import { rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { agentHome } from '../../../src/agent/home.js';
import { readLivePid } from '../../../src/lib/index.js';
import { HAS_GO } from '../../support/agent/go.js';
import { CLIENTS, checkHistory, Recording, staleRead } from '../../support/consistency/history.js';
import { entryOf } from '../../support/labs/counting-client.js';
import { ENGINE, NEW, OLD } from '../../support/labs/engine.js';
import type { LabAccess } from '../../support/labs/lab-access.js';
import { freezeEngine, killEngine } from '../../support/labs/machines.js';
import { mainOf } from '../../support/labs/main-of.js';
import { sharedLab } from '../../support/labs/shared-lab.js';
import { HAS_DISKS, HAS_FIREWALL, isolateEngine } from '../../support/troubles/host.js';
import { type Member, Scene } from '../../support/troubles/scene.js';
import { onOwnDisks } from '../../support/troubles/troubles.js';
import { until } from '../../support/until.js';

/** Acknowledged writes before, during and after a fault. */
const WRITES = 100;

/** Records a history around `work`, which can wait for further writes, checks it, and prints its figures. */
async function recorded(
  name: string,
  access: LabAccess,
  work: (served: () => Promise<void>, recording: Recording) => Promise<unknown>,
) {
  const balancer = await access.balancer();
  const { address, ca } = await entryOf(access, balancer);
  const token = (await access.admin(balancer)).tokenInUse ?? '';
  const recording = new Recording({ address, ca, token });
  const served = async () => {
    const goal = recording.writes + WRITES;
    await until('clients write', async () => recording.writes >= goal || { not: recording.writes }, 300_000);
  };
  await served()
    .then(() => work(served, recording))
    .then(served)
    .finally(() => recording.stop());
  const { history } = recording;
  const verdict = await checkHistory(history);
  const unknown = history.filter(({ outcome }) => outcome === 'unknown').length;
  const stale = staleRead(history);
  process.stdout.write(`${ENGINE.name}, ${name}: ${history.length} requests, ${unknown} unknown: ${verdict.result}\n`);
  if (stale) process.stdout.write(`${stale.map((one) => JSON.stringify(one)).join('\n')}\n`);
  return { verdict, history };
}

describe.runIf(HAS_GO)('requests through the load balancer are linearizable', { timeout: 900_000 }, () => {
  let scene: Scene;
  const check = async (name: string, work: Parameters<typeof recorded>[2]) =>
    expect((await recorded(name, scene.access, work)).verdict).toEqual({ result: 'Ok' });
  const replaced = (old: Member) =>
    scene.observe('another node is active', ({ leader }) => ![null, old.id].includes(leader));

  beforeAll(async () => {
    scene = new Scene(1);
    await scene.open(OLD);
  });
  afterAll(() => scene.close());

  test('during a blue/green upgrade', () => check('upgrade', () => scene.lab.deploy(NEW)));

  test('when the leader is killed', async () => {
    const { id } = await scene.member('active');
    await check('kill', () => killEngine(scene.access, id));
  });

  test('when the leader is paused', async () => {
    const leader = await scene.member('active');
    await check('pause', (served) => freezeEngine(scene.access, leader.id, () => replaced(leader).then(served)));
  });

  test('except for reads that wait at a paused leader on connections that bypass it', async () => {
    const leader = await scene.member('active');
    const { history, verdict } = await recorded('pause, direct', scene.access, async (served, recording) => {
      const read = await recording.connect(`https://${leader.address}:8200`);
      let answered: Promise<void> | undefined;
      await freezeEngine(scene.access, leader.id, async () => {
        await replaced(leader).then(served);
        answered = read();
        await delay(200);
      });
      await answered;
    });
    if (verdict.kept) process.stdout.write(`its history is in ${verdict.kept}\n`);
    // Whether the engine answers them before it notices its successor is a race. Everything else must hold.
    expect(await checkHistory(history.filter(({ client }) => client < CLIENTS))).toEqual({ result: 'Ok' });
  });

  test.runIf(HAS_FIREWALL)('when the leader is cut off from the other nodes, but not from clients', async () => {
    const leader = await scene.member('active');
    const engine = await readLivePid(agentHome(scene.access.machine(leader.id)).enginePid);
    await check('partition', async (served) => {
      const reconnect = await isolateEngine(leader.address, engine?.pid ?? 0);
      await replaced(leader).then(served).finally(reconnect);
    });
  });

  test.runIf(HAS_DISKS)("when the leader's disk is frozen", () =>
    onOwnDisks(scene, (leader, disk) =>
      check('frozen disk', async (served) => {
        const thaw = await disk.freeze();
        await replaced(leader).then(served).finally(thaw);
      }),
    ),
  );

  if (ENGINE.name === 'vault')
    test('during the migration to OpenBao', async () => {
      await scene.member('active');
      await check('migration', () => scene.lab.deploy({ QUORATE_LAB_ENGINE: 'openbao@2.7.2' }));
    });
});

describe.runIf(HAS_GO)('the control', { timeout: 900_000 }, () => {
  const props = {
    engine: "Engine.openbao('2.7.2')",
    seal: 'Seal.static()',
    custody: 'Custody.lab()',
    standbyReads: 'true',
  };
  const { access } = sharedLab({ label: 'control', main: (environment) => mainOf([{ environment }], props) });

  test('OpenBao with standbyReads is not linearizable, even without a fault', async () => {
    const { verdict } = await recorded('control', access, () => delay(20_000));
    if (verdict.kept) rmSync(verdict.kept, { recursive: true });
    expect(verdict.result).toBe('Illegal');
  });
});
