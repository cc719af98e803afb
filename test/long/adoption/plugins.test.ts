import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ForeignCluster } from '../../support/labs/foreign-cluster.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';
import { realPlugin } from '../../support/labs/plugins.js';

const main = (plugins: string) => (environment: string) =>
  mainOf([{ environment, standbyOf: "'outside'" }], {
    engine: "Engine.openbao('2.7.2')",
    seal: 'Seal.shamir()',
    image: `{ plugins: [${plugins}] }`,
  });

describe('a running cluster of OpenBao whose configuration declares a plugin', () => {
  let lab: Lab;
  let access: LabAccess;
  let old: ForeignCluster;
  let entry: string;

  const adopt = (...args: string[]) =>
    lab.quorate(['adopt', ...args], { input: old.shares.join('\n'), variables: { VAULT_TOKEN: old.token } });
  const join = () => adopt(lab.environment, '--join', old.servers[0].address, '--ca-file', 'ca.pem');

  beforeAll(async () => {
    const { path: file, sha256 } = await realPlugin('totp');
    entry = `{ type: 'secret', name: 'codes', version: 'v2.0.0', command: 'theirs', path: 'plugins/theirs', sha256: '${sha256}' }`;
    lab = Lab.create({ label: 'brought', main: main('') });
    access = new LabAccess(lab);
    const dir = path.join(lab.dir, 'plugins');
    mkdirSync(dir);
    copyFileSync(file, path.join(dir, 'theirs'));
    const stanza = `plugin "secret" "codes" {\ncommand = "theirs"\nversion = "v2.0.0"\nsha256sum = "${sha256}"\n}`;
    old = await ForeignCluster.start({ name: 'openbao', version: '2.7.2' }, `plugin_directory = "${dir}"\n${stanza}\n`);
    await old.auditAnywhere();
    await old.root.mounts.enable('codes', { type: 'codes' });
    await old.root.write('codes/keys/door', { generate: true, issuer: 'tests', account_name: 'door' });
    writeFileSync(path.join(lab.dir, 'ca.pem'), old.authority.pem);
    await lab.deploy();
  }, 1_200_000);
  afterAll(async () => {
    await old?.stop();
    await access?.close();
    await lab?.remove();
  });

  test('is told what to put into the stack, by the look and by the refusal', async () => {
    expect((await adopt('--plan', '--from', old.servers[0].address, '--ca-file', 'ca.pem')).text).toContain(entry);
    const { exitCode, text } = await join();
    expect(exitCode).toBe(1);
    expect(text).toContain(`image: { plugins: [${entry}] }`);
  });

  test('is taken over with that, and its mount reads and writes', async () => {
    writeFileSync(path.join(lab.dir, 'stacks', 'main.ts'), main(entry)(lab.environment));
    await lab.deploy();
    for (const step of [join, () => adopt(lab.environment, '--take-over')]) {
      const { exitCode, text } = await step();
      expect(exitCode, text).toBe(0);
    }
    await old.stop();
    const engine = await access.admin(await access.balancer());
    expect((await engine.read('codes/code/door'))?.['code']).toMatch(/^\d{6}$/);
    await engine.write('codes/keys/gate', { generate: true, issuer: 'tests', account_name: 'gate' });
    expect(await engine.list('codes/keys')).toEqual(['door', 'gate']);
  });
});
