import { execa } from 'execa';
import { expect, test } from 'vitest';
import type { Server } from '../../support/platforms/hosts/servers.js';
import type { Scenario } from './scenario.js';

const [ROOT, AGENT, ENGINE, NOBODY] = [0, 60800, 60801, 65534];
const PORTS = [22, 8200, 8202, 8211, 8215, 8216];

/** Shell text that prints the ports on which a server accepts a connection. */
const openPorts = ({ address }: Server) =>
  `for port in ${PORTS.join(' ')}; do timeout 3 bash -c "exec 3<> /dev/tcp/${address}/$port && echo $port" 2>/dev/null & done | sort -n`;

/** The users, files and ports of a server's first node. */
export function isolation(scenario: Scenario): void {
  const run = (script: string) => scenario.team.run(scenario.team.servers[0], script);

  test('agent and engine are two users without privileges', async () => {
    const user = (unit: string) =>
      run(`grep -E '^(Uid|CapEff)' /proc/$(systemctl show -P MainPID 'quorate-*-${unit}.service')/status`);
    expect(await user('agent')).toMatch(new RegExp(`^Uid:\t${AGENT}\t.*\nCapEff:\t0+$`));
    expect(await user('engine')).toMatch(new RegExp(`^Uid:\t${ENGINE}\t.*\nCapEff:\t0+$`));
    expect(await run('stat -f -c %T /run/quorate-*/keys; ls /run/quorate-*/keys | grep -c keys.json')).toBe('ramfs\n1');
  });

  test.each([
    ["the engine cannot read the agent's configuration", ENGINE, AGENT, '-r', "-path '*/config/*'"],
    ["the agent cannot read the engine's data", AGENT, ENGINE, '-r', "-name '*.db'"],
    [
      'the agent cannot change the image',
      AGENT,
      ROOT,
      '-w',
      "! -path './home/*' ! -path '*/keys/*' ! -name aside ! -name engine.stops",
    ],
    ["other users cannot read the node's files", NOBODY, AGENT, '-r', "-path './home/*'"],
    ['other users cannot read the seal keys', NOBODY, AGENT, '-r', "-path '*/keys/*'"],
  ])('%s', async (_, denied, allowed, access, files) => {
    // Root lists the files: a user may be able to open one in a directory that they cannot list.
    const accessibleTo = (id: number) =>
      run(`cd /var/lib/quorate-services/* && find . /run/quorate-*/ -ignore_readdir_race -type f ${files} |
setpriv --reuid ${id} --regid ${id} --clear-groups sh -c 'while read -r file; do [ ! ${access} "$file" ] || echo "$file"; done'`);
    expect(await accessibleTo(allowed)).toMatch(/^\.?\//);
    expect(await accessibleTo(denied)).toBe('');
  });

  test('each port admits only those who need it, also after the server has flushed its packet filter', async () => {
    const { team } = scenario;
    const [one, two] = team.servers;
    const numbers = (lines: string) => lines.split('\n').map(Number);
    await run('/var/lib/quorate-services/*/nft/nft flush ruleset');
    expect(numbers(await team.run(two, openPorts(one)))).toEqual(PORTS);
    expect(numbers((await execa('sh', ['-c', openPorts(one)])).stdout)).toEqual([22, 8200, 8202, 8215]);

    // The stack admits the jump host's own address, from which the operator's login came.
    const stranger = team.rig.freeAddress();
    const asStranger = `ip address add ${stranger}/32 dev eth0; ip route add ${one.address} dev eth0 src ${stranger}
${openPorts(one)}
ip route del ${one.address}; ip address del ${stranger}/32 dev eth0`;
    expect(numbers(await team.run(team.jump, asStranger))).toEqual([22]);

    // The whole log is too large for a virtual machine's serial line.
    const audited = await team.onAll(
      `grep -oh '"remote_address":"[^"]*"' /var/lib/quorate-services/*/home/logs/audit.log | sort -u`,
    );
    expect(audited.join()).toContain(`"remote_address":"${team.rig.operator}"`);
  });

  test("a user of the server cannot forge a client's address", async () => {
    const [one] = scenario.team.servers;
    const ask = (options: string) =>
      `curl --silent --insecure ${options} -o /dev/null -w '%{http_code} ' https://${one.address}:$port/v1/sys/seal-status`;
    const as = (script: string) => run(`for port in 8200 8210; do setpriv --reuid 65534 ${script}; done; true`);
    expect(await as(ask(''))).toBe('200 200');
    expect(await as(ask('--interface 127.0.0.2 --haproxy-protocol'))).toBe('000 000');
    // The agent does the same for a redirected client.
    expect(await run(`port=8215; ${ask('')}`)).toBe('200');
  });
}
