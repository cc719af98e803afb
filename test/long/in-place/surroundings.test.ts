// Each test leaves the servers as the next one needs them.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { fileScript } from '../../support/platforms/hosts/existing-cluster.js';
import {
  addDependents,
  addFirewalls,
  expectDependentsWork,
  followFirewallAdvice,
  openToStranger,
} from '../../support/platforms/hosts/surroundings.js';
import { Takeover } from '../../support/platforms/hosts/takeover.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 1_200_000;
const ADOPT = 'adopt prod --in-place --yes';
const PLAN = 'adopt prod --in-place --plan';
const STOPS = '--allow-stop listener:8300 audit:closed';
/** The servers with firewalld have no other. */
const NFT = '/var/lib/quorate-services/*/nft/nft';
const SOCKETS = { open: '/run/open.sock', closed: '/run/closed.sock' };

const COLLECTOR = `import os, socket, sys
collector = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
collector.bind(sys.argv[1])
while True: print(collector.recv(1 << 20).decode(), flush=True)`;

describe.runIf(HAS_RIG)('a Vault behind firewalld', { timeout }, () => {
  let site: Takeover;
  let child = '';
  const onAll = (script: string) =>
    Promise.all(site.servers.map(({ name }) => site.rig.run(name, `set -e\n${script}`)));
  const findings = async (check: RegExp) => {
    const { checks } = JSON.parse((await site.type('doctor prod --json', { onLine: () => undefined })).stdout);
    return (checks as { check: string; result: string; message: string }[]).filter((one) => check.test(one.check));
  };

  beforeAll(async () => {
    const configuration = 'listener "tcp" {\n  address = "0.0.0.0:8300"\n  tls_disable = true\n}';
    site = await Takeover.start({ plainLoopback: true, configuration });
    await addFirewalls(site, ['firewalld', 'firewalld', 'nftables']);
    await onAll(`${fileScript('/opt/collect.py', COLLECTOR)}
${Object.entries(SOCKETS)
  .map(
    ([name, path]) =>
      `systemd-run --quiet --unit=${name} -p StandardOutput=file:/var/log/${name} python3 /opt/collect.py ${path}`,
  )
  .join('\n')}
until [ -S ${SOCKETS.open} ] && [ -S ${SOCKETS.closed} ]; do sleep 0.1; done
chmod 666 ${SOCKETS.open}; chown vault ${SOCKETS.closed}
sed -i '1i # Ansible managed' /etc/vault.d/vault.hcl`);
    const root = site.old.client(site.servers[0]);
    for (const [name, address] of Object.entries(SOCKETS))
      await root.audit.enable(name, { type: 'socket', options: { socket_type: 'unixgram', address } });
    child = String((await root.write('auth/token/create', { policies: ['app'] })).auth?.['client_token']);
    await root.close();
    await addDependents(site, site.servers[0], child);
  }, timeout);
  afterAll(() => site?.stop());

  test('is not opened to a client that the firewall refuses, and keeps the one that it admits', async () => {
    expect(await site.init()).toContain('the listener on 0.0.0.0:8300: it closes');
    const [written = ''] =
      /clients: \[[^\]]*\],/.exec(readFileSync(join(site.lab.dir, 'stacks/prod.ts'), 'utf8')) ?? [];
    expect(written).toContain(`'${site.rig.operator}/32'`);
    site.edit(written, "clients: ['0.0.0.0/0'],");
    const { text } = await site.type(PLAN);
    site.edit("clients: ['0.0.0.0/0'],", written);
    expect(text).toMatch(
      /its firewall refuses .* on port 8200, and a node would serve them:\n.*nft inet firewalld .*reject/,
    );
    await followFirewallAdvice(site, text);
  });

  test('lists what depends on it', async () => {
    const { dependents } = JSON.parse((await site.type(`${PLAN} --json`)).stdout);
    const outcomes = Object.fromEntries(dependents.map(({ id, stops }: { id: string; stops: boolean }) => [id, stops]));
    expect(outcomes).toEqual({
      ...{
        'listener:8300': true,
        'audit:closed': true,
        'listener:8200': false,
        'audit:open': false,
        'audit:file': false,
      },
      ...{ ansible: false, 'backup.service': false, 'sidecar.service': false, 'bound.service': false },
    });
  });

  test('keeps its port if a rule that the plan has not seen cuts clients off', async () => {
    const [one, two, three] = site.servers;
    const rule = `ip saddr ${one.address} ct status dnat ct state new tcp dport 8214 reject`;
    const block = `${NFT} 'table inet late { chain input { type filter hook input priority 0; ${rule}; }; }'`;
    let blocked: Promise<unknown> | undefined;
    const onLine = (line: string) => {
      if (line.startsWith('record cluster'))
        blocked = Promise.all([two, three].map(({ name }) => site.rig.run(name, block)));
    };
    const { exitCode, text } = await site.unnoticed(() => site.type(`${ADOPT} ${STOPS}`, { onLine }));
    await blocked;
    expect([exitCode, text]).toEqual([1, expect.stringMatching(`has the port again:\n +from ${one.address} to`)]);
    expect(await site.units()).toEqual(['enabled running']);
    const health = `curl -so /dev/null -w '%{http_code} ' --cacert ${site.old.layout.caFile}`;
    expect(
      await site.rig.run(one.name, [two, three].map((to) => `${health} ${site.old.url(to)}/v1/sys/health`).join(';')),
    ).toBe('429 429');
    await Promise.all([two, three].map(({ name }) => site.rig.run(name, `${NFT} delete table inet late`)));
  });

  test('is taken over, and status reports the audit device that stopped until it is removed', async () => {
    await site.unnoticed(() => site.succeeds(ADOPT));
    await expect
      .poll(async () => (await site.lab.status()).problems, { timeout: 120_000, interval: 1_000 })
      .toMatchObject([{ code: 'QRT-AUDIT-DEVICE', message: expect.stringContaining(SOCKETS.closed) }]);
    expect(await Promise.all(site.servers.map((server) => openToStranger(site, server)))).toEqual(['', '', '']);
    await expectDependentsWork(site, site.servers[0]);
    await site.client(site.servers[0]).send('POST', 'app/afterwards', { a: 1 });
    const logged = async (name: string) => (await onAll(`grep -c app/afterwards /var/log/${name} || true`)).sort();
    await expect.poll(() => logged('open')).toEqual(['0', '0', '2']);
    expect(await logged('closed')).toEqual(['0', '0', '0']);
    expect(await findings(/^(clients|old installation|audit devices)/)).toMatchObject([
      { check: 'old installation', result: 'ok' },
      { check: 'audit devices', result: 'warn', code: 'QRT-AUDIT-DEVICE' },
    ]);
    const root = site.old.client(site.servers[0]);
    await root.audit.disable('closed').finally(() => root.close());
    await site.expectTakenOver();
  });

  test('has a doctor that finds a port that is open to more clients than before', async () => {
    site.edit(/clients: \[[^\]]*\],/, "clients: ['0.0.0.0/0'],");
    const found = await findings(/^clients/);
    expect(found.filter(({ result }) => result === 'fail').map(({ check }) => check)).toEqual(
      site.servers.slice(0, 2).map(({ address }) => `clients ${address}`),
    );
  });
});
