// Faults that an administrator causes on the servers of `init --hosts`, while every node keeps answering over SSH.
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { Status } from '../../../src/operations/status/status.js';
import { NEWEST_TESTED, type Problem } from '../../../src/schema/index.js';
import { nodeOn } from '../../support/platforms/hosts/jump-host.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { recoverFrom } from '../../support/troubles/recovery.js';
import { type ManualStep, observeStatus } from '../../support/troubles/status.js';

const timeout = 1_200_000;
const INSTALL = 'apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq -y install --no-install-recommends';
const NO_RULES = 'nft add table inet own; nft delete table inet own';
const ENGINE = `$(systemctl list-units --plain --no-legend --all 'quorate-prod-*-engine.service' | cut -d ' ' -f 1)`;

const saying = (code: string, words: RegExp) => (problem: Problem) =>
  problem.code === code && words.test(problem.message);

describe.runIf(HAS_RIG)('three servers whose paths change', { timeout }, () => {
  let team: Team;

  beforeAll(async () => {
    team = await Team.start('nspawn', [NEWEST_TESTED.openbao]);
    await team.onAll(`${INSTALL} nftables ufw > /dev/null`);
    await team.init();
  }, timeout);
  afterEach(() => team.onAll(`${NO_RULES}; ufw --force reset`));
  afterAll(() => team?.stop());

  const status = async (): Promise<Status> => JSON.parse((await team.lab.quorate(['status', 'prod', '--json'])).stdout);
  const servers = () => `{ ${team.servers.map(({ address }) => address).join(', ')} }`;
  const addRule = (server: Server, hook: string, rule: string) =>
    team.run(server, `nft 'table inet own { chain own { type ${hook}; ${rule}; }; }'`);

  async function serverOf(state: 'active' | 'standby'): Promise<Server> {
    const report = await observeStatus(
      team.lab,
      'there is a leader',
      ({ nodes }) =>
        nodes.every((node) => ['active', 'standby'].includes(node.state)) &&
        nodes.some((node) => node.state === 'active'),
    );
    return team.servers.find((one) => nodeOn(report, one).state === state) as Server;
  }

  const allChecksGood = () =>
    expect
      .poll(async () => (await status()).checks?.filter(({ state }) => state !== 'good'), { timeout: 120_000 })
      .toEqual([]);

  /** Types the commands that the advice has for a server. */
  const asRoot: ManualStep = {
    advice: /As root on ([\d.]+)[^:\n]*:\n(.+)/s,
    follow: ([, ip, commands]) =>
      team.run(team.servers.find(({ address }) => address === ip) as Server, `set -e\n${commands}`),
  };
  const removingRule = (advice: RegExp): ManualStep => ({ advice, follow: () => team.onAll(NO_RULES) });

  test('are deployed, and every check becomes good', async () => {
    await team.logIn(await team.deploy());
    await allChecksGood();
  });

  test('ufw is enabled with only the well-known ports open', () =>
    recoverFrom(team, {
      cause: () => team.onAll('ufw allow 22/tcp && ufw allow 8200:8201/tcp && ufw --force enable'),
      reported: saying('QRT-HOST-FIREWALL', /^ufw on .* clients/),
      byHand: [asRoot],
    }));

  test('a firewall admits only SSH and the other servers', () =>
    recoverFrom(team, {
      cause: () =>
        addRule(
          team.servers[1],
          'filter hook input priority 0; policy drop',
          `iif lo accept; ct state established accept; tcp dport 22 accept; ip saddr ${servers()} accept`,
        ),
      reported: saying('QRT-HOST-FIREWALL', /from clients .*policy drop/),
      byHand: [asRoot],
    }));

  test("a firewall that keeps only the other servers off the clients' port is no alarm", async () => {
    const rule = `iif != lo ip saddr ${servers()} ct original proto-dst 8200 drop`;
    for (const server of team.servers)
      await addRule(server, 'filter hook input priority 0', `meta l4proto tcp ${rule}`);
    const [from, to] = team.servers;
    expect(await team.run(from, `timeout 2 bash -c ': <> /dev/tcp/${to.address}/8200'; echo $?`)).toBe('124');
    for (const end = Date.now() + 50_000; Date.now() < end; await delay(3_000))
      expect((await status()).problems).toEqual([]);
    await allChecksGood();
    await team.expectSecret();
  });

  test('the Raft port refuses new connections, while the open ones still work', async () => {
    const server = await serverOf('standby');
    await recoverFrom(team, {
      cause: () => addRule(server, 'filter hook input priority 0', 'ct state new tcp dport 8211 reject'),
      reported: saying('QRT-HOST-FIREWALL', /from other servers .*dport 8211/),
      byHand: [asRoot],
    });
  });

  test("a server's outgoing connections to the port for keys and snapshots are dropped", () =>
    recoverFrom(team, {
      cause: () => addRule(team.servers[0], 'filter hook output priority 0', 'oif != lo tcp dport 8216 drop'),
      reported: saying('QRT-PATH-BLOCKED', /on port 8216.*no answer/),
      byHand: [removingRule(/let the other nodes connect to TCP port 8216/)],
    }));

  test('large packets between the servers are lost', async () => {
    const server = await serverOf('standby');
    const rule = `iif != lo ip saddr ${servers()} meta length > 1400 drop`;
    await recoverFrom(team, {
      cause: () => addRule(server, 'filter hook prerouting priority -400', rule),
      reported: saying('QRT-PATH-BLOCKED', /large packets are lost/),
      byHand: [removingRule(/MTU/)],
    });
  });

  test("the clients' port is exempted from connection tracking, which ends its redirect", () =>
    recoverFrom(team, {
      cause: () => addRule(team.servers[2], 'filter hook prerouting priority -300', 'iif != lo tcp dport 8200 notrack'),
      reported: saying('QRT-CLIENT-PORT', /port 8200 .* refused/),
      byHand: [removingRule(/exempts it from connection tracking/)],
    }));

  test('the redirect is missing from the table of the node', () =>
    recoverFrom(team, {
      cause: () =>
        team.run(
          team.servers[2],
          'for file in /run/quorate-prod-*/run/agent/aside; do echo 1 > $file; done; sh /var/lib/quorate-services/prod-*/filter',
        ),
      reported: saying('QRT-CLIENT-PORT', /^port 8200 /),
      byHand: [asRoot],
    }));

  test('planned moves of leadership are no alarm', async () => {
    for (let move = 0; move < 4; move += 1) await team.succeeds(team.lab, 'node step-down');
    await team.expectHealthy();
    expect(JSON.stringify(await status())).not.toContain('QRT-ELECTIONS');
  });

  test('an audit socket has no receiver', async () => {
    const { version } = team;
    const receive =
      'systemd-run systemd-socket-activate --listen=127.0.0.1:9090 --accept --inetd sh -c "cat > /dev/null"';
    await recoverFrom(team, {
      async cause() {
        const options = "{ auditDevices: { siem: { address: 'tcp://127.0.0.1:9090' } } }";
        team.edit(`openbao('${version}')`, `openbao('${version}', ${options})`);
        await team.succeeds(team.lab, 'deploy', '--auto-approve');
      },
      reported: saying('QRT-AUDIT-DEVICE', /127\.0\.0\.1:9090/),
      byHand: [{ advice: /Bring its receiver back/, follow: () => team.onAll(receive) }],
    });
  });

  test('an engine is killed again and again', async () => {
    const server = await serverOf('standby');
    await recoverFrom(team, {
      async cause() {
        for (let kill = 0; kill < 3; kill += 1) {
          await team.run(server, `systemctl kill --signal=KILL ${ENGINE}; sleep 3`);
          await serverOf('standby');
        }
      },
      // Restarts by a deploy are not counted.
      reported: saying('QRT-RESTARTS', / 3 times .*: killed by SIGKILL$/),
    });
    expect((await status()).notes).toContainEqual(expect.stringContaining('QRT-RESTARTS'));
  });

  test('the leader is paused again and again', () =>
    recoverFrom(team, {
      async cause() {
        for (let pause = 0; pause < 4; pause += 1) {
          const server = await serverOf('active');
          const { id } = nodeOn(await status(), server);
          await team.run(server, `systemctl kill --signal=STOP ${ENGINE}`);
          await observeStatus(team.lab, 'another node is the leader', ({ leader }) => ![null, id].includes(leader));
          await team.run(server, `systemctl kill --signal=CONT ${ENGINE}`);
        }
      },
      reported: saying('QRT-ELECTIONS', /lost contact/),
    }));
});
