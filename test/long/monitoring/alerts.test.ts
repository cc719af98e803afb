import { mkdirSync, mkdtempSync, renameSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { EngineError } from '../../../src/engine/index.js';
import { freePort } from '../../support/aws/aws-server.js';
import { giveOldCertificate } from '../../support/aws/platform/neglect.js';
import { SLOW_DOWN, Trouble } from '../../support/aws/trouble.js';
import { agedCertificate } from '../../support/labs/aged-certificate.js';
import { CountingClient, whileCounting } from '../../support/labs/counting-client.js';
import { EmulatedAws } from '../../support/labs/emulated-aws.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, leaderAndFollower, MOUNT } from '../../support/labs/lab-access.js';
import { freezeEngine, killEngine } from '../../support/labs/machines.js';
import { mainOf } from '../../support/labs/main-of.js';
import { engineOf } from '../../support/labs/openbao.js';
import { Watched } from '../../support/labs/watched.js';
import { PROMETHEUS } from '../../support/monitoring/prometheus.js';
import { until } from '../../support/until.js';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const NAME = 'vault.example.com';
const WANTED = PROMETHEUS !== undefined;

describe.runIf(WANTED)('a Prometheus raises the alert', () => {
  let dir: string;
  let lab: Lab;
  let access: LabAccess;
  let watched: Watched;
  let aws: EmulatedAws;
  let storage: Trouble;

  const main = (bucket: string, audit: string) => (environment: string) =>
    mainOf([{ environment }], {
      engine: engineOf('openbao'),
      snapshots: `Snapshots.every('2s').keep({ hourly: 1 }).copyTo(${bucket})`,
      names: `['${NAME}']`,
      certificate: `Certificate.fromFiles('${dir}/leaf.pem', '${dir}/leaf.key', { roots: '${dir}/root.pem' })`,
      audit,
    }).replace('import { Custody', 'import { Audit, Certificate, Custody');
  /** Clients of the balancer are shown the other authority's certificate. */
  const leading = async () => {
    const { leader, nodes } = await lab.status();
    return nodes.find(({ id }) => id === leader)?.address ?? '';
  };
  const admin = async () => await access.admin(await leading());
  const createLeases = async () => {
    const engine = await admin();
    for (let number = 0; number < 300; number += 1) {
      await engine.write('auth/token/create', { policies: ['default'], ttl: '1h' });
    }
  };

  beforeAll(async () => {
    dir = mkdtempSync(path.join(tmpdir(), 'quorate-alerts-'));
    aws = await EmulatedAws.start();
    storage = new Trouble(aws.url);
    const bucket = JSON.stringify(await aws.backupBucket('snapshots', await storage.listen()));
    await agedCertificate(dir, NAME);
    const nobody = `Audit.toServer('tcp://127.0.0.1:${await freePort()}').whenFull('refuse')`;
    lab = Lab.create({ label: 'alerts', main: main(bucket, nobody) });
    access = new LabAccess(lab);
    await lab.deploy();
    await access.prepareMount(await leading());
    watched = await Watched.start(lab);
  });
  afterAll(async () => {
    await watched?.stop();
    await access.close();
    await lab.remove();
    await storage.close();
    await aws.stop();
    rmSync(dir, { recursive: true, force: true });
  });

  test('for a leader that changes again and again', async () => {
    await whileCounting(await CountingClient.start(access, await leading(), 200), async () => {
      await watched.seesLeader();
      for (let change = 0; change < 5; change += 1) {
        const former = await leading();
        await (await access.admin(former)).stepDown();
        await until('another node leads', async () => {
          const now = await leading();
          return (now !== '' && now !== former) || { not: now };
        });
        await watched.seesLeader();
      }
    });
    await watched.firing(['QuorateLeadershipUnstable']);
    // A head start for the test of leases, because the leader counts them only every five minutes.
    await createLeases();
  });

  test('for an audit log that nobody takes', async () => {
    await (await admin()).kv2(MOUNT).put('one', { value: 'audited' });
    await watched.firing(['QuorateAuditUnshipped']);
  });

  test('for a certificate of its own names that was not renewed', async () => {
    expect(await watched.firing(['QuorateNamesCertificateEnding'])).toContain('% of its lifetime left');
  });

  test('for snapshots that the object storage refuses', async () => {
    storage.mode = SLOW_DOWN;
    await watched.firing(['QuorateSnapshotUncopied']);
    storage.mode = 'well';
    await watched.silent('QuorateSnapshotUncopied');
  });

  test('for snapshots that cannot be kept, and once the newest one is old', async () => {
    const snapshots = path.join(lab.store, 'snapshots');
    renameSync(snapshots, `${snapshots}.away`);
    writeFileSync(snapshots, '');
    await watched.firing(['QuorateSnapshotFailed']);
    await watched.firing(['QuorateSnapshotLate'], 3 * MINUTE_MS);
    rmSync(snapshots);
    renameSync(`${snapshots}.away`, snapshots);
    await watched.silent('QuorateSnapshotFailed');
  });

  test('for an engine that hangs', async () => {
    const [, follower] = leaderAndFollower(await lab.status());
    await freezeEngine(access, follower, async () => {
      expect(await watched.firing(['QuorateEngineDown'])).toContain(`The engine of ${follower} does not answer`);
    });
    await watched.silent('QuorateEngineDown');
  });

  test('for a certificate of a node that ends, until the node has renewed it', async () => {
    const report = await lab.status();
    const [, follower] = leaderAndFollower(report);
    const address = report.nodes.find(({ id }) => id === follower)?.address ?? '';
    const identity = { machine_id: follower, address, balancer_address: await access.balancer(), names: [NAME] };
    const agent = await access.environment.agent(follower);
    const daysLeft = async () =>
      (Date.parse((await agent.status()).certificate?.not_after ?? '') - Date.now()) / DAY_MS;
    // The agent checks once a minute. Just after a renewal, the alert has time to fire before the next one.
    await giveOldCertificate(access.environment, agent, identity, 10);
    await expect.poll(daysLeft, { timeout: 2 * MINUTE_MS, interval: 500 }).toBeGreaterThan(14);
    await giveOldCertificate(access.environment, agent, identity, 10);
    expect(await watched.firing(['QuorateCertificateEnding'])).toContain(follower);
    await watched.silent('QuorateCertificateEnding');
  });

  test('for leases that grow', { timeout: 13 * MINUTE_MS }, async () => {
    // Growth needs an earlier count, and a busy leader may have failed to take one before the head start.
    const isCounted = async () => (await watched.prometheus.query('quorate_leases')).length > 0 || { not: 'no count' };
    await until('leases are counted', isCounted, 6 * MINUTE_MS);
    await createLeases();
    await watched.fired('QuorateLeasesGrowing', 6 * MINUTE_MS);
  });

  test('for an engine that has no room for its audit log', async () => {
    // Each string becomes 76 bytes of the log. The engine takes a thousand of them in a request.
    const words = Array.from({ length: 900 }, () => 'a');
    const engine = await admin();
    const ask = () =>
      engine
        .kv2(MOUNT)
        .put('words', { words }, { deadlineMs: MINUTE_MS })
        .catch((error: unknown) => error);
    await until(
      'the engine refuses requests',
      async () => {
        const answers = await Promise.all(Array.from({ length: 16 }, ask));
        const refused = answers.find((answer) => answer instanceof EngineError);
        if (refused?.status !== 500) return { not: refused };
        // An election gives that status too.
        const { problems } = await lab.status();
        return problems.some(({ code }) => code === 'QRT-AUDIT-FULL') || { not: { refused, problems } };
      },
      10 * MINUTE_MS,
    );
    await watched.firing(['QuorateAuditRefusing']);
  });

  test('for an environment of which it finds no machine', async () => {
    writeFileSync(path.join(watched.dir, 'targets.json'), '[]');
    await watched.firing(['QuorateNotWatched'], 6 * MINUTE_MS);
  });
});

describe.runIf(WANTED && process.getuid?.() === 0)(
  'on machines with little room, a Prometheus raises the alert',
  () => {
    let lab: Lab;
    let access: LabAccess;
    let watched: Watched;
    let machines: string;

    beforeAll(async () => {
      lab = Lab.create({
        label: 'room',
        variables: { QUORATE_LAB_ENGINE: 'vault@1.21.4', QUORATE_LAB_SEAL: 'shamir' },
      });
      access = new LabAccess(lab);
      machines = path.join(lab.store, 'machines');
      mkdirSync(machines, { recursive: true });
      await execa('mount', ['-t', 'tmpfs', '-o', 'size=1g', 'quorate-test', machines]);
      await lab.deploy();
      watched = await Watched.start(lab);
    });
    afterAll(async () => {
      await watched?.stop();
      await access.close();
      await lab.quorate(['down', lab.environment, '--force']);
      await execa('umount', ['--lazy', machines]);
      await lab.remove();
    });

    test('for requests that fail again and again', async () => {
      const { leader, nodes } = await lab.status();
      const engine = await access.admin(nodes.find(({ id }) => id === leader)?.address ?? '');
      await engine.mounts.enable('database', { type: 'database' });
      await engine.write('database/roles/app', { db_name: 'away', creation_statements: 'none' });
      await until('failures are counted', async () => {
        const counted = await watched.prometheus.query('quorate_requests_failed');
        return counted.length > 0 || { not: counted };
      });
      for (let request = 0; request < 20; request += 1) {
        await expect(engine.read('database/creds/app')).rejects.toMatchObject({ status: 500 });
      }
      await watched.fired('QuorateRequestsFailing', 6 * MINUTE_MS);
    });

    test('for a release of the engine that has public faults', async () => {
      expect(await watched.firing(['QuorateEngineUnsupported'])).toContain('vault 1.21.4');
    });

    test('for a node that started again and is sealed', async () => {
      const [, follower] = leaderAndFollower(await lab.status());
      await killEngine(access, follower);
      expect(await watched.firing(['QuorateNodeSealed'])).toContain(`${follower} is sealed`);
    });

    test('for a disk that fills, and one that is full', async () => {
      const { bavail, bsize } = statfsSync(machines);
      const most = Math.floor(bavail * bsize * 0.97);
      await execa('fallocate', ['--length', String(most), path.join(machines, 'filled')]);
      await watched.firing(['QuorateDiskFilling', 'QuorateDiskFull']);
    });
  },
);
