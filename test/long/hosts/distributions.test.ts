import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { nodeOn, RentedServers } from '../../support/platforms/hosts/rented.js';
import { footprintOf, type Server } from '../../support/platforms/hosts/servers.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 1_200_000;
const [OLD, NEW] = ['vault@1.19.0', 'vault@1.21.4'];
const INSTALL = 'apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq -y install --no-install-recommends';

describe.runIf(HAS_RIG)('Vault on Debian 12, Debian 13 with firewalld and Ubuntu 24.04 with ufw', { timeout }, () => {
  let rented: RentedServers;
  let servers: Server[];
  let plain: Server;
  let firewalld: Server;
  let ufw: Server;
  const run = (server: Server, script: string) => rented.rig.run(server.name, script);

  beforeAll(async () => {
    const images = ['debian-12', 'debian-13', 'ubuntu-24.04'] as const;
    ({ rented, servers } = await RentedServers.start('nspawn', ['plain', 'firewalld', 'ufw'], images));
    [plain, firewalld, ufw] = servers as [Server, Server, Server];
    await Promise.all([
      run(firewalld, `${INSTALL} firewalld && systemctl enable --now firewalld && firewall-cmd --state`),
      run(ufw, `${INSTALL} ufw && ufw allow ssh && ufw --force enable`),
    ]);
  }, timeout);
  afterAll(() => rented?.stop());

  test('the commands that the doctor prints open both firewalls', async () => {
    rented.declare(servers, OLD);
    const findings = async (): Promise<{ check: string; result: string; fix: string }[]> => {
      const { checks } = JSON.parse((await rented.quorate('doctor', '--json')).stdout);
      return servers.map(({ address }) =>
        checks.find(({ check }: { check: string }) => check === `firewall ${address}`),
      );
    };
    const before = await findings();
    expect(before.map(({ result }) => result)).toEqual(['ok', 'fail', 'fail']);
    for (const index of [1, 2])
      await run(servers[index] as Server, `set -e\n${before[index]?.fix.replace(/^.*\n/, '')}`);
    expect((await findings()).map(({ result }) => result)).toEqual(['ok', 'ok', 'ok']);
    for (const server of [firewalld, ufw]) await rented.noteFootprint(server);
  });

  test('a deploy stops at a closed firewall, and continues when it is open', async () => {
    const close =
      'firewall-cmd --list-rich-rules | while read -r rule; do firewall-cmd --remove-rich-rule="$rule"; done';
    await run(firewalld, close);
    const stopped = await rented.quorate('deploy', '--auto-approve');
    expect(stopped.exitCode).toBe(1);
    expect(stopped.text).toContain('QRT-HOST-FIREWALL');
    expect(await run(firewalld, 'ss -Hltn')).not.toMatch(/:82\d\d/);
    await run(firewalld, 'firewall-cmd --reload');
    await rented.deploy(servers, OLD);
  });

  test('clients reach every server, also after its firewall was reloaded', async () => {
    await Promise.all([run(firewalld, 'firewall-cmd --complete-reload'), run(ufw, 'ufw reload')]);
    for (const server of servers) await rented.counting(server, async () => undefined);
  });

  test("a lab's custody has an admin login, through the jump host", async () => {
    expect((await rented.quorate('login')).stdout).toMatch(/^(hv)?s\.\S+$/);
  });

  test('an upgrade loses no write', async () => {
    await rented.counting(ufw, () => rented.deploy(servers, NEW));
  });

  test('an agent that is killed comes back, and a deploy starts a node that was stopped', async () => {
    await rented.counting(plain, async () => {
      await run(plain, "systemctl kill --signal=KILL 'quorate-*-agent.service'");
      await rented.healthy(servers, NEW);
      const { id } = nodeOn(await rented.lab.status(), ufw);
      await run(ufw, `systemctl stop quorate-${rented.lab.environment}-${id}`);
      expect(nodeOn(await rented.lab.status(), ufw).state).toBe('down');
      expect((await rented.quorate('logs', id)).stdout).toMatch(/ agent .*agent answers.* engine /s);
      await rented.deploy(servers, NEW);
      expect(nodeOn(await rented.lab.status(), ufw).id).toBe(id);
    });
  });

  test('after a power cut of all servers the nodes start by themselves, and one command unseals them', async () => {
    await rented.counting(firewalld, async () => {
      await Promise.all(servers.map(({ name }) => rented.rig.cutPower(name)));
      await Promise.all(servers.map(({ name }) => rented.rig.powerOn(name)));
      const named = async () => {
        const { nodes, problems } = await rented.lab.status();
        const message = problems.find(({ code }) => code === 'QRT-SEAL-KEY-NEEDED')?.message ?? '';
        return nodes.filter(({ id }) => message.includes(id)).length;
      };
      await expect.poll(named, { timeout: timeout / 3, interval: 1_000 }).toBe(3);
      expect((await rented.quorate('unseal')).exitCode).toBe(0);
      await rented.healthy(servers, NEW);
    });
  });

  test('a snapshot is taken and restored over SSH', async () => {
    const { lab } = rented;
    for (const words of [
      ['snapshot', 'take', lab.environment],
      ['restore', lab.environment, '--snapshot', 'latest'],
    ]) {
      const { exitCode, text } = await lab.quorate(words);
      expect(exitCode, text).toBe(0);
    }
    await rented.healthy(servers, NEW);
  });

  test('destroy leaves every server as it was', async () => {
    expect((await rented.quorate('destroy', '--auto-approve')).exitCode).toBe(0);
    for (const [server, footprint] of rented.footprints) expect(await footprintOf(rented.rig, server)).toBe(footprint);
  });
});
