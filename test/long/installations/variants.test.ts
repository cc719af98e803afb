// Each set of servers differs from the typical installation in several ways, and is taken over with the stack of `init`.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import { createServer } from 'node:https';
import { type AddressInfo, connect, createServer as createRelay, type Server as Listener } from 'node:net';
import { pipeline } from 'node:stream';
import { execa } from 'execa';
import { describe, expect, onTestFinished, test } from 'vitest';
import { Authority } from '../../support/engine/authority.js';
import { EmulatedAws } from '../../support/labs/emulated-aws.js';
import { ExistingCluster, fileScript } from '../../support/platforms/hosts/existing-cluster.js';
import { OldClient } from '../../support/platforms/hosts/old-client.js';
import { Takeover } from '../../support/platforms/hosts/takeover.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const engine = { name: 'openbao', version: '2.7.2' } as const;
const ADOPT = 'adopt prod --in-place --yes';
/** An auto-seal needs no shares. */
const NO_SHARES = { input: '' };

/** @returns `ADDRESS:PORT`, which only the rig reaches */
async function serve(listener: Listener, { rig }: Takeover): Promise<string> {
  await once(listener.listen(0, rig.operator), 'listening');
  onTestFinished(() => void listener.close());
  return `${rig.operator}:${(listener.address() as AddressInfo).port}`;
}

async function expectOnlyInStore({ lab }: Takeover, printed: string, secret: string): Promise<void> {
  const search = ['-rlF', '--exclude-dir=node_modules', '--exclude-dir=images', '--', secret, '.'];
  expect((await execa('grep', search, { cwd: lab.dir })).stdout).toMatch(/^\S+\/working\/keys\/seal\S*$/);
  expect(printed).not.toContain(secret);
}

