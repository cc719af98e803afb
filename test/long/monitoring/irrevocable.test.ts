import { randomInt } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { Survey } from '../../../src/agent/background/survey.js';
import { policyDocuments } from '../../../src/custody/index.js';
import { EngineClient } from '../../../src/engine/index.js';
import { HAS_POSTGRES, Postgres } from '../../support/configuration/postgres.js';
import { Authority } from '../../support/engine/authority.js';
import { RunningEngine } from '../../support/engine/running-engine.js';
import { until } from '../../support/until.js';

test.runIf(HAS_POSTGRES).each([
  { name: 'openbao', version: '2.7.2' },
  { name: 'vault', version: '1.19.0' },
  { name: 'vault', version: '2.0.1' },
] as const)(
  'the role agent finds a lease that $name $version has given up, and cannot use its mount',
  async (release) => {
    const postgres = await Postgres.start();
    onTestFinished(() => postgres.remove());
    const authority = await Authority.create('test authority');
    const host = `127.96.${randomInt(256)}.${randomInt(1, 255)}`;
    const engine = await RunningEngine.start(authority, host, 'a', {
      engine: release,
      hcl: 'raw_storage_endpoint = true',
    });
    onTestFinished(() => engine.stop());
    const keys = await engine.client.init({ kind: 'unseal', shares: 1, threshold: 1, protection: 'plaintext' });
    const root = engine.client.withToken(keys.rootToken);
    const unseal = async () => {
      await root.unseal({ key: keys.shares[0] ?? '' });
      await until('the node is active', async () => (await root.health()).code === 200 || { not: 'active' });
    };
    await unseal();
    for (const { name, policy } of policyDocuments({ admin: false })) await root.policies.put(name, policy);
    await root.auth.enable('quorate', { type: 'cert' });
    await root.write('auth/quorate/certs/agent', { certificate: authority.pem, token_policies: ['quorate-agent'] });
    await postgres.mountAt(root, 'team/db', '1h');
    await root.read('team/db/creds/app');
    const id = `team/db/creds/app/${(await root.list('sys/leases/lookup/team/db/creds/app'))[0]}`;

    // The engine would store this after six attempts, which take ten minutes.
    const entry = `sys/raw/sys/expire/id/${id}`;
    const lease = JSON.parse(String((await root.read(entry))?.['value']));
    await root.write(entry, { value: JSON.stringify({ ...lease, revokeErr: 'out of retries' }) });
    await engine.kill();
    await engine.start();
    await unseal();

    const member = new EngineClient({
      address: engine.address,
      tls: { ca: authority.pem, ...(await authority.issue('a')) },
    });
    onTestFinished(() => member.close());
    const survey = new Survey();
    const report = () => survey.refresh(member, true, Date.now()).then(() => survey.report([]));
    await expect
      .poll(report, { timeout: 20_000 })
      .toEqual([{ kind: 'revocation', mount: 'team/db/', count: 1, error: 'out of retries' }]);
    const agent = member.withToken((await member.cert('quorate').login('agent')).client_token);
    await expect(agent.read('team/db/creds/app')).rejects.toMatchObject({ status: 403 });
    await expect(agent.write('sys/leases/revoke', { lease_id: id })).rejects.toMatchObject({ status: 403 });
    await root.write('sys/leases/revoke', { lease_id: id, sync: true });
    expect(await report()).toEqual([]);
  },
);
