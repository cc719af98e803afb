import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { AgentClient, newSshKeyPair } from '../../../src/channel/index.js';
import { userData } from '../../../src/constructs/aws/machines.js';
import { bundle, decryptMessage, ensureKeyPair, FileSigner, WorkingStore } from '../../../src/custody/index.js';
import { acquireEngine, EngineClient } from '../../../src/engine/index.js';
import { readImageInputs } from '../../../src/image/index.js';
import { cacheDirectory } from '../../../src/lib/cache-directory.js';
import { Ec2Client } from '../../../src/platforms/aws/client/client.js';
import { bakeOnEc2 } from '../../../src/platforms/aws/image/bake.js';
import { REAL_TIME, type Time } from '../../../src/platforms/aws/image/time.js';
import { MachineRegistry } from '../../../src/platforms/machine-registry.js';
import { CONFIGURATION } from '../../support/agent/machine.js';
import { PINNED } from '../../support/platforms/aws/image/model-ec2.js';
import { type Guest, VirtualEc2 } from '../../support/qemu/virtual-ec2.js';
import { HAS_QEMU } from '../../support/qemu/virtual-machine.js';
import { MemoryStore } from '../../support/state/memory-store.js';
import { until } from '../../support/until.js';

const ASSETS = resolve('dist/assets');
const ENGINE = { name: 'openbao', version: '2.7.2' } as const;
const LOCATION = {
  subnetId: undefined,
  securityGroupIds: [],
  instanceType: 'm6i.large',
  publicAddress: false,
  tags: {},
};
const COMPANY = { resolver: '10.9.0.2', domain: 'corp.example', login: '10.9.0.80' };
const AMAZON = { resolver: '169.254.169.253', kms: '10.20.0.200' };
const KMS = 'kms.eu-west-1.amazonaws.com';
const LOGIN = `login.${COMPANY.domain}`;
const STEP_MS = 20 * 60_000;

/** The deadlines of a bake are made for real processors. */
const SLOW_TIME: Time = { ...REAL_TIME, now: () => performance.timeOrigin + performance.now() / 3 };

/** Repeats a call that an emulated processor may answer too late. */
const repeated = <T>(what: string, call: () => Promise<T>) =>
  until(what, () => call().catch((error: unknown) => delay(2_000, { not: error })), STEP_MS);

