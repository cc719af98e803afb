import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ENGINE } from '../support/labs/engine.js';
import type { Lab } from '../support/labs/lab.js';
import { MOUNT } from '../support/labs/lab-access.js';
import { SERVERS } from '../support/labs/platform.js';
import { nodeOn, quorateIn, RentedServers, TEAM_DIRECTORY } from '../support/platforms/hosts/rented.js';
import { footprintOf, type Server } from '../support/platforms/hosts/servers.js';
import { HAS_QEMU } from '../support/qemu/virtual-machine.js';
import { equip, expectBackUnattended } from '../support/stock/hardware.js';
import { HAS_RIG } from '../support/stock/rig.js';

const [OLD, NEW] = [`${ENGINE.name}@${ENGINE.older}`, `${ENGINE.name}@${ENGINE.version}`];
const timeout = SERVERS === 'qemu' ? 3_600_000 : 1_200_000;
const isPossible = HAS_RIG && (SERVERS !== 'qemu' || HAS_QEMU);

/** Shell text that prints whether a connection to this port is accepted. */
const connects = (host: string, port: number) =>
  `timeout 3 bash -c 'exec 3<> /dev/tcp/${host}/${port}' 2>/dev/null && echo open || echo closed`;

describe.runIf(isPossible)('three servers with one address each, behind a jump host', { timeout }, () => {
  let rented: RentedServers;
  let one: Server;
  let two: Server;
  let three: Server;
  let spare: Server;
  let colleague: Lab;
  const journal = async (lab: Lab): Promise<{ kind: string; who: string; result: string }[]> =>
    JSON.parse((await lab.quorate(['store', 'log', lab.environment, '--json'])).stdout).operations;
  const run = (server: Server, script: string) => rented.rig.run(server.name, script);

  beforeAll(async () => {
    const started = await RentedServers.start(SERVERS, ['one', 'two', 'three']);
    rented = started.rented;
    [one, two, three] = started.servers as [Server, Server, Server];
    if (SERVERS === 'qemu') return;
    await Promise.all(started.servers.map(({ name }) => equip(rented.rig, name, 'tpm')));
    for (const server of started.servers) await rented.noteFootprint(server);
  }, timeout);
  afterAll(() => rented?.stop());

  test('the doctor finds a port that is in use, and changes no server', async () => {
    rented.declare([one, two, three], OLD);
    await run(two, 'systemd-run --quiet --collect --unit=other systemd-socket-activate --listen=8200 true');
    const taken = await rented.quorate('doctor');
    await run(two, 'systemctl stop other');
    expect(taken.exitCode).toBe(1);
    expect(taken.text).toMatch(new RegExp(`^fail +host ${two.address} +another program listens on port 8200`, 'm'));
    expect(taken.text.match(/^ok +firewall .* the other servers can connect/gm)).toHaveLength(2);
    for (const [server, footprint] of rented.footprints) expect(await footprintOf(rented.rig, server)).toBe(footprint);
  });

  test('a deploy needs only SSH, and the next one has nothing to do, even without the image', async () => {
    expect(await rented.deploy([one, two, three], OLD)).toMatch(/only on this computer.*\n.*quorate store move/);
    const images = join(rented.lab.folder, '.quorate', 'images');
    rmSync(images, { recursive: true });
    expect(JSON.parse((await rented.quorate('deploy', '--auto-approve', '--json')).stdout).result).toBe('nothing');
    expect(existsSync(images)).toBe(false);
    expect((await rented.quorate('login')).stdout).toMatch(/^(hv)?s\.\S+$/);
    expect((await rented.quorate('env')).stdout).toContain(`VAULT_ADDR='https://${one.address}:8200'`);
  });

  test('agent and engine are two users without privileges, who cannot change the image or read each other', async () => {
    const user = (unit: string) =>
      `grep -E '^(Uid|CapEff)' /proc/$(systemctl show -P MainPID 'quorate-*-${unit}.service')/status`;
    const [agent, engine] = [await run(one, user('agent')), await run(one, user('engine'))];
    expect(agent).toMatch(/^Uid:\t60800\t.*\nCapEff:\t0+$/);
    expect(engine).toMatch(/^Uid:\t60801\t.*\nCapEff:\t0+$/);
    const reach = (id: number, test: string) =>
      run(
        one,
        `cd /var/lib/quorate-services/*; setpriv --reuid ${id} --regid ${id} --clear-groups find . /run/quorate-*/ -type f ${test} 2>/dev/null; true`,
      );
    expect(await reach(60801, "-readable -path '*/config/*'")).toBe('');
    expect(await reach(60800, "-readable -name '*.db'")).toBe('');
    expect(await reach(60800, "-writable -not -path './home/*' -not -path '*/keys/*' -not -name aside")).toBe('');
    expect(await reach(65534, "-readable ( -path './home/*' -o -path '*/keys/*' )".replace(/[()]/g, '\\$&'))).toBe('');
    expect(await run(one, 'stat -f -c %T /run/quorate-*/keys; ls /run/quorate-*/keys | grep -c keys.json')).toBe(
      'ramfs\n1',
    );
  });

  test('each port admits only those who need it, also after the server has flushed its packet filter', async () => {
    await run(one, '/var/lib/quorate-services/*/nft/nft flush ruleset');
    const from = async (server: Server) =>
      (await run(server, [8200, 8202, 8211, 8215, 8216].map((port) => connects(one.address, port)).join('\n'))).split(
        '\n',
      );
    expect(await from(two)).toEqual(['open', 'open', 'open', 'open', 'open']);
    expect(await from(rented.jump)).toEqual(['closed', 'closed', 'closed', 'closed', 'closed']);
    const { rig } = rented;
    const client = async (port: number) => (await execa('bash', ['-c', connects(one.address, port)])).stdout;
    expect(await Promise.all([8200, 8202, 8211, 8215, 8216].map(client))).toEqual([
      'open',
      'open',
      'closed',
      'open',
      'closed',
    ]);

    await rented.access.prepareMount(one.address);
    const audited = await Promise.all(
      [one, two, three].map((server) => run(server, 'cat /var/lib/quorate-services/*/home/logs/audit.log; true')),
    );
    expect(audited.join()).toContain(`"remote_address":"${rig.operator}"`);
  });

  test("a user of the server cannot forge a client's address", async () => {
    const ask = (options: string) =>
      `curl --silent --insecure ${options} -o /dev/null -w '%{http_code} ' https://${one.address}:$port/v1/sys/seal-status`;
    const as = (script: string) => run(one, `for port in 8200 8210; do setpriv --reuid 65534 ${script}; done; true`);
    expect(await as(ask(''))).toBe('200 200');
    expect(await as(ask('--interface 127.0.0.2 --haproxy-protocol'))).toBe('000 000');
    // The agent does the same for a redirected client.
    expect(await run(one, `port=8215; ${ask('')}`)).toBe('200');
  });

  test('one command shares store and state on a server outside the cluster; a clone and a login are all that a colleague needs', async () => {
    await rented.detachClient();
    const onMember = await rented.quorate('store move', '--ssh', `${two.address}:/home/admin`);
    expect(onMember.text).toMatch(/QRT-STORE-EXPOSED: .* runs its node/);
    expect(await run(two, 'ls /home/admin')).toBe('');
    expect((await rented.quorate('store move', '--ssh', `jump:${TEAM_DIRECTORY}`)).exitCode).toBe(0);
    rmSync(rented.lab.store, { recursive: true });
    const keys = `grep -rl 'PRIVATE KEY' ${TEAM_DIRECTORY} | cut -d/ -f4 | sort -u; find ${TEAM_DIRECTORY} -perm /o=rwx`;
    expect(await run(rented.jump, keys)).toBe('store');

    colleague = await rented.hire([one, two, three]);
    const { stdout } = await quorateIn(colleague, 'deploy', '--auto-approve', '--json');
    expect(JSON.parse(stdout).result).toBe('nothing');
    const terraform = ['terraform', `-chdir=cdktf.out/stacks/${colleague.environment}`, 'state', 'list'];
    expect((await quorateIn(colleague, 'store exec', '--', ...terraform)).stdout).toContain('quorate_cluster.cluster');
  });

  test("the colleague's upgrade on the same servers locks the first operator out, and loses no write of a client that keeps its port", async () => {
    const collide = async () => {
      const polling = { timeout: timeout / 2, interval: 3_000 };
      await expect
        .poll(async () => (await journal(rented.lab)).at(-1), polling)
        .toMatchObject({ kind: 'deploy', result: 'running' });
      const refused = [await rented.quorate('step-down'), await rented.quorate('deploy', '--auto-approve')];
      for (const { exitCode, text } of refused) {
        expect(text).toMatch(/QRT-LOCKED: ssh:\/\/jump\S+ is locked by operator@/);
        expect(exitCode).toBe(1);
      }
    };
    const text = await rented.counting(one, async () => {
      const upgrade = rented.deploy([one, two, three], NEW, colleague);
      await Promise.all([upgrade, collide()]).finally(() => upgrade);
      return await upgrade;
    });
    expect(text).toContain('for a moment no host may fail');
    expect(text).not.toContain('bin/node');
    expect(nodeOn(await rented.lab.status(), one).address).toBe(`${one.address}:8220`);
  });

  test('the colleague restores a snapshot, and the journal says who did what', async () => {
    const secrets = async () => (await rented.access.admin(one.address)).kv2(MOUNT);
    await (await secrets()).put('team', { value: 'kept' });
    expect((await quorateIn(colleague, 'snapshot take')).exitCode).toBe(0);
    await (await secrets()).put('team', { value: 'a mistake' });
    expect((await quorateIn(colleague, 'restore', '--snapshot', 'latest')).exitCode).toBe(0);
    await rented.healthy([one, two, three], NEW);
    await expect
      .poll(async () => JSON.stringify(await (await secrets()).get('team')), { timeout: 30_000 })
      .toContain('kept');

    const done = (await journal(rented.lab)).filter(({ result }) => result === 'done');
    const told = [...new Set(done.map(({ who, kind }) => `${who.split('@')[0]} ${kind}`))];
    const expected = ['nobody deploy', 'nobody store-move', 'operator deploy', 'operator restore'];
    expect(told.filter((one) => / (deploy|store-move|restore)$/.test(one))).toEqual(expected);
  });

  test.runIf(SERVERS !== 'qemu')('with their TPMs, the servers come back from a power cut by themselves', async () => {
    await rented.deploy([one, two, three], NEW, rented.lab, { peers: { tpm: true } });
    await expectBackUnattended(rented.rig, [one.name, two.name, three.name], rented.access, one.address);
    await rented.healthy([one, two, three], NEW);
  });

  test('a server that is off is one problem, and another server takes its place', async () => {
    const before = await rented.lab.status();
    const lost = nodeOn(before, two).id;
    await rented.counting(one, async () => {
      await rented.rig.cutPower(two.name);
      spare = await rented.rent('spare');
      const codes = async () => (await rented.lab.status()).problems.map(({ code, fix }) => `${code} ${fix}`);
      await expect
        .poll(codes, { timeout: timeout / 10 })
        .toEqual([expect.stringMatching(`^QRT-HOST-UNREACHABLE .*${lost} --lost`)]);
      expect((await rented.quorate('remove', lost, '--lost')).exitCode).toBe(0);
      rmSync(join(rented.lab.folder, '.quorate', 'images'), { recursive: true, force: true });
      expect(await rented.deploy([one, spare, three], NEW)).toContain(`its data is still on ${two.address}`);
    });
    const after = await rented.lab.status();
    expect([one, three].map((server) => nodeOn(after, server).id)).toEqual(
      [one, three].map((server) => nodeOn(before, server).id),
    );
    expect(await run(one, 'cat /var/lib/quorate-services/*/members')).toBe(
      [one, three, spare]
        .map(({ address }) => address)
        .sort()
        .join(', '),
    );
  });

  test('destroy leaves every server as it was', async () => {
    expect((await rented.quorate('destroy', '--auto-approve')).exitCode).toBe(0);
    for (const server of [one, three, spare]) {
      expect(await footprintOf(rented.rig, server)).toBe(rented.footprints.get(server));
      expect(await run(server, 'ls -d /run/quorate* 2>/dev/null; pgrep -a nft; true')).toBe('');
    }
  });
});
