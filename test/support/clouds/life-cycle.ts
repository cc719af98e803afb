import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { StatusReport } from '../../../src/schema/index.js';
import { CountingClient, whileCounting } from '../labs/counting-client.js';
import type { Lab } from '../labs/lab.js';
import { LabAccess } from '../labs/lab-access.js';
import { HAS_RIG, type Rig } from '../stock/rig.js';
import { until } from '../until.js';
import type { Json } from './front.js';
import { TYPED } from './guide.js';
import { HAS_CLOUD_PROVIDERS } from './providers.js';
import type { CLOUDS } from './stacks.js';
import { type StartedCloud, startCloud } from './start.js';

const NEWER = { ENGINE: 'vault@2.0.1', PROTECTED: 'no' };
const timeout = 1_200_000;

/** The tests of a cluster in this cloud, from the first deploy to its destruction. */
export function lifeCycleOn(definition: (typeof CLOUDS)[number]): void {
  const { name, zones, seal, left } = definition;
  describe.runIf(HAS_RIG && HAS_CLOUD_PROVIDERS)(`a cluster on ${name}, made by its real provider`, { timeout }, () => {
    let started: StartedCloud | undefined;
    let rig: Rig;
    let cloud: StartedCloud['cloud'];
    let ground: StartedCloud['ground'];
    let lab: Lab;
    let access: LabAccess;
    let status: StatusReport;

    async function quorate([command = '', ...rest]: readonly string[], variables = {}, exitCode = 0) {
      const onLine = (line: string) =>
        /^[^ ]* ?(create|destroy|update|Error|Warning)/.test(line) && process.stdout.write(`${name}: ${line}\n`);
      const words = [...command.split(' '), lab.environment, ...rest];
      const ended = await lab.quorate(words, { variables, onLine });
      expect(cloud.complaints, ended.text).toEqual([]);
      expect(ended.exitCode, ended.text).toBe(exitCode);
      return ended;
    }

    /** Expects five healthy voters in three zones, all behind the balancer, and no other machine. */
    async function whole(version: string): Promise<StatusReport> {
      const poll = async () => {
        const now = await lab.status();
        return now.healthy ? now : { not: now.problems };
      };
      const now = await until('the cluster is healthy', poll, 120_000);
      expect(now).toMatchObject({
        voters: 5,
        failure_tolerance: 2,
        seal: { type: seal },
        nodes: Array(5).fill({ version }),
      });
      expect(zones.map((zone) => cloud.machinesIn(zone).length)).toEqual([2, 2, 1]);
      expect(ground.healthy().sort()).toEqual(now.nodes.map(({ address }) => address).sort());
      return now;
    }

    async function counting<T>(work: (client: CountingClient) => Promise<T>): Promise<T> {
      const entry = status.load_balancer?.address ?? '';
      access.cluster.logins.forget();
      await access.prepareMount(entry);
      return await whileCounting(await CountingClient.start(access, entry, 200), work);
    }

    beforeAll(async () => {
      started = await startCloud(definition);
      ({ rig, cloud, ground, lab } = started);
      // Longer than an engine gets for its start: 30 s times the performance multiplier.
      cloud.world.roles.delayMs = 180_000;
      access = new LabAccess(lab);
    }, timeout);

    afterAll(async () => {
      await access?.close();
      await started?.stop();
    }, timeout);

    test('has five voters after a deploy with the role that quorate permissions prints, and a second plan is empty', async () => {
      const [permissions = '', doctor = '', deploy = ''] = TYPED.map(([command]) => command);
      const roles = JSON.parse((await quorate([permissions])).stdout);
      [cloud.world.role] = roles.deployer;
      await quorate([doctor]);
      await quorate([deploy, '--auto-approve']);
      status = await whole('1.21.4');
      [cloud.world.role] = roles.reviewer;
      expect(JSON.parse((await quorate(['deploy', '--auto-approve', '--json'])).stdout).result).toBe('nothing');
      [cloud.world.role] = roles.deployer;
    });

    test('keeps tokens out of the state, and the engine away from the metadata service and the agents of the cloud', async () => {
      const state = readFileSync(join(lab.store, 'terraform.tfstate'), 'utf8');
      expect([...cloud.world.tokens.keys(), btoa('an account key')].filter((secret) => state.includes(secret))).toEqual(
        [],
      );
      const ask = (user: string, location: string) =>
        `setpriv --reuid ${user} curl -s -m 5 -o /dev/null http://${location}/ && echo reached || echo refused`;
      const command = [
        ask('quorate-engine', '169.254.169.254'),
        ask('root', '169.254.169.254'),
        ask('root', '127.0.0.1:8203'),
        ask('quorate-engine', '127.0.0.1:8203'),
      ];
      const seen = await rig.run(
        `${lab.environment}-${status.leader}`,
        `${command.join('\n')}\nsystemctl list-units --plain --no-legend --state=running 'google-*'; getent passwd quorate-set-up || true`,
      );
      expect(seen.split('\n')).toEqual(['refused', 'reached', 'refused', 'reached']);
    });

    test('has a copy of a snapshot in its private storage, which an operator can fetch', async () => {
      const copies = async () => JSON.stringify(JSON.parse((await quorate(['snapshot copies', '--json'])).stdout));
      await expect.poll(copies, { timeout: 90_000, interval: 3_000 }).toMatch(/\d{8}T\d{6}Z/);
      await quorate(['snapshot fetch', 'latest']);
    });

    test('puts a snapshot in escrow, for which its leader decrypts the keys with its identity', async () => {
      const escrow = JSON.parse((await quorate(['snapshot escrow', '--json'])).stdout);
      expect(escrow).toMatchObject({ kind: 'escrow', seal: { type: 'shamir' }, cluster_id: status.cluster_id });
    });

    test('is drilled on a standby, or on the workstation of an operator who may use the key', async () => {
      expect((await quorate(['drill restore'])).text).toMatch(/the copy runs on .*your cloud login.*can be restored/s);
      const deployer: Json = cloud.world.role;
      const keys = ['read', 'wrap/action', 'unwrap/action'].map((action) => `Microsoft.KeyVault/vaults/keys/${action}`);
      const versions = ['useToEncrypt', 'useToDecrypt'].map((use) => `cloudkms.cryptoKeyVersions.${use}`);
      cloud.world.role =
        name === 'azure'
          ? { ...deployer, DataActions: [...deployer.DataActions, ...keys] }
          : { ...deployer, includedPermissions: [...deployer.includedPermissions, ...versions] };
      const { stdout, text } = await quorate(['drill restore', '--json']);
      expect(text).not.toContain('the copy runs on');
      expect(JSON.parse(stdout)).toMatchObject({
        cluster_id: status.cluster_id,
        fence: { interfaces: ['lo'], refused: 10 },
      });
      cloud.world.role = deployer;
    });

    test('is upgraded blue/green while a client writes through the balancer, and loses no write', async () => {
      await counting(() => quorate(['deploy', '--auto-approve'], NEWER));
      const before = status.nodes.map(({ id }) => id);
      status = await whole('2.0.1');
      expect(status.nodes.filter(({ id }) => before.includes(id))).toEqual([]);
    });

    test('serves on when the zone of its leader is lost, and heal replaces the machines that the cloud says are off', async () => {
      const zone = status.nodes.find(({ id }) => id === status.leader)?.zone ?? '';
      await counting(async (client) => {
        await Promise.all(cloud.machinesIn(zone).map((machine) => rig.cutPower(machine)));
        await client.countsOn();
        await quorate(['heal', '--patience', '0'], NEWER);
      });
      const before = status.nodes;
      status = await whole('2.0.1');
      const replaced = before.filter(({ id }) => !status.nodes.some((node) => node.id === id));
      expect(replaced).toEqual(before.filter((node) => node.zone === zone));
    });

    test('keeps its snapshots in a destroy, and once they are deleted leaves only its key, which the doctor knows', async () => {
      const objects: Map<string, unknown[]> = 'blobs' in cloud.world ? cloud.world.blobs : cloud.world.stored;
      const count = () => [...objects.values()].flat().length;
      const before = count();
      expect((await quorate(['destroy', '--auto-approve'], NEWER, 1)).text).toMatch(/ContainerProtected|force_destroy/);
      expect([before > 0, count() >= before, await rig.list()]).toEqual([true, true, []]);
      objects.clear();
      await quorate(['destroy', '--auto-approve'], NEWER);
      expect([cloud.left(), await rig.list()]).toEqual([left, []]);
      // With the printed role, the provider has polled the operations that Azure answered with 202.
      if ('polled' in cloud.world) expect(cloud.world.polled).toContain('Microsoft.Network/locations/operations');
      expect((await lab.quorate(['doctor', lab.environment])).text).toContain('QRT-NAME-TAKEN');
    });
  });
}
