import { randomInt } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Authority } from '../../support/engine/authority.js';
import { RunningEngine } from '../../support/engine/running-engine.js';
import { byHand, type InitReply } from '../../support/labs/by-hand.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { blocksOf } from '../../support/manual/pages.js';
import { CONSUL, Laptop, programs } from '../../support/rehearse/laptop.js';
import { until } from '../../support/until.js';

const HOST = `127.98.${randomInt(256)}.${randomInt(1, 255)}`;
const STORAGE = `storage "consul" {\n  address = "${HOST}:8500"\n  path = "vault/"\n}\n`;

describe.runIf(CONSUL)('a Vault on Consul storage, moved by the commands of the guide', () => {
  let laptop: Laptop;
  let consul: PromiseLike<unknown> & { kill(): boolean };
  let old: RunningEngine;
  let keys: InitReply;
  let lab: Lab | undefined;

  beforeAll(async () => {
    laptop = await Laptop.open();
    const settings = ['-hcl', 'disable_update_check = true', '-bind', HOST, '-client', HOST];
    consul = execa(join(CONSUL ?? '', 'consul'), ['agent', '-dev', ...settings], { reject: false, stdio: 'ignore' });
    const leader = () =>
      fetch(`http://${HOST}:8500/v1/status/leader`).then(
        (answer) => answer.text(),
        () => '',
      );
    await until('Consul has a leader', async () => (await leader()).includes(HOST) || { not: 'yet' });
    old = await RunningEngine.start(await Authority.create('by hand'), HOST, 'vault-1', { storage: STORAGE });
    keys = (await byHand(old)).keys;
  });
  afterAll(async () => {
    await old?.stop();
    consul?.kill();
    await consul;
    await lab?.remove();
    laptop?.close();
  });

  /** The first block of the guide with these words, for this server. */
  const guide = (language: string, words: string) =>
    (blocksOf('guides/adopt', language).find((block) => block.includes(words)) ?? 'false')
      .replaceAll('/var/lib/vault', join(old.home, 'vault'))
      .replaceAll(/vault\.example\.com|127\.0\.0\.1/g, HOST);
  const run = (commands: string) => {
    const env = { VAULT_ADDR: old.address, VAULT_CACERT: 'ca.pem', VAULT_TOKEN: keys.rootToken, HOME: old.home };
    return execa('sh', ['-ec', `vault() { "${old.binary}" "$@"; }\n${commands}`], { cwd: old.home, env });
  };
  const shares = () => ({ input: keys.shares.slice(0, 3).join('\n') });

  test('is told to migrate first', async () => {
    const args = ['--from', old.address, '--ca-file', join(old.home, 'ca.pem'), '--to', 'vault@2.0.1'];
    const { exitCode, all } = await laptop.rehearse(args, { env: { VAULT_TOKEN: keys.rootToken } });
    expect([exitCode, all]).toEqual([2, expect.stringMatching(/is consul, which has no snapshots.*operator migrate/s)]);
  });

  test('serves from Raft after `operator migrate`', async () => {
    await old.kill();
    const migration = guide('hcl', 'storage_destination').replace(
      /storage_source "file" \{[^}]*\}/,
      guide('hcl', '"consul"'),
    );
    writeFileSync(join(old.home, 'migrate.hcl'), migration);
    await run(guide('sh', 'operator migrate'));
    const file = join(old.home, 'engine.hcl');
    const rest = readFileSync(file, 'utf8').replaceAll(/^(cluster_addr|disable_mlock) .*\n/gm, '');
    writeFileSync(file, rest.replace(STORAGE, guide('hcl', 'storage "raft"')));
    await old.start();
    for (const key of keys.shares.slice(0, 3)) await old.client.unseal({ key });
    await until('it leads', async () => (await old.client.health()).code === 200 || { not: 'yet' });
    expect((await old.client.sealStatus()).storage_type).toBe('raft');
    await run(guide('sh', 'snapshot save').split('\n')[0] ?? '');
    await old.kill();
  });

  test('is rehearsed', async () => {
    const args = [
      '--snapshot',
      join(old.home, 'vault.snap'),
      '--config',
      join(old.home, 'engine.hcl'),
      '--to',
      'vault@2.0.1',
    ];
    const report = await laptop.report([...args, ...(await programs('vault@1.21.4', 'vault@2.0.1'))], shares());
    expect(report).toMatchObject({ verdict: 'works', from: 'vault@1.21.4', tried: { secret: 1, role: 1 } });
  });

  test('is adopted with its data', async () => {
    lab = Lab.create({
      label: 'consul',
      variables: { QUORATE_LAB_ENGINE: 'vault@1.21.4', QUORATE_LAB_SEAL: 'shamir', QUORATE_LAB_STANDBY_OF: 'outside' },
    });
    await lab.deploy();
    const { exitCode, text } = await lab.quorate(
      ['adopt', lab.environment, '--snapshot', join(old.home, 'vault.snap')],
      shares(),
    );
    expect(exitCode, text).toBe(0);
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 3 });
    const access = new LabAccess(lab);
    const admin = await access.admin(await access.balancer());
    expect(
      (
        await admin
          .kv2('secret')
          .get('app/db')
          .finally(() => access.close())
      )?.data,
    ).toEqual({ password: 'kept' });
  });
});
