import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { StatusReport } from '../../../src/schema/index.js';
import { CountingClient, whileCounting } from '../../support/labs/counting-client.js';
import { ENGINE } from '../../support/labs/engine.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { PAUSE_MS } from '../../support/labs/own-machines.js';
import { SERVERS } from '../../support/labs/platform.js';
import { startTheirBalancer } from '../../support/labs/their-balancer.js';
import { footprintOf, makeServers, type Server } from '../../support/platforms/hosts/servers.js';
import { HAS_QEMU } from '../../support/qemu/virtual-machine.js';
import { SOAK } from '../../support/soak.js';
import { HAS_RIG, kindOfServer, type Rig, startRig } from '../../support/stock/rig.js';

const STACK = (environment: string) => `import { readFileSync } from 'node:fs';
import { App, LocalBackend, TerraformStack } from 'cdktf';
import { Custody, Engine, Entry, HaCluster, Platform } from 'quorate';
const { hosts, entry, networks, engine, speed } = JSON.parse(readFileSync('hosts.json', 'utf8'));
const app = new App();
const stack = new TerraformStack(app, '${environment}');
new LocalBackend(stack, { path: '../../../.quorate/${environment}/terraform.tfstate' });
new HaCluster(stack, 'vault', {
  engine: Engine.parse(engine),
  platform: Platform.hosts(hosts, { entry: Entry[entry.kind](entry.address), ...networks }),
  custody: Custody.lab(),
  ...speed,
  deletionProtection: false,
});
app.synth();
`;

const KINDS = [
  { kind: 'nspawn', possible: HAS_RIG, timeout: 1_200_000, speed: { performanceMultiplier: 5 } },
  // An emulated processor misses heartbeats, and bears no five logins a second.
  {
    kind: 'qemu',
    possible: HAS_RIG && HAS_QEMU,
    timeout: 3_600_000,
    speed: { performanceMultiplier: 10, measure: false },
  },
] as const;

