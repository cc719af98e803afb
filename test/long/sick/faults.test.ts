// Each fault of a server strikes the leader's, a standby's, and all three. Nobody types a command to repair it.
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Status } from '../../../src/operations/status/status.js';
import { ENGINE } from '../../support/labs/engine.js';
import { nodeOn } from '../../support/platforms/hosts/jump-host.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { SERVER_FAULTS, type ServerFault, withNode } from '../../support/sick/faults.js';
import { activeOf, codeOf, MOUNT, startWard, urlOf } from '../../support/sick/ward.js';
import { Writers } from '../../support/sick/writers.js';
import { oneEngine } from '../../support/soak.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const RELEASE = `${ENGINE.name}@${ENGINE.version}`;
const SOON = { timeout: 60_000, interval: 1_000 };
/** Longer than a leader takes to give way. */
const WATCHED_MS = 12_000;
const HISTORY = ['QRT-ELECTIONS', 'QRT-RESTARTS'];
const GAVE_WAY =
  "journalctl --quiet -o cat -u 'quorate-*-agent.service' | grep -c 'cannot serve, and is ended' || true";

describe.runIf(HAS_RIG)(`three servers with ${RELEASE}`, { timeout: 600_000 }, () => {
  let ward: Awaited<ReturnType<typeof startWard>>;

  beforeAll(async () => {
    ward = await startWard(RELEASE);
  }, 900_000);
  afterAll(() => ward?.rented.stop());

  const activeAmong = (servers: readonly Server[]) => activeOf(servers, ward.target.ca);
  const readyCodeOf = ({ address }: Server) => codeOf(`https://${address}:8202/ready`, ward.target.ca);

  /** How often the agents have ended their engines. */
  async function timesGivenWay(): Promise<number> {
    const counts = await Promise.all(ward.servers.map(({ name }) => ward.rented.rig.run(name, GAVE_WAY)));
    return counts.reduce((sum, count) => sum + Number(count), 0);
  }

  /** The elections and restarts of earlier faults are reported for some minutes more. */
  async function expectWhole(): Promise<void> {
    const state = async () => {
      const { problems, voters, failure_tolerance } = await ward.rented.lab.status();
      return { voters, failure_tolerance, problems: problems.filter(({ code }) => !HISTORY.includes(code)) };
    };
    await expect.poll(state, { ...SOON, timeout: 120_000 }).toEqual({ voters: 3, failure_tolerance: 1, problems: [] });
  }

  async function roles() {
    await expectWhole();
    const leader = (await activeAmong(ward.servers)) as Server;
    return { leader, standbys: ward.servers.filter((server) => server !== leader) };
  }

  /** Waits until `status` lists the fault first. */
  async function reportOf({ codes }: ServerFault): Promise<Status> {
    let report!: Status;
    const causes = async () => {
      const { lab } = ward.rented;
      report = JSON.parse((await lab.quorate(['status', lab.environment, '--json'])).stdout);
      return report.problems.map(({ code, message }) => `${code} ${message}`).join('\n');
    };
    await expect.poll(causes, SOON).toMatch(new RegExp(`^(${codes.join('|')}) `));
    return report;
  }

  /** Expects that the cluster is whole after the fault, and that no acknowledged write is lost. */
  async function during(
    fault: ServerFault,
    sick: readonly Server[],
    watch: (writers: Writers, began: number) => Promise<void>,
  ) {
    const writers = new Writers(ward.target, MOUNT);
    try {
      await writers.awaitWrites();
      const began = performance.now();
      const undos = await Promise.all(sick.map(({ name }) => fault.cause(withNode(ward.rented.rig, name))));
      try {
        await watch(writers, began);
      } finally {
        for (const undo of undos) await undo();
      }
      await writers.awaitWrites();
      expect(await writers.verify()).toMatchObject({ lost: [] });
      await expectWhole();
    } finally {
      await writers.stop();
    }
  }

  async function expectCountedOut(fault: ServerFault, server: Server): Promise<void> {
    const report = await reportOf(fault);
    const ids = expect.arrayContaining([expect.toBeOneOf([server.address, nodeOn(report, server).id])]);
    expect(report.problems[0]).toMatchObject({ subject: { ids } });
    // A node that only runs short of something still serves, and one that was killed may be back.
    if (fault.leader === 'stays' || fault.leader === 'elected') return;
    await expect.poll(() => readyCodeOf(server), SOON).not.toBe(200);
    expect(await ward.rented.lab.status()).toMatchObject({ failure_tolerance: 0 });
  }

  describe.for(SERVER_FAULTS)('$name', (fault) => {
    const { possible = true } = fault;

    test.runIf(possible)("on the leader's server", async () => {
      const { leader, standbys } = await roles();
      await during(fault, [leader], async (writers, began) => {
        if (fault.leader !== 'stays')
          await expect.poll(() => activeAmong(standbys), { ...SOON, interval: 200 }).toBeDefined();
        const replacedMs = performance.now() - began;
        await writers.awaitWrites(standbys.map(urlOf));
        const outageMs = writers.outage(standbys.map(urlOf), began);
        process.stdout.write(
          `${fault.name}: ${Math.round(replacedMs)} ms to a new leader, outage ${Math.round(outageMs)} ms\n`,
        );
        if (fault.leader !== 'cured') await expectCountedOut(fault, leader);
        expect((await activeAmong(ward.servers)) === leader).toBe(fault.leader === 'stays');
      });
    });

    // The agents' part does not depend on the engine.
    if (!oneEngine('openbao').includes(ENGINE.name)) return;

    test.runIf(possible)("on a standby's server", async () => {
      const { leader, standbys } = await roles();
      const [sick, healthy] = standbys as [Server, Server];
      const before = await timesGivenWay();
      await during(fault, [sick], async (writers) => {
        await expectCountedOut(fault, sick);
        await writers.awaitWrites([leader, healthy].map(urlOf));
        expect(await activeAmong(ward.servers)).toBe(leader);
        expect(await timesGivenWay()).toBe(before);
      });
    });

    test.runIf(possible)('on all three servers', async () => {
      await roles();
      const before = await timesGivenWay();
      await during(fault, ward.servers, async () => {
        await Promise.all([reportOf(fault), delay(WATCHED_MS)]);
        // Afterwards the servers recover one by one, and a leader that is the last rightly gives way.
        expect(await timesGivenWay()).toBe(before);
      });
    });
  });

  test('no agent causes an election under heavy load', async () => {
    await roles();
    const before = await timesGivenWay();
    expect(before, 'the earlier hand-overs are counted').toBeGreaterThan(0);
    const load = `for worker in 1 2 3; do
  timeout 40 sh -c 'while :; do :; done' &
  timeout 40 sh -c "while :; do dd if=/dev/zero of=/var/lib/quorate-services/.load$worker bs=1M count=50 conv=fsync status=none; done" &
done; wait; rm /var/lib/quorate-services/.load*`;
    const writers = Array.from({ length: 8 }, () => new Writers(ward.target, MOUNT));
    await Promise.all(ward.servers.map(({ name }) => ward.rented.rig.run(name, load))).finally(() =>
      Promise.all(writers.map((one) => one.stop())),
    );
    expect(await timesGivenWay()).toBe(before);
  });

  test('a deploy that needs a full disk is refused before it begins', async () => {
    const { standbys } = await roles();
    const [full] = SERVER_FAULTS as [ServerFault];
    const undo = await full.cause(withNode(ward.rented.rig, standbys[0]?.name ?? ''));
    const clients = [`${ward.rented.rig.operator}/32`, '192.0.2.0/24'];
    ward.rented.declare(ward.servers, RELEASE, {
      performanceMultiplier: 1,
      peers: {},
      networks: { clients, operators: clients },
    });
    const { exitCode, text } = await ward.rented.quorate('deploy', '--auto-approve').finally(undo);
    expect(text).toMatch(/QRT-HOST-UNFIT.*has 0 MiB free/s);
    expect(exitCode).toBe(1);
    for (const { name } of ward.servers)
      expect(await ward.rented.rig.run(name, 'ls -d /var/lib/quorate-services/*-* | wc -l')).toBe('1');
  });
});
