import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { connect } from 'node:tls';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { EngineClient } from '../../../src/engine/index.js';
import { HAS_POSTGRES, Postgres } from '../../support/configuration/postgres.js';
import { type Link, link } from '../../support/custody/chain.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';
import { ENGINES, engineOf } from '../../support/labs/openbao.js';
import { Watched } from '../../support/labs/watched.js';
import { PROMETHEUS } from '../../support/monitoring/prometheus.js';

const NAME = 'vault.example.com';
const BACKGROUND = ['QuorateRevocationsFailing', 'QuorateRotationsFailing', 'QuorateCrlStale'];

describe.runIf(HAS_POSTGRES && PROMETHEUS !== undefined).each(ENGINES)('while all nodes of %s serve', (engine) => {
  let lab: Lab;
  let access: LabAccess;
  let watched: Watched;
  let postgres: Postgres;
  let admin: EngineClient;
  let leader: string;
  let root: Link;
  let issuer: Link;
  let leaf: Link;

  const save = (file: string, text: string | Buffer) => writeFileSync(path.join(lab.dir, file), text);
  const run = (...command: string[]) => lab.quorate([...command, lab.environment]);
  const problems = async () => (await lab.status()).problems.map(({ code, message }) => `${code} ${message}`);
  const entityOf = async (role: string) => {
    const { auth } = await (await access.cluster.logins.connect(role, leader)).write('auth/quorate/login', {
      name: role,
    });
    return String(auth?.['entity_id']);
  };

  beforeAll(async () => {
    const props = {
      engine: engineOf(engine),
      names: `['${NAME}']`,
      certificate: "Certificate.fromFiles('chain.pem', 'leaf.key', { roots: 'root.pem' })",
    };
    const main = (environment: string) =>
      mainOf([{ environment }], props).replace('{ Custody', '{ Certificate, Custody');
    lab = Lab.create({ label: 'clients', main });
    access = new LabAccess(lab);
    root = await link('Root', { days: [-400, 5] });
    issuer = await link('Issuing', { by: root, days: [-400, 2] });
    leaf = await link(NAME, { by: issuer, days: [0, 90] });
    save('root.pem', root.pem);
    save('chain.pem', leaf.pem + issuer.pem);
    save('leaf.key', leaf.key);
    postgres = await Postgres.start();
    await lab.deploy();
    leader = (await lab.status()).nodes.find(({ state }) => state === 'active')?.address ?? '';
    admin = await access.admin(leader);
    watched = await Watched.start(lab);
  });
  afterAll(async () => {
    await watched?.stop();
    await access.close();
    await lab.remove();
    await postgres?.remove();
  });

  test('a CA that expires before the certificate is reported, and can be replaced alone', async () => {
    expect(await problems()).toEqual([expect.stringMatching(/^QRT-CERTIFICATE-EXPIRES .*CN=Issuing/)]);
    await watched.firing(['QuorateNamesCertificateEnding']);
    const renewed = await link('Issuing', { by: root, keys: issuer.keys });
    save('chain.pem', Buffer.from(`\ufeff${leaf.pem}${renewed.pem}`, 'utf16le'));
    await lab.deploy();
    expect(await problems()).toEqual([expect.stringMatching(/^QRT-CERTIFICATE-EXPIRES .*CN=Root/)]);
    const client = connect({ host: await access.balancer(), port: 8200, ca: [], rejectUnauthorized: false });
    await once(client, 'secureConnect');
    const served = client.getPeerCertificate(true).issuerCertificate;
    client.destroy();
    expect(renewed.pem.replaceAll('\n', '')).toContain(served.raw.toString('base64'));
    expect(served.issuerCertificate).toBeUndefined();
    save('root.pem', (await link('Root', { keys: root.keys })).pem);
    expect(await run('certs', 'renew')).toMatchObject({ exitCode: 0 });
    expect(await problems()).toEqual([]);
    await watched.silent('QuorateNamesCertificateEnding');
  });

  test('failing background work is reported with mount and error, until its cause is fixed', async () => {
    await postgres.mountAt(admin, 'team/db', '5s');
    const user = (await admin.read('team/db/creds/app'))?.['username'];
    await postgres.sql(`CREATE TABLE orders(id int); ALTER TABLE orders OWNER TO "${user}"; CREATE ROLE reports LOGIN`);
    await admin.write('team/db/static-roles/nightly', { db_name: 'app', username: 'reports', rotation_period: 5 });
    await postgres.sql('DROP ROLE reports');
    for (const [mount, description] of Object.entries({ unused: 'quorate=no-crl', pki: '' })) {
      await admin.mounts.enable(mount, { type: 'pki', description });
      await admin.write(`${mount}/config/crl`, { expiry: '5s' });
      await admin.write(`${mount}/root/generate/internal`, { common_name: 'CA', issuer_name: 'web', key_type: 'ec' });
    }
    await watched.firing(BACKGROUND);
    expect((await problems()).toSorted()).toEqual([
      expect.stringMatching(/^QRT-CRL-STALE .* pki\/ .*issuer web expired/),
      expect.stringMatching(/^QRT-REVOCATION-FAILING 1 lease of team\/db\/ .*objects depend on it/),
      expect.stringMatching(/^QRT-ROTATION-FAILING .* team\/db\/ .*nightly.*"reports" does not exist/),
    ]);
    await postgres.sql('DROP TABLE orders; CREATE ROLE reports LOGIN');
    await admin.write('pki/config/crl', { expiry: '72h', auto_rebuild: true });
    await admin.read('pki/crl/rotate');
    const alerts = () => watched.prometheus.query(`ALERTS{alertname=~"${BACKGROUND.join('|')}"}`);
    await expect.poll(alerts, { timeout: 240_000, interval: 1_000 }).toEqual([]);
    expect(await problems()).toEqual([]);
  });

  test.each(['operator', 'configure'])(
    'a disabled entity of the role %s is reported as a failing login',
    async (role) => {
      const entity = `identity/entity/id/${await entityOf(role)}`;
      await admin.write(entity, { disabled: true });
      const [first] = (await lab.status()).problems;
      await admin.write(entity, { disabled: false });
      expect(first).toEqual({
        code: 'QRT-LOGIN-FAILED',
        message: expect.stringContaining(`role ${role} cannot log in`),
        fix: expect.stringContaining('is not disabled'),
      });
    },
  );

  test('a policy that a group adds to the login is named', async () => {
    await admin.policies.put('no-raft', 'path "sys/storage/raft/configuration" { capabilities = ["deny"] }');
    await admin.write('identity/group/name/all', {
      policies: ['no-raft'],
      member_entity_ids: [await entityOf('operator')],
    });
    const found = await problems();
    await admin.remove('identity/group/name/all');
    expect(found).toEqual([expect.stringMatching(/^QRT-LOGIN-FAILED .*raft\/configuration.*policies no-raft/)]);
  });

  test('a login enforcement is named', async () => {
    const { data } = await admin.write('identity/mfa/method/totp', { issuer: 'company' });
    const rule = 'identity/mfa/login-enforcement/everybody';
    await admin.write(rule, { mfa_method_ids: [data?.['method_id']], auth_method_types: ['cert'] });
    const text = expect.stringMatching(/login\s+enforcement\s+everybody/);
    expect(await problems()).toEqual([text]);
    expect(await run('node', 'step-down')).toMatchObject({ exitCode: 1, text });
    expect(await run('status')).toMatchObject({ exitCode: 1, text });
    expect(await lab.tryDeploy()).toMatchObject({ exitCode: 1, text });
    const { token } = JSON.parse((await run('keys', 'root', '--json')).stdout);
    await admin.withToken(token).remove(rule);
    expect(await problems()).toEqual([]);
  });
});