describe.runIf(HAS_QEMU)("an image baked on Debian's system for EC2", { timeout: 2 * STEP_MS }, () => {
  const { signal } = new AbortController();
  const began = performance.now();
  const progress = (line: string) =>
    void process.stdout.write(`${Math.round((performance.now() - began) / 1000)} s: ${line}\n`);
  const askedOfLogin: string[] = [];
  let dir: string;
  let ec2: VirtualEc2;
  let platformClient: Ec2Client;
  let builder: Guest;
  let node: Guest;
  let id: string;
  let agent: AgentClient;
  let engine: EngineClient;
  const dial = (address: string) => ec2.guest(address).network.dial();

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'quorate-vm-'));
    ec2 = new VirtualEc2(SLOW_TIME, dir, {
      resolvers: [COMPANY.resolver],
      domain: COMPANY.domain,
      equip: async (network) => {
        await network.resolve(COMPANY.resolver, { [LOGIN]: COMPANY.login });
        // To the public the company's name has another address.
        await network.resolve(AMAZON.resolver, { [KMS]: AMAZON.kms, [LOGIN]: '192.0.2.1' });
        await network.serve(COMPANY.login, ({ url = '' }, response) => {
          askedOfLogin.push(url);
          response.setHeader('content-type', 'application/json').end(JSON.stringify({ issuer: `http://${LOGIN}` }));
        });
      },
    });
    await boot(await bake());
  }, 6 * STEP_MS);
  afterAll(async () => {
    await engine?.close();
    // Without an agent the set-up has failed, and the console tells why.
    if (!agent) progress((await ec2.guests.at(-1)?.machine.console())?.slice(-8_000) ?? 'no machine was started');
    for (const { network } of ec2.guests) await network.close();
    rmSync(dir, { recursive: true, force: true });
  });

  it('had a builder that took its user data from the metadata service, and shut down when asked', async () => {
    const console = await builder.machine.console();
    expect(console).toMatch(/Cloud-init .* finished .* DataSourceEc2/);
    expect(console).toContain(`root@${builder.hostName}`);
    expect(console).toContain('reboot: Power down');
    expect(ec2.alive().map((instance) => instance.id)).toEqual([node.id]);
  });

  it('answers over SSH with the host key on its console, and knows who it is', async () => {
    const { identity } = await repeated('the agent answers', () => agent.status());
    expect(identity).toMatchObject({ machine_id: id, address: node.address, zone: 'eu-west-1a' });
    expect(await node.machine.console()).not.toMatch(/Serial Getty/);
  });

  it('starts every unit at the first attempt, and the packet filter before the network', expectCleanBoot);

  it('grows its file system to the size of its volume', async () => {
    const size = await node.machine.run('findmnt --bytes --noheadings --output SIZE /');
    expect(Number(size) / 2 ** 30).toBeGreaterThan(48);
  });

  it('has the host name that DHCP gives it, and nothing that names its builder', async () => {
    expect(await node.machine.run('hostname')).toBe(node.hostName);
    const traces = `-e ${builder.hostName} -e ${builder.id} -e ${builder.machine.mac}`;
    await node.machine.run(`echo ${builder.id} > /var/log/planted`);
    expect(await node.machine.run(`grep -rlF ${traces} /etc /root /home /var/lib /var/log`)).toBe('/var/log/planted');
  });

  it("runs an engine that resolves a company's names with the resolver that DHCP names", async () => {
    const root = await found();
    progress('the engine leads');
    await root.write('sys/auth/jwt', { type: 'jwt' });
    await repeated('the engine finds it', () =>
      root.write('auth/jwt/config', { oidc_discovery_url: `http://${LOGIN}` }),
    );
    expect(askedOfLogin).toContain('/.well-known/openid-configuration');
    expect(await node.machine.run('getent ahostsv4 login')).toContain(COMPANY.login);
  });

  it("asks Amazon's resolver when a security group keeps it from the company's", async () => {
    const rule = `type filter hook input priority 0; ip daddr ${COMPANY.resolver} drop;`;
    await node.network.run(`nft 'add table ip closed; add chain ip closed input { ${rule} }'`);
    expect(await node.machine.run(`getent ahostsv4 ${KMS}`)).toContain(AMAZON.kms);
  });

  it('comes back after a stop with its host key and its data', async () => {
    await ec2.stop(node.id);
    await ec2.start(node.id);
    await repeated('a deploy meets it', () => platformClient.meet(id, signal));
    expect(await repeated('the engine answers', () => engine.health())).toMatchObject({ code: 503 });
    await expectCleanBoot();
  });

  async function expectCleanBoot(): Promise<void> {
    const { machine } = node;
    expect(await machine.run('systemctl is-system-running --wait; systemctl --failed --no-legend')).toBe('running');
    expect(await machine.console()).not.toMatch(/ordering cycle/i);
    const shown = async (property: string, units: string) =>
      (await machine.run(`systemctl show --value --property=${property} ${units}`)).split(/\s+/).map(Number);
    expect(await shown('NRestarts', 'ssh quorate-agent quorate-engine')).toEqual([0, 0, 0]);
    const units = 'nftables systemd-networkd systemd-networkd-wait-online quorate-prepare ssh';
    const times = await shown('ActiveEnterTimestampMonotonic', units);
    expect(times.filter((time) => time > 0)).toHaveLength(5);
    expect(times).toEqual(times.toSorted((a, b) => a - b));
  }

  async function bake() {
    const script = "systemctl list-timers --no-legend | grep 'run-.*timer'";
    const provision = [{ name: 'find the timer that ends an abandoned builder', script }];
    const baked = await bakeOnEc2({
      ec2,
      copies: [],
      location: { ...LOCATION, dial },
      base: PINNED,
      images: join(dir, 'images'),
      cache: cacheDirectory(),
      assets: ASSETS,
      inputs: readImageInputs(ASSETS, 'ami', { ...ENGINE, sha256: null }, { base: null, provision }),
      provision,
      acquire: () => acquireEngine(ENGINE, { enginesDir: join(ASSETS, 'engines'), policy: 'lab' }),
      signal,
      progress,
      time: SLOW_TIME,
    });
    builder = ec2.guest(ec2.address);
    return baked;
  }

  /** Launches an instance as the stack does, and meets it as a deploy does. */
  async function boot({ imageId, digest }: { imageId: string; digest: string }): Promise<void> {
    progress('boot a node');
    const operator = await newSshKeyPair('operator');
    const access = { operator_key: operator.publicKey, operators: ['10.20.0.1/32'], members: [], balancers: [] };
    const account = { region: ec2.region, engine_role: 'arn:aws:iam::123456789012:role/engine' };
    const instance = await ec2.launch({
      ...LOCATION,
      clientToken: 'node',
      imageId,
      rootDevice: '/dev/xvda',
      rootSize: 50,
      userData: userData({ environment: 'prod', role: 'member', slot: 'a', image: digest, access, account }),
      tags: { 'quorate:environment': 'prod', 'quorate:slot': 'a', 'quorate:image': digest },
    });
    node = ec2.guest(instance.id);
    id = `a-${instance.id.slice(-8)}`;
    const [groups, registry] = [{ targetsOf: async () => null }, new MachineRegistry(new MemoryStore())];
    platformClient = new Ec2Client({
      environment: 'prod',
      ec2,
      groups,
      registry,
      operatorKey: async () => operator.privateKey,
      dial,
    });
    await repeated('a deploy meets it', () => platformClient.meet(id, signal));
    agent = new AgentClient(await platformClient.channel(id));
    progress('its agent answers');
  }

  /** Bootstraps a cluster of this one node. Returns a client with the root token. */
  async function found(): Promise<EngineClient> {
    const { address } = node;
    const working = new WorkingStore(new MemoryStore());
    const signer = new FileSigner(working, 'prod');
    await signer.prepare();
    const { server, client } = await signer.authorities();
    const { csr } = await repeated('it asks for a certificate', () => agent.certificateRequest());
    const identity = { machine_id: id, address, cluster_name: 'vault', balancer_address: null };
    const { certificate } = await signer.signServer(csr, identity);
    const enrolment = { certificate, server_ca: bundle(server), client_ca: bundle(client) };
    await repeated('it is enrolled', () => agent.enrol(enrolment));
    const configuration = { ...CONFIGURATION, engine: ENGINE, peers: [], autopilot_interval_ms: 10_000 };
    await repeated('it is configured', () => agent.configure({ configuration }));
    const { dialEngine } = platformClient;
    const way = { tls: { ca: bundle(server) }, dial: dialEngine ? () => dialEngine(address) : undefined };
    engine = new EngineClient({ address: `https://${address}:8200`, deadlineMs: 120_000, ...way });
    const holder = await ensureKeyPair(working, 'lab');
    const keys = { shares: 1, threshold: 1, recipients: [holder.public], root_recipient: holder.public };
    const reply = await repeated('it is initialized', () =>
      agent.initialize({ operation: 'init', seal: 'shamir', ...keys }),
    );
    const key = await decryptMessage(reply.shares[0] ?? '', holder);
    await repeated('it is opened', () => agent.open());
    await repeated('it is unsealed', () => agent.unseal({ key }));
    await repeated('it leads', async () => void expect(await engine.health()).toMatchObject({ code: 200 }));
    return engine.withToken(await decryptMessage(reply.root_token, holder));
  }
});
