import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { hasVault } from '../../support/engine/test-engine.js';
import { addPerson, furnish, rule, tokenOf } from '../../support/rehearse/company.js';
import { Laptop, Original, programs } from '../../support/rehearse/laptop.js';

describe.runIf(hasVault('1.19.0'))('a Vault 1.19 whose clients rely on what later releases forbid', () => {
  let laptop: Laptop;
  let original: Original;
  let configuration: string;

  beforeAll(async () => {
    [laptop, original] = await Promise.all([Laptop.open(), Original.start('vault@1.19.0')]);
    const { root, server } = original;
    await original.fill(randomUUID());
    await furnish(original);
    await addPerson(root, 'lee', 'staff', { team: 'search/eu', host: '*.lee.corp.test', accounts: 'lee,backup' });
    await addPerson(root, 'max', 'staff', { team: '+' });
    const uris = { allowed_uri_sans: '{{identity.entity.metadata.uri}}', allowed_uri_sans_template: true };
    await root.write('pki/roles/mesh', {
      key_type: 'ec',
      allowed_domains: 'corp.test',
      allow_subdomains: true,
      ...uris,
    });
    await root.policies.put('mesh', rule('pki/issue/mesh', 'update'));
    await addPerson(root, 'node', 'mesh', { uri: 'spiffe://corp.test/node/*' });
    await root.write('transit/keys/digests', { type: 'hmac', key_size: 32 });
    await root.policies.put('janitor', rule('sys/revoke-prefix/*', 'update', 'sudo'));
    // More secrets than the sample has, and the large one is not in it.
    for (let count = 0; count < 400; count += 1) await root.kv2('secret').put(`many/${1000 + count}`, { count });
    await root
      .kv2('secret')
      .put('many/1001', Object.fromEntries(Array.from({ length: 700 }, (_, at) => [`f${at}`, 'v'])));
    const device = (path: string, options: object) =>
      root.audit.enable(path, { type: 'file', options: { file_path: join(server.home, `logs/${path}`), ...options } });
    await root.audit.enable('main', { type: 'file', options: { file_path: server.auditFile } });
    await device('executable', { mode: '0750' });
    await device('markup', { format: 'jsonx' });
    const lee = await tokenOf(root, 'lee');
    await root.write('kv/teams/search/eu/hidden-name', { value: 'kept' });
    for (let count = 0; count < 3; count += 1) await lee.read('kv/teams/search/eu/hidden-name');
    await root.write('sys/revoke', { lease_id: 'pki/none' });
    await original.snapshot(laptop.path('vault.snap'));
    laptop.write('audit.log', await server.audit());
    configuration = readFileSync(join(server.home, 'engine.hcl'), 'utf8');
    await server.kill();
  });
  afterAll(async () => {
    await original?.server.stop();
    laptop?.close();
  });

  const rehearse = async (to: string, hcl: string) => {
    const args = [
      '--snapshot',
      'vault.snap',
      '--to',
      to,
      '--config',
      laptop.write('vault.hcl', hcl),
      '--audit-log',
      'audit.log',
    ];
    const report = await laptop.report([...args, ...(await programs('vault@1.19.0', 'vault@1.21.4'))], {
      input: original.shares.join('\n'),
    });
    for (const secret of ['hidden-name', 'many/']) expect(report.printed).not.toContain(secret);
    return { ...report, found: report.breaks.map(({ kind, subject }) => `${kind} ${subject}`).toSorted() };
  };

  test('reports each break of a move to OpenBao, those of the audit log first', async () => {
    const report = await rehearse('openbao@2.7.2', `${configuration}service_registration "consul" {}\n`);
    expect(report.found).toEqual([
      'access identity/entity/name/lee',
      'access identity/entity/name/max',
      'audit markup/',
      'configuration vault.hcl',
      'endpoint sys/revoke-prefix/{prefix}',
      'object transit/keys/digests',
      'request update sys/revoke',
      'role issuing/roles/own',
      'role pki/roles/mesh',
      'role ssh/roles/own',
      'secret secret/',
    ]);
    expect(report.breaks[0]).toMatchObject({
      subject: 'identity/entity/name/lee',
      related: [{ subject: 'read kv/{path}' }],
      requests: 3,
      clients: ['userpass-lee'],
    });
    expect(report.samples).toEqual([expect.stringMatching(/^`secret\/`: 200 of 401 secrets, and the \d+ largest/)]);
    expect(report.differences).toContainEqual(
      expect.objectContaining({ kind: 'log', subject: expect.stringContaining('jsonx') }),
    );
    for (const { cure } of report.breaks) expect(cure).toMatch(/`(vault|quorate) /);
  });

  test('reports a dropped audit device, and no limit that the configuration has raised', async () => {
    const raised = configuration.replace(/listener "tcp" \{/, '$&\n  max_json_string_value_length = 33554432');
    expect((await rehearse('vault@1.21.4', raised)).found).toEqual(['audit executable/']);
  });
});
