import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Takeover } from '../support/platforms/hosts/takeover.js';
import { HAS_RIG } from '../support/stock/rig.js';

test.runIf(HAS_RIG)(
  'a Vault on three servers is taken over in place, and its clients notice nothing',
  { timeout: 1_200_000 },
  async () => {
    const site = await Takeover.start();
    onTestFinished(() => site.stop());
    await site.init();
    expect(await site.units()).toEqual(['enabled active']);

    const printed = await site.unnoticed(() => site.succeeds('adopt prod --in-place --yes'));

    expect(printed).toContain('4 voters on 3 servers, of which 0 may fail');
    expect(printed).toContain('npx quorate adopt prod --leave');
    await site.expectTakenOver();
    // Standbys redirect this request.
    const answers = await Promise.all(
      site.servers.map((one) => site.client(one).send('GET', 'sys/storage/raft/snapshot')),
    );
    expect(answers.map(({ status }) => status)).toEqual([200, 200, 200]);
    expect(answers.filter(({ location }) => location !== undefined)).toHaveLength(2);
    const [one, two] = site.servers;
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
      return await site.type('adopt prod --leave --plan');
    };
    expect(await wayBackWith('1.0.0')).toMatchObject({
      exitCode: 1,
      text: expect.stringContaining('has version v1.0.0'),
    });
    expect(await wayBackWith(`${site.old.engine.version}-1.el9`)).toMatchObject({ exitCode: 0 });

    const revocation = `export VAULT_TOKEN=${site.old.rootToken} VAULT_ADDR=${site.old.url(two)} VAULT_CACERT=${site.old.layout.caFile}
child=$(vault token create -policy=app -field=token)
${/printf .*revoke.*/.exec(printed)?.[0]} >/dev/null
for VAULT_TOKEN in $VAULT_TOKEN $child; do vault token lookup >/dev/null 2>&1 && echo valid || echo revoked; done`;
    expect(await site.rig.run(one.name, revocation)).toBe('revoked\nvalid');
  },
);
