import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { RentedServers } from '../../support/platforms/hosts/rented.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 1_200_000;
const ENGINE = 'openbao@2.7.2';
const INSTALL = 'apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq -y install --no-install-recommends';

describe.runIf(HAS_RIG)('firewalls that reject connections', { timeout }, () => {
  let rented: RentedServers;
  let servers: Server[];
  let guarded: Server;
  let other: Server;
  const run = (script: string, server = guarded) => rented.rig.run(server.name, script);
  const setRule = (rule: string) =>
    run(
      `nft 'add table inet own; delete table inet own; table inet own { chain input { type filter hook input priority 0; ${rule}; }; }'`,
    );
  const connect = async (port: number) =>
    (
      await run(
        `timeout 5 bash -c ': <> /dev/tcp/${guarded.address}/${port}' 2>/dev/null && echo open || echo closed`,
        other,
      )
    ).trim();

  /** The doctor's finding for the guarded server. The others must have none. */
  async function finding() {
    const { stdout } = await rented.quorate('doctor', '--json');
    const checks: { check: string; result: string; fix: string }[] = JSON.parse(stdout).checks;
    const [first, ...rest] = servers.map(({ address }) => checks.find(({ check }) => check === `firewall ${address}`));
    expect(
      rest.map((one) => one?.result),
      stdout,
    ).toEqual(['ok', 'ok']);
    return first;
  }

  beforeAll(async () => {
    ({ rented, servers } = await RentedServers.start('nspawn', ['guarded', 'two', 'three'], ['debian-13']));
    [guarded, other] = servers as [Server, Server];
    await run(`${INSTALL} firewalld nftables && systemctl stop firewalld`);
    rented.declare(servers, ENGINE);
  }, timeout);
  afterAll(() => rented?.stop());

  test('the doctor tells a rejected port from a closed one, and leaves no listener', async () => {
    await setRule('tcp dport 8211 reject with tcp reset');
    expect(await finding()).toMatchObject({ result: 'fail', fix: expect.stringContaining('8210 to 8229') });
    expect(await run('ss -Hltn')).not.toMatch(/:82\d\d/);
  });

  test('a first deploy is refused if its nodes would not keep a rule for the client port', async () => {
    const refusal = async (rule: string) => {
      await setRule(rule);
      const { exitCode, text } = await rented.quorate('deploy', '--auto-approve');
      expect([exitCode, await run('ls /var/lib | grep quorate || true')], text).toEqual([1, '']);
      return text.replace(/\s+/g, ' ');
    };
    expect(await refusal(`ip saddr ${rented.rig.operator} tcp dport 8200 drop`)).toContain(
      `QRT-HOST-FIREWALL: ${guarded.address}: its firewall refuses ${rented.rig.operator}/32 on port 8200`,
    );
    const members = servers.map(({ address }) => address).join(', ');
    expect(await refusal(`tcp dport { 22, 8200 } accept; ip saddr != { ${members} } tcp flags syn drop`)).toContain(
      'but not to the ports 8210 to 8229',
    );
  });

  test('a deploy stops at a rejecting firewall, and continues without it', async () => {
    await setRule('tcp dport 8210-8229 reject');
    expect(await rented.quorate('deploy', '--auto-approve')).toMatchObject({
      exitCode: 1,
      text: expect.stringContaining('QRT-HOST-FIREWALL'),
    });
    await setRule('accept');
    await rented.deploy(servers, ENGINE);
  });

  test('the doctor finds a rejected port of a running node', async () => {
    await setRule('tcp dport 8212 ct state new reject');
    expect(await finding()).toMatchObject({ result: 'fail' });
    await setRule('accept');
  });

  test('firewalld admits the client port without a rule, and no other', async () => {
    await run('systemctl start firewalld && firewall-cmd --reload');
    expect([await connect(8200), await connect(8210)]).toEqual(['open', 'closed']);
  });

  test("with StrictForwardPorts no port rule admits clients, and the doctor's commands do", async () => {
    await run(`sed -i s/^StrictForwardPorts=no/StrictForwardPorts=yes/ /etc/firewalld/firewalld.conf
firewall-cmd --permanent --add-port=8200-8229/tcp && firewall-cmd --reload`);
    expect([await connect(8200), await connect(8210)]).toEqual(['closed', 'open']);
    const strict = await finding();
    expect(strict).toMatchObject({ result: 'fail', fix: expect.stringContaining('StrictForwardPorts=no') });
    await run(`set -e\n${strict?.fix.replace(/^.*\n/, '')}`);
    expect(await connect(8200)).toBe('open');
  });
});