describe.runIf(HAS_RIG)('a takeover in place', { timeout: 1_800_000 }, () => {
  test('grows one OpenBao with a static seal, another port and a directory of HCL and JSON to three servers', async () => {
    const key = randomBytes(32);
    const site = await Takeover.start(async ({ rig }) => {
      await rig.run('one', fileScript('/etc/openbao/seal.key', key.toString('hex')));
      const configuration = `max_lease_ttl = "1000h"
listener "tcp" {
  address       = "127.0.0.1:8100"
  tls_cert_file = "/opt/openbao/tls/openbao-cert.pem"
  tls_key_file  = "/opt/openbao/tls/openbao-key.pem"
}
seal "static" {
  current_key_id = "2026-1"
  current_key    = "file:///etc/openbao/seal.key"
}`;
      return { engine, format: 'directory', port: 8300, names: ['vault.example.com'], configuration };
    }, 1);
    onTestFinished(() => site.stop());
    const [one, two, three] = site.servers;
    expect(await site.init()).toContain(`on ${two.address}, put a certificate for vault.example.com, ${two.address}`);
    const refused = await site.type(ADOPT, NO_SHARES);
    expect.soft(refused.text).toContain(`${three.address} cannot serve ${site.old.layout.certFile}`);
    for (const server of [two, three]) await site.old.issue(server);

    const printed = await site.unnoticed(() => site.succeeds(ADOPT, NO_SHARES));

    expect(printed).toContain('Rehearsed: ');
    await site.expectTakenOver();
    await expectOnlyInStore(site, printed, key.toString('base64'));
    expect((await site.client(three).send('POST', 'app/afterwards', { a: 1 })).status).toBe(204);
    expect(await site.old.client(one).read('sys/mounts/app/tune')).toMatchObject({ max_lease_ttl: 3_600_000 });
    const local = `curl -sS --cacert ${site.old.layout.caFile} https://127.0.0.1:8100/v1/sys/health`;
    expect(await site.rig.run(three.name, local)).toContain('"sealed":false');
    const count = `cat ${site.old.layout.auditLog} 2>/dev/null | grep -c app/afterwards || true`;
    const logged = () => Promise.all(site.servers.map(({ name }) => site.rig.run(name, count)));
    await expect.poll(logged, { timeout: 30_000 }).toContain('2');
  });

  test('keeps five servers without TLS behind a proxy, whose transit token is in the environment', async () => {
    const ca = await Authority.create('Proxy CA');
    let [apiAddr, token] = ['', ''];
    const options = async (site: Takeover) => {
      const { rig, jump, servers } = site;
      const transit = await ExistingCluster.install(rig, [jump], { engine, raft: { performance_multiplier: 1 } });
      await transit.client(jump).mounts.enable('transit', { type: 'transit' });
      await transit.client(jump).write('transit/keys/unseal', {});
      for (const { name } of servers) await rig.run(name, fileScript('/etc/openbao/transit.pem', transit.ca.pem));
      let turn = 0;
      const proxy = createServer(await ca.issue('proxy', [rig.operator]), (asked, answer) => {
        const headers = { ...asked.headers, 'x-forwarded-for': '192.0.2.7' };
        const to = { host: servers[turn++ % servers.length]?.address, port: 8200, path: asked.url };
        const sent = request({ ...to, method: asked.method, headers }, (given) =>
          pipeline(given, answer.writeHead(given.statusCode ?? 502, given.headers), () => undefined),
        );
        asked.pipe(sent).on('error', () => answer.destroy());
      });
      [apiAddr, token] = [`https://${await serve(proxy, site)}`, transit.rootToken];
      const configuration = `seal "transit" {
  address     = "${transit.url(jump)}"
  key_name    = "unseal"
  mount_path  = "transit/"
  tls_ca_cert = "/etc/openbao/transit.pem"
}`;
      const listener = { x_forwarded_for_authorized_addrs: rig.operator, x_forwarded_for_reject_not_present: false };
      return { engine, tls: false, apiAddr, listener, configuration, environment: `BAO_TOKEN=${token}` };
    };
    const site = await Takeover.start(options, 5, 5);
    onTestFinished(() => site.stop());
    const root = site.old.client(site.servers[0]);
    await root.write('auth/token/roles/far', { allowed_policies: ['app'], token_bound_cidrs: ['192.0.2.7'] });
    const bound = String((await root.write('auth/token/create/far', {})).auth?.['client_token']);
    const initialized = await site.init();

    const adopting = site.succeeds(ADOPT, NO_SHARES);
    expect(await new OldClient(apiAddr, ca.pem, bound).writing(adopting)).toMatchObject({ lost: [], refused: [] });

    expect(await adopting).toContain('Rehearsed: ');
    await site.expectTakenOver();
    await expectOnlyInStore(site, initialized + (await adopting), token);
    await expect(root.withToken(bound).write('app/direct', { a: 1 })).rejects.toMatchObject({ status: 403 });
  });

  test('keeps a single Vault whose access key for AWS KMS is in its configuration', async () => {
    const [aws, secret] = [await EmulatedAws.start(), randomBytes(20).toString('hex')];
    onTestFinished(() => aws.stop());
    const options = async (site: Takeover) => {
      const port = Number(new URL(aws.url).port);
      const relay = createRelay((socket) => void pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined));
      const { keyId, region, endpoint } = await aws.sealKey(`http://${await serve(relay, site)}`);
      const configuration = `seal "awskms" {
  region     = "${region}"
  kms_key_id = "${keyId}"
  endpoint   = "${endpoint}"
  access_key = "tests"
  secret_key = "${secret}"
}`;
      return { configuration, environment: 'AWS_EC2_METADATA_DISABLED=true' };
    };
    const site = await Takeover.start(options, 1, 1);
    onTestFinished(() => site.stop());
    const initialized = await site.init();

    const printed = await site.unnoticed(() => site.succeeds(ADOPT, NO_SHARES));

    expect(printed).toContain('Rehearsed: ');
    await site.expectTakenOver();
    await expectOnlyInStore(site, initialized + printed, secret);
  });
});
