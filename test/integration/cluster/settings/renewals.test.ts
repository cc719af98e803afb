import { KeyObject } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:tls';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { settingsOf } from '../../../../src/cluster/settings/reconcile.js';
import { mend } from '../../../../src/cluster/settings/setting.js';
import { membersOf } from '../../../../src/cluster/spec/cluster-spec.js';
import { FileSigner, isBoundTo, namesOfAll, operatorIdentityFor, WorkingStore } from '../../../../src/custody/index.js';
import type { EngineClient } from '../../../../src/engine/index.js';
import { CERTIFICATE_MOUNT, RENEWAL_MOUNT } from '../../../../src/schema/index.js';
import { spec } from '../../../support/cluster/spec/example.js';
import { CustodyEngine } from '../../../support/custody/custody-engine.js';
import { certificateRequest } from '../../../support/custody/request.js';
import { type StolenIssuer, stolenIssuer } from '../../../support/custody/stolen-issuer.js';
import { HAS_VAULT } from '../../../support/engine/test-engine.js';
import { MemoryStore } from '../../../support/state/memory-store.js';
import { until } from '../../../support/until.js';

/** The only member of a {@link CustodyEngine}. */
const MEMBER = 'a-1a2b3c4d';
/** Machines that there were before. */
const FORMER = ['b-0f000001', 'c-0f000002'];