for (const { kind, possible, timeout, speed } of KINDS.filter((one) => one.kind === SERVERS)) {
  describe.runIf(possible)(`a cluster on stock servers of the kind ${kind}`, { timeout }, () => {
    let rig: Rig;
    let lab: Lab;
    let access: LabAccess;
    let entry: string;
    let balancer: Awaited<ReturnType<typeof startTheirBalancer>> | undefined;
    let one: Server;
    let two: Server;
    let three: Server;
    let spare: Server;
    /** Those of the last deploy. */
    let present: { readonly servers: readonly Server[]; readonly version: string };
    const footprints = new Map<Server, string>();
    /** These faults strike the second and third server, which on two cores are containers in either case. */
    const hasHostFaults = kind === 'nspawn' || SOAK;

    const quorate = (command: string, ...more: string[]) =>
      lab.quorate([...command.split(' '), lab.environment, ...more], {
        onLine: (line) => process.stdout.write(`${line}\n`),
      });

    function declare(servers: readonly Server[], version: string): void {
      const hosts = servers.map(({ name: _, ...host }) => host);
      const operators = [`${rig.operator}/32`];
      const networks = { operators, clients: operators, members: [rig.network] };
      const engine = `${ENGINE.name}@${version}`;
      const settings = {
        hosts,
        entry: { kind: balancer ? 'at' : 'virtualIp', address: entry },
        networks,
        engine,
        speed,
      };
      writeFileSync(join(lab.dir, 'hosts.json'), JSON.stringify(settings));
    }

    /** Deploys, and expects a healthy cluster with one voter of this version on each server, and no other machine. */
    async function deploy(servers: readonly Server[], version: string): Promise<string> {
      declare(servers, version);
      present = { servers, version };
      const { exitCode, text } = await quorate('deploy', '--auto-approve');
      expect(exitCode, text).toBe(0);
      await whole(servers, version);
      for (const { name } of servers) expect(await rig.run(name, 'ls /var/lib/quorate-nodes | wc -l')).toBe('1');
      return text;
    }

    async function whole(servers: readonly Server[], version: string): Promise<void> {
      const nodes = servers.map(({ address }) => ({ host: address, version, voter: true }));
      const expected = { problems: [], healthy: true, voters: 3, failure_tolerance: 1, nodes };
      await expect.poll(() => lab.status(), { timeout: timeout / 10, interval: 1_000 }).toMatchObject(expected);
    }

    async function counting<T>(work: () => Promise<T>): Promise<T> {
      await access.prepareMount(entry);
      return await whileCounting(await CountingClient.start(access, entry, PAUSE_MS[kind]), work);
    }

    async function makeServer(...names: string[]): Promise<Server[]> {
      const kinds = names.map((_, index) => kindOfServer(kind, footprints.size + index));
      const servers = await makeServers(rig, names, [], kinds);
      for (const server of servers) footprints.set(server, await footprintOf(rig, server));
      return servers;
    }

    const nodeOn = ({ nodes }: StatusReport, { address }: Server) => nodes.find(({ host }) => host === address);

    beforeAll(async () => {
      rig = await startRig({ kind });
      const locations = async () => [...footprints.keys()].flatMap(({ nodeAddresses }) => nodeAddresses);
      balancer = kind === 'qemu' ? await startTheirBalancer(locations) : undefined;
      entry = balancer?.address ?? rig.freeAddress();
      [one, two, three] = (await makeServer('one', 'two', 'three')) as [Server, Server, Server];
      // This computer keeps the store, as that of an operator does.
      lab = Lab.create({ label: 'hosts', main: STACK, variables: { CI: '' } });
      access = new LabAccess(lab);
    }, timeout);

    afterAll(async () => {
      await access?.close();
      await balancer?.stop();
      await rig?.stop();
      await lab?.remove();
    });

    test('the doctor says what is wrong with each host, and changes none', async () => {
      const { hostKey: _, ...unknown } = two;
      const wrong = [{ ...one, hostKey: two.hostKey }, unknown as Server, { ...three, user: 'nobody' }];
      declare(wrong, ENGINE.older);
      const { exitCode, text } = await quorate('doctor', '--quiet');
      expect(exitCode).toBe(1);
      expect(text).toMatch(new RegExp(`host ${one.address} .* failed host key verification`));
      expect(text).toMatch(new RegExp(`host ${two.address} .* has no hostKey in the stack`));
      expect(text).toMatch(new RegExp(`host ${three.address} .* accepts no key of`));

      const known = 'mkdir -p ~/.ssh && cat > ~/.ssh/known_hosts && ssh-keygen -q -H -f ~/.ssh/known_hosts';
      await lab.run('sh', ['-c', known], { input: `${two.address} ${two.hostKey}\n` });
      declare([one, unknown as Server, three], ENGINE.older);
      expect((await quorate('doctor')).text.match(/^ok +host .* can run a node/gm)).toHaveLength(3);
      for (const server of [one, two, three]) expect(await footprintOf(rig, server)).toBe(footprints.get(server));
    });

    test('three nodes are bootstrapped, and a second deploy has nothing to do, in whatever order the hosts are', async () => {
      await deploy([one, two, three], ENGINE.older);
      declare([three, one, two], ENGINE.older);
      expect(JSON.parse((await quorate('deploy', '--auto-approve', '--json')).stdout).result).toBe('nothing');
    });

    if (hasHostFaults)
      test('heal starts a node that was stopped on its host', async () => {
        await rig.run(three.name, "systemctl stop 'quorate-*.service'");
        expect(nodeOn(await lab.status(), three)?.state).toBe('down');
        expect((await quorate('heal', '--patience', '0')).exitCode).toBe(0);
        await whole([one, two, three], ENGINE.older);
      });

    if (hasHostFaults)
      test('a host that loses its power stays a member until the operator gives it up, and another takes its place', async () => {
        await counting(async () => {
          const lost = nodeOn(await lab.status(), two)?.id ?? '';
          await rig.cutPower(two.name);
          [spare] = (await makeServer('spare')) as [Server];
          const silent = await lab.status();
          expect(nodeOn(silent, two)).toMatchObject({ state: 'unknown', voter: true });
          expect(silent.problems.find(({ code }) => code === 'QRT-HOST-UNREACHABLE')?.fix).toContain(`${lost} --lost`);
          expect((await quorate('node remove', lost, '--lost')).exitCode).toBe(0);
          expect(await deploy([one, spare, three], ENGINE.older)).toContain(`its data is still on ${two.address}`);
        });
      });

    test('blue/green to another version on the same hosts loses no write, and its plan counts in hosts', async () => {
      const text = await counting(() => deploy(present.servers, ENGINE.version));
      expect(text).toContain('for some seconds, no server may fail');
      expect(text).toContain('QRV-QUORUM-BRIEF');
    });

    test('after a power cut of all hosts the nodes start by themselves, and one command makes the cluster whole', async () => {
      const { servers, version } = present;
      await counting(async () => {
        await Promise.all(servers.map(({ name }) => rig.cutPower(name)));
        await Promise.all(servers.map(({ name }) => rig.powerOn(name)));
        // Each agent has to answer for its node to be named.
        const named = async () => {
          const { nodes, problems } = await lab.status();
          const message = problems.find(({ code }) => code === 'QRT-SEAL-KEY-NEEDED')?.message ?? '';
          return nodes.filter(({ id }) => message.includes(id)).length;
        };
        await expect.poll(named, { timeout: timeout / 3, interval: 1_000 }).toBe(3);
        expect((await quorate('unseal')).exitCode).toBe(0);
        await whole(servers, version);
      });
    });

    if (hasHostFaults)
      test('a host that comes back with old data is wiped and joined', async () => {
        await rig.powerOn(two.name);
        await rig.booted(two.name);
        const text = await counting(() => deploy([one, two, three], ENGINE.version));
        expect(text).toContain(`was left on ${two.address} with old data, and is wiped`);
        expect(await footprintOf(rig, spare)).toBe(footprints.get(spare));
      });

    if (kind === 'nspawn' && ENGINE.name === 'vault')
      test('with one address a host, an upgrade replaces one node after the other and loses no write', async () => {
        const before = await lab.status();
        const narrow = [one, two, three].map((server) => ({
          ...server,
          nodeAddresses: [nodeOn(before, server)?.address ?? ''],
        }));
        const text = await counting(() => deploy(narrow, '2.0.1'));
        expect(text).toContain('the cluster cannot survive another failure meanwhile');
        expect(text).toContain('QRV-QUORUM-TOLERANCE');
        const { nodes } = await lab.status();
        expect(nodes.map(({ address }) => address)).toEqual(before.nodes.map(({ address }) => address));
      });

    test('destroy leaves every host as it was', async () => {
      expect((await quorate('destroy', '--auto-approve')).exitCode).toBe(0);
      for (const [server, footprint] of footprints) expect(await footprintOf(rig, server)).toBe(footprint);
    });
  });
}
