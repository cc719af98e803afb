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
  },
);
