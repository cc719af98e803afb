import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { HAS_GO } from '../../support/agent/go.js';
import { checkHistory, Recording } from '../../support/consistency/history.js';
import { entryOf } from '../../support/labs/counting-client.js';
import { ENGINE } from '../../support/labs/engine.js';
import { lastReport } from '../../support/labs/last-report.js';
import { expectNothingLost } from '../../support/labs/rollout.js';
import { startWriters } from '../../support/labs/writers.js';
import { nodeOn, RentedServers } from '../../support/platforms/hosts/rented.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const [OLD, NEW, NEWER] =
  ENGINE.name === 'vault'
    ? ['vault@1.21.3', 'vault@1.21.4', 'vault@2.0.1']
    : ['openbao@2.6.2', 'openbao@2.7.1', 'openbao@2.7.2'];

describe.runIf(HAS_GO && HAS_RIG)('an old leader that leaves its server at once', { timeout: 900_000 }, () => {
  let rented: RentedServers;
  let servers: readonly Server[];

  beforeAll(async () => {
    ({ rented, servers } = await RentedServers.start('nspawn', ['one', 'two', 'three']));
    rented.declare(servers, OLD);
    await rented.lab.deploy();
  }, 900_000);
  afterAll(() => rented?.stop());

  /** Deploys while clients write at the first server, and expects that their history is linearizable and complete. */
  async function deployUnderLoad<T>(atRemovalOfLeader: () => Promise<T>) {
    const { lab, access } = rented;
    const [{ address }] = servers as [Server];
    const before = await lab.status();
    await access.prepareMount(address);
    const endpoint = { ...(await entryOf(access, address)), token: (await access.admin(address)).tokenInUse ?? '' };
    const start = async () => ({
      stopWriters: await startWriters(access, address),
      recording: new Recording(endpoint),
    });
    let found: Promise<T> | undefined;
    let clients: ReturnType<typeof start> | undefined;
    const onLine = (line: string) => {
      if (/^ +admit [a-c]-/.test(line)) clients ??= start();
      if (line.includes(`remove ${before.leader}`)) found ??= atRemovalOfLeader();
    };

    const { exitCode, text } = await lab.tryDeploy({ onLine });
    if (clients === undefined) throw new Error(text);
    const { recording, stopWriters } = await clients;
    const [writes] = await Promise.all([stopWriters(), recording.stop()]);

    expect(exitCode, text).toBe(0);
    expectNothingLost({ writes, old: [] });
    expect(recording.writes).toBeGreaterThan(100);
    expect(await checkHistory(recording.history)).toEqual({ result: 'Ok' });
    return { before, after: await lab.status(), writes, found: await found };
  }

  test('keeps requests linearizable, fails no write, and leaves its port for redirects to the new node', async () => {
    // The server's side of a connection to the old node's redirect port.
    const portOn = ({ name, address: ip }: Server) =>
      rented.rig.run(
        name,
        `bash -c 'exec 3<> /dev/tcp/${ip}/8215; ss -Htn state established dst ${ip}' | awk '$3 ~ /:82[12]5$/ { print $3 }' | cut -d : -f 2`,
      );
    rented.declare(servers, NEW);

    const { before, after, writes, found } = await deployUnderLoad(() => Promise.all(servers.map(portOn)));

    expect(lastReport(rented.lab).report.leaders).toEqual([before.leader, after.leader]);
    expect(found, "only the old leader's port leads to the new node").toEqual(
      servers.map((server) => (nodeOn(before, server).id === before.leader ? '8225' : '8215')),
    );
    expect([...writes.go, ...writes.hvac].filter(({ ok }) => !ok)).toEqual([]);
  });

  test('loses nothing if both engines of that server are killed then', async () => {
    const status = await rented.lab.status();
    const { name } = servers.find((server) => nodeOn(status, server).id === status.leader) as Server;
    const engines = "'quorate-*-engine.service'";
    rented.declare(servers, NEWER);

    const { before, after, found } = await deployUnderLoad(() =>
      rented.rig.run(name, `systemctl is-active ${engines}; systemctl kill --signal KILL ${engines}`),
    );

    expect(found).toMatch(/^active$/m);
    expect(after.healthy).toBe(true);
    expect(after.nodes.map(({ id }) => id)).not.toContain(before.leader);
  });
});
