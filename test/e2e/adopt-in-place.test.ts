import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { fileScript } from '../support/platforms/hosts/existing-cluster.js';
import {
  addDependents,
  addFirewalls,
  expectDependentsWork,
  followFirewallAdvice,
  openToStranger,
} from '../support/platforms/hosts/surroundings.js';
import { Takeover } from '../support/platforms/hosts/takeover.js';
import { HAS_RIG } from '../support/stock/rig.js';

const ADOPT = 'adopt prod --in-place --yes';
const CRON_JOB = '/etc/cron.d/copy';

test.runIf(HAS_RIG)(
  'a Vault on three servers is taken over in place and handed back, and nothing around it notices',
  { timeout: 1_500_000 },
  async () => {
    const site = await Takeover.start({ plainLoopback: true, configuration: 'cluster_name = "Company Vault"' });
    onTestFinished(() => site.stop());
    const [one, two, three] = site.servers;
    const root = site.old.client(one);
    const create = async (body: Record<string, unknown>) =>
      String((await root.write('auth/token/create', body)).auth?.['client_token']);
    const [child, secondRoot] = [await create({ policies: ['app'] }), await create({ no_parent: true })];
    await root.close();
    await addDependents(site, two, child);
    await site.rig.run(
      three.name,
      fileScript(CRON_JOB, `@daily root VAULT_TOKEN=${child} tar cf /x /opt/vault/data\n`),
    );
    expect(await openToStranger(site, one)).toBe('8200');
    await addFirewalls(site, ['nftables', 'ufw', 'iptables']);
    const sidecar = await expectDependentsWork(site, two);
    const expectAsBefore = async () => {
      expect(await Promise.all(site.servers.map((server) => openToStranger(site, server)))).toEqual(['', '', '']);
      expect(await expectDependentsWork(site, two)).toBe(sidecar);
      const curl = `curl -sSL --cacert ${site.old.layout.caFile} -H 'X-Vault-Token: ${secondRoot}'`;
      const metrics = () => site.rig.run(one.name, `${curl} http://127.0.0.1:8200/v1/sys/metrics`);
      await expect.poll(metrics, { timeout: 30_000, interval: 1_000 }).toContain('"cluster":"Company Vault"');
    };
    await expectAsBefore();
    await site.init();
    expect(await site.units()).toEqual(['enabled running']);

    const closed = await site.type(ADOPT);
    expect(closed.text).toContain(`${two.address}: its firewall admits ${site.rig.operator}/32 to port 8200, but not`);
    await followFirewallAdvice(site, closed.text);
    const unconfirmed = await site.type(ADOPT);
    expect(unconfirmed).toMatchObject({ exitCode: 1, text: expect.stringContaining(`--allow-stop ${CRON_JOB}`) });
    expect(unconfirmed.text).toContain(
      `the timer of backup.service on ${two.address} requires vault.service, and continues`,
    );
    expect(unconfirmed.text).toContain('the listener on 127.0.0.1:8200 continues');
    expect(unconfirmed.text).not.toContain(child);

    const printed = await site.unnoticed(() => site.succeeds(`${ADOPT} --allow-stop ${CRON_JOB}`));

    expect(printed).toContain('4 voters on 3 servers, of which 0 may fail');
    expect(printed).toContain('npx quorate adopt prod --leave');
    // What Puppet does with a service that it keeps running.
    await site.rig.run(one.name, 'set -e; for verb in unmask enable restart reload; do systemctl $verb vault; done');
    await site.expectTakenOver();
    // Standbys redirect this request.
    const answers = await Promise.all(
      site.servers.map((server) => site.client(server).send('GET', 'sys/storage/raft/snapshot')),
    );
    expect(answers.map(({ status }) => status)).toEqual([200, 200, 200]);
    expect(answers.filter(({ location }) => location !== undefined)).toHaveLength(2);
    const fromElsewhere = `VAULT_TOKEN=${site.boundToken} vault list -address=${site.old.url(two)} -ca-cert=${site.old.layout.caFile} app 2>&1 || true`;
    expect(await site.rig.run(one.name, fromElsewhere)).toContain('permission denied');

    const { resource } = JSON.parse(
      readFileSync(join(site.lab.dir, 'cdktf.out/stacks/prod-config/cdk.tf.json'), 'utf8'),
    );
    expect([resource.vault_mount, Object.keys(resource.vault_policy)]).toEqual([undefined, ['administrators']]);
    expect(await site.succeeds('keys status prod')).toContain('the first root token may still be valid');

    const wayBackWith = async (version: string) => {
      const script = `file=$(mktemp -p /opt); printf '#!/bin/sh\\necho Vault v${version}' > $file; chmod 755 $file
mount --bind $file /usr/bin/vault`;
      await site.rig.run(two.name, script);
      return await site
        .type('adopt prod --leave --plan')
        .finally(() => site.rig.run(two.name, 'umount /usr/bin/vault'));
    };
    expect(await wayBackWith('1.0.0')).toMatchObject({
      exitCode: 1,
      text: expect.stringContaining('has version v1.0.0'),
    });
    expect(await wayBackWith(`${site.old.engine.version}-1.el9`)).toMatchObject({ exitCode: 0 });

    const revocation = `export VAULT_TOKEN=${site.old.rootToken} VAULT_ADDR=${site.old.url(two)} VAULT_CACERT=${site.old.layout.caFile}
${/printf .*revoke.*/.exec(printed)?.[0]} >/dev/null
for VAULT_TOKEN in $VAULT_TOKEN ${child}; do vault token lookup >/dev/null 2>&1 && echo valid || echo revoked; done`;
    expect(await site.rig.run(one.name, revocation)).toBe('revoked\nvalid');
    await expectAsBefore();

    await site.unnoticed(() => site.succeeds('adopt prod --leave', { variables: { VAULT_TOKEN: secondRoot } }));

    expect(await site.units()).toEqual(['enabled running']);
    await expectAsBefore();
  },
);