describe.runIf(HAS_VAULT)('the issuer of a cluster on a real engine', () => {
  const working = new WorkingStore(new MemoryStore());
  const signer = new FileSigner(working, 'lab');
  const clients: EngineClient[] = [];
  const wanted = spec([MEMBER]);
  const nodesOf = (of: typeof wanted) =>
    membersOf(of).map(({ machine_id, address }) => ({
      machine_id,
      address,
      cluster_name: of.name,
      balancer_address: of.balancer_address,
    }));
  let engine: CustodyEngine;
  let root: EngineClient;

  const as = (credential?: { certificate: string; key: string }) => {
    const client = engine.client(credential);
    clients.push(client);
    return client;
  };
  const keep = async (of = wanted) => {
    const reported: string[] = [];
    const all = await settingsOf(of, signer, { policies: [], auth_methods: [] });
    // The audit device writes into a directory that only an agent makes.
    const settings = all.filter(({ what }) => !what.startsWith('audit device'));
    await mend(root, settings, (what) => reported.push(what));
    return reported;
  };
  const present = async () => String((await root.read(`${RENEWAL_MOUNT}/cert/ca`))?.['certificate']);
  const login = async (stolen: StolenIssuer, names: readonly string[], role = 'agent', commonName = MEMBER) => {
    const client = as(
      await stolen.forge(
        commonName,
        names.map((value) => ({ type: 'dns' as const, value })),
      ),
    );
    return await client
      .cert(CERTIFICATE_MOUNT)
      .login(role)
      .then(
        () => 'let in',
        ({ status, message }: { status: number; message: string }) => `${status} ${message}`,
      );
  };

  beforeAll(async () => {
    await signer.prepare();
    engine = await CustodyEngine.start(signer, '127.64.202.2');
    const stranger = as();
    const protection = 'plaintext';
    const { sharesBase64, rootToken } = await stranger.init({ kind: 'unseal', shares: 1, threshold: 1, protection });
    await stranger.unseal({ key: sharesBase64[0] ?? '' });
    await until('the node leads', async () => ((await stranger.health()).code === 200 ? true : { not: 'not yet' }));
    root = stranger.withToken(rootToken);
  }, 600_000);
  afterAll(async () => {
    for (const client of clients) await client.close();
    await engine?.stop();
  });

  test('may sign only for wanted nodes, and is replaced when they change, so that no former key stays', async () => {
    await keep();
    expect(await isBoundTo(await present(), namesOfAll(nodesOf(wanted)))).toBe(true);
    expect(await keep()).toEqual([]);
    const others = spec([MEMBER, ...FORMER]);
    expect(await keep(others)).toContain(`issuer ${RENEWAL_MOUNT} is limited to another set of nodes`);
    expect(await isBoundTo(await present(), namesOfAll(nodesOf(others)))).toBe(true);
    expect(await root.list(`${RENEWAL_MOUNT}/issuers`)).toHaveLength(1);
    expect(await root.list(`${RENEWAL_MOUNT}/keys`)).toHaveLength(1);
    await keep();
  });

  test('replaces one from an earlier release, which may sign for anybody', async () => {
    const made = await root.write(`${RENEWAL_MOUNT}/root/generate/internal`, { common_name: 'free', key_type: 'ec' });
    await root.write(`${RENEWAL_MOUNT}/config/issuers`, { default: made.data?.['issuer_id'] });
    expect(await keep()).toContain(`issuer ${RENEWAL_MOUNT} is under another CA`);
    expect(await root.list(`${RENEWAL_MOUNT}/keys`)).toHaveLength(1);
  });

  test('signs a certificate for a node’s own names, with which the node can log in', async () => {
    const own = as(engine.node);
    const { client_token } = await own.cert(CERTIFICATE_MOUNT).login(`quorate-node-${MEMBER}`);
    expect(client_token).toBeTruthy();
    expect((await own.cert(CERTIFICATE_MOUNT).login('agent')).client_token).toBeTruthy();
  });

  test('keeps renewing the certificate of a member that the stack no longer has, and of no other such node', async () => {
    await keep(spec([MEMBER, ...FORMER]));
    const replaced = spec(['a-2f000001']);
    await keep(replaced);
    expect(await keep(replaced)).toEqual([]);
    expect((await root.list(`${RENEWAL_MOUNT}/roles`)).toSorted()).toEqual([MEMBER, 'a-2f000001']);
    expect((await as(engine.node).cert(CERTIFICATE_MOUNT).login(`quorate-node-${MEMBER}`)).client_token).toBeTruthy();
    const member = nodesOf(wanted).map((node) => ({ ...node, address: '127.64.202.2' }));
    expect(await isBoundTo(await present(), namesOfAll([...member, ...nodesOf(replaced)]))).toBe(true);
  });

  test('lets nobody log in after it was stolen, once the next rollout has dropped the nodes of its time', async () => {
    const stolen = await stolenIssuer(signer, nodesOf(spec(FORMER)));
    await keep(spec([MEMBER, ...FORMER]));
    expect(await login(stolen, FORMER)).toBe('let in');
    await keep(spec([MEMBER, 'b-1f000003']));
    expect(await login(stolen, FORMER)).toMatch(/^400 /);
    expect(await login(stolen, [MEMBER])).toMatch(/^500 .*not permitted by any constraint/s);
    expect(await login(stolen, [])).toMatch(/^400 /);
    const renewal = `quorate-node-${MEMBER}`;
    expect(await login(stolen, [MEMBER], renewal)).toMatch(/^500 .*not permitted by any constraint/s);
    expect(await login(stolen, [], renewal)).toMatch(/^400 /);
  });

  test('cannot fake a server of another name for a client written in Go after it was stolen', async () => {
    const stolen = await stolenIssuer(signer, nodesOf(wanted));
    const forged = await stolen.forge('payments', [{ type: 'dns', value: 'payments.example.test' }]);
    const server = createServer({ cert: forged.certificate, key: forged.key }, (socket) => socket.end()).listen(
      0,
      '127.64.202.2',
    );
    onTestFinished(() => void server.close());
    server.on('tlsClientError', () => {});
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const operator = await operatorIdentityFor('observer', working, signer);
    const address = `-address=https://127.64.202.2:${port}`;
    const failure = engine.stock(operator, 'read', address, '-tls-server-name=payments.example.test', 'sys/health');
    await expect(failure).rejects.toThrow(/not permitted by any constraint/);
  });

  test('does not let the seal server of a lab log in as a node, whatever else its certificate says', async () => {
    const enter = async (kind: 'seal' | undefined, machine_id: string) => {
      const { csr, keys } = await certificateRequest();
      const identity = { machine_id, address: '127.64.202.3', cluster_name: 'lab-seal', balancer_address: null, kind };
      const { certificate } = await signer.signServer(csr, identity);
      const key = KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' }).toString();
      return await as({ certificate, key })
        .cert(CERTIFICATE_MOUNT)
        .login('agent')
        .then(
          () => 'let in',
          ({ status }) => status,
        );
    };
    expect(await enter('seal', MEMBER)).toBe(400);
    // A certificate of an earlier release: with the organizational unit of nodes, and a name that no node has.
    expect(await enter(undefined, 'seal-1a2b3c4d')).toBe(400);
    expect(await enter(undefined, MEMBER)).toBe('let in');
  });
});
