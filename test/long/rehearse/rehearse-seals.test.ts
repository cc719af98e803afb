import { randomBytes, randomUUID } from 'node:crypto';
import { copyFileSync, mkdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { pluginStanzas } from '../../../src/engine/index.js';
import { sealPlugin } from '../../support/agent/seal-plugins.js';
import { Authority } from '../../support/engine/authority.js';
import { EmulatedAws } from '../../support/labs/emulated-aws.js';
import { Laptop, Original, programs } from '../../support/rehearse/laptop.js';
import { SOAK } from '../../support/soak.js';

describe('a rehearsal', () => {
  let laptop: Laptop;
  let vaults: string[];
  const started = async (release: string, hcl?: string) => {
    const original = await Original.start(release, hcl);
    onTestFinished(() => original.server.stop());
    return original;
  };

  beforeAll(async () => {
    laptop = await Laptop.open();
    vaults = await programs('vault@1.21.4', 'vault@2.0.1');
  });
  afterAll(() => laptop.close());

  test('is unsealed by a transit server, and cannot tell with a token that only takes snapshots', async () => {
    const transit = await started('openbao@2.7.2');
    await transit.root.mounts.enable('transit', { type: 'transit' });
    for (const key of ['unseal', 'other']) await transit.root.write(`transit/keys/${key}`, {});
    const seal = {
      address: transit.server.address,
      key_name: 'unseal',
      mount_path: 'transit',
      tls_ca_cert: transit.caFile,
    };
    const lines = Object.entries({ ...seal, token: transit.token }).map(([name, value]) => `${name} = "${value}"`);
    const original = await started('vault@1.21.4', `seal "transit" {\n${lines.join('\n')}\n}`);
    await original.fill(randomUUID());
    laptop.write('vault.json', JSON.stringify({ seal: [{ transit: seal }] }));
    laptop.write('other.json', JSON.stringify({ seal: { transit: { ...seal, key_name: 'other' } } }));
    laptop.write('token', `${transit.token}\r\n`);
    const args = [
      '--from',
      original.server.address,
      '--ca-file',
      original.caFile,
      '--to',
      'vault@2.0.1',
      '--credentials',
      'token',
      ...vaults,
    ];
    const env = { VAULT_TOKEN: original.token };

    const report = await laptop.report([...args, '--config', 'vault.json'], { env });
    expect(report).toMatchObject({
      exitCode: 0,
      verdict: 'works',
      fence: { reaches: [new URL(transit.server.address).host] },
    });
    expect(report.printed).not.toContain(transit.token);

    const wrong = await laptop.rehearse([...args, '--config', 'other.json'], { env });
    expect([wrong.exitCode, wrong.all]).toEqual([2, expect.stringContaining('specify the key of this cluster')]);

    await original.root.policies.put('backup', 'path "sys/storage/raft/snapshot" { capabilities = ["read"] }');
    const { client_token } = await original.root.token.create({ policies: ['backup'] });
    const blind = await laptop.report([...args, '--config', 'vault.json'], { env: { VAULT_TOKEN: client_token } });
    expect(blind).toMatchObject({ exitCode: 2, verdict: 'unknown' });
    expect(blind.untried.map(({ subject }) => subject)).toContain('sys/mounts');
  });

  test('is unsealed by a key of an emulated AWS KMS, which OpenBao 2.7 can only use with a plugin', {
    timeout: 1_800_000,
  }, async () => {
    const aws = await EmulatedAws.start();
    onTestFinished(() => aws.stop());
    const { keyId, region, endpoint, credentialsFile = '' } = await aws.sealKey();
    const stanza = (more: string) =>
      `seal "awskms" {\n kms_key_id = "${keyId}"\n region = "${region}"\n endpoint = "${endpoint}"\n${more}}\n`;
    const original = await started('vault@1.21.4', stanza(`shared_creds_filename = "${credentialsFile}"\n`));
    await original.snapshot(laptop.path('kms.snap'));
    const args = [
      '--snapshot',
      'kms.snap',
      '--config',
      laptop.write('kms.hcl', stanza('')),
      '--credentials',
      credentialsFile,
    ];
    const report = await laptop.report([...args, '--via', 'vault@2.0.1', '--to', 'openbao@2.7.2', ...vaults], {
      input: original.shares.join('\n'),
    });
    expect(report.runs.map(({ restart_ms }) => restart_ms !== null)).toEqual([true, true, false]);
    expect(report.breaks).toMatchObject([
      { kind: 'start', release: 'openbao@2.7.2', cure: expect.stringContaining('plugin "kms" "awskms"') },
    ]);

    const plugin = await sealPlugin('awskms');
    mkdirSync(laptop.path('plugins'));
    copyFileSync(plugin.file, laptop.path('plugins/awskms'));
    const fixed = `${stanza('')}${pluginStanzas([{ ...plugin, file: 'plugins/awskms' }])}`;
    laptop.write('kms.hcl', fixed);
    const again = await laptop.report([...args, '--to', 'openbao@2.7.2', ...vaults], {
      input: original.shares.join('\n'),
    });
    expect(again).toMatchObject({ verdict: 'works', breaks: [], to: 'openbao@2.7.2' });
  });

  test('leaves out audit devices of which none works behind the fence, and tries a login by certificate', async () => {
    const original = await started('vault@1.21.4');
    const clients = await Authority.create('clients');
    const { cert, key } = await clients.issue('web');
    await original.root.auth.enable('cert', { type: 'cert' });
    await original.root.write('auth/cert/certs/web', { certificate: clients.pem, token_policies: 'web' });
    const collector = createServer((client) => void client.on('error', () => undefined).resume()).listen(
      laptop.path('audit.sock'),
    );
    onTestFinished(() => void collector.close());
    await original.root.audit.enable('socket', {
      type: 'socket',
      options: { address: laptop.path('audit.sock'), socket_type: 'unix' },
    });
    await original.snapshot(laptop.path('audited.snap'));
    laptop.write(
      'logins.json',
      JSON.stringify({
        'auth/cert/login': { client_cert: laptop.write('web.crt', cert), client_key: laptop.write('web.key', key) },
      }),
    );
    const args = ['--snapshot', 'audited.snap', '--to', 'vault@2.0.1', '--logins', 'logins.json', ...vaults];
    const report = await laptop.report(args, { input: original.shares.join('\n') });
    expect(report).toMatchObject({ verdict: 'works', tried: { login: 1 } });
    expect(report.untried).toContainEqual(expect.objectContaining({ kind: 'audit' }));
  });

  const megabytes = SOAK ? 1_000 : 100;
  test(`takes a store of ${megabytes} MB`, { timeout: 1_800_000 }, async () => {
    const original = await started('openbao@2.6.2');
    await original.root.mounts.enable('bulk', { type: 'kv' });
    const numbers = Array.from({ length: 2 * megabytes }, (_, number) => number).values();
    const fill = async () => {
      for (const number of numbers)
        await original.root.write(
          `bulk/${number}`,
          { value: randomBytes(375_000).toString('base64') },
          { deadlineMs: 100_000 },
        );
    };
    await Promise.all([fill(), fill(), fill(), fill()]);
    await original.snapshot(laptop.path('large.snap'));
    await original.server.kill();
    const began = Date.now();
    const report = await laptop.report(['--snapshot', 'large.snap', '--to', 'openbao@2.7.2'], {
      input: original.shares.join('\n'),
    });
    process.stdout.write(`${megabytes} MB rehearsed in ${Date.now() - began} ms: ${JSON.stringify(report.runs)}\n`);
    expect(report).toMatchObject({ verdict: 'works', tried: { secret: 1 } });
    expect(report.snapshot.bytes).toBeGreaterThan(megabytes * 1e6);
    expect(laptop.leftovers()).toEqual([]);
  });
});
