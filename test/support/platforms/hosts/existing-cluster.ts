// An ordinary Vault or OpenBao on stock servers, with the unit, user and directories of the vendor's package.
import { existsSync, readdirSync } from 'node:fs';
import { copyFile, link } from 'node:fs/promises';
import { join } from 'node:path';
import { acquireEngine, EngineClient } from '../../../../src/engine/index.js';
import { quotedWord } from '../../../../src/lib/index.js';
import type { EngineRelease } from '../../../../src/schema/index.js';
import { Authority } from '../../engine/authority.js';
import type { Rig } from '../../stock/rig.js';
import { until } from '../../until.js';
import type { Server } from './servers.js';

type Attributes = Readonly<Record<string, string | number | boolean>>;

/** How an installation differs from the typical one. */
export interface ExistingOptions {
  /** @default Vault 1.21.4 */
  readonly engine?: EngineRelease;
  /** `directory` splits the configuration over files in HCL and JSON. @default 'hcl', one file */
  readonly format?: 'hcl' | 'directory';
  /** @default true: a company CA, and one certificate per server */
  readonly tls?: boolean;
  /** @default 8200 */
  readonly port?: number;
  /** Whether the port has a second listener on 127.0.0.1, without TLS. @default false */
  readonly plainLoopback?: boolean;
  /** Of a proxy or load balancer. @default each server's own URL */
  readonly apiAddr?: string;
  /** Further DNS names in every certificate. @default none */
  readonly names?: readonly string[];
  /** Further attributes of the listener and of the storage. @default none */
  readonly listener?: Attributes;
  readonly raft?: Attributes;
  /** Further HCL, for example a seal. @default none: Shamir */
  readonly configuration?: string;
  /** Lines of the unit's environment file. @default none */
  readonly environment?: string;
}

const LAYOUTS = {
  vault: { binary: 'vault', etc: '/etc/vault.d' },
  openbao: { binary: 'bao', etc: '/etc/openbao' },
};

function layoutOf({ name }: EngineRelease) {
  const { binary, etc } = LAYOUTS[name];
  const tls = `/opt/${name}/tls`;
  return {
    ...{ binary, etc, user: name, unit: `${name}.service`, data: `/opt/${name}/data` },
    ...{ config: `${etc}/${name}.hcl`, envFile: `${etc}/${name}.env`, auditLog: `/var/log/${name}/audit.log` },
    ...{ certFile: `${tls}/${name}-cert.pem`, keyFile: `${tls}/${name}-key.pem`, caFile: `${tls}/${name}-ca.pem` },
  };
}

/** Shell text that writes a file, and creates its directory. */
export const fileScript = (path: string, text: string) =>
  `mkdir -p "$(dirname ${path})"; printf %s ${quotedWord(text)} > ${path}`;

const hcl = (attributes: Attributes) =>
  Object.entries(attributes)
    .map(([name, value]) => `${name} = ${JSON.stringify(value)}\n`)
    .join('');

/** A cluster that Quorate did not create: Raft with `retry_join`, 3 of 5 shares, and a file audit device. */
export class ExistingCluster {
  readonly engine: EngineRelease;
  readonly layout: ReturnType<typeof layoutOf>;
  readonly port: number;
  rootToken = '';
  /** All five: unseal shares, or with an auto-seal recovery shares. */
  shares: readonly string[] = [];

  private constructor(
    private readonly rig: Rig,
    readonly servers: readonly Server[],
    readonly ca: Authority,
    private readonly options: ExistingOptions,
  ) {
    this.engine = options.engine ?? { name: 'vault', version: '1.21.4' };
    this.layout = layoutOf(this.engine);
    this.port = options.port ?? 8200;
  }

  /** Returns when all are healthy voters. The first server is the leader, and node ids are the servers' names. */
  static async install(rig: Rig, servers: readonly Server[], options: ExistingOptions = {}): Promise<ExistingCluster> {
    const cluster = new ExistingCluster(rig, servers, await Authority.create('Company CA'), options);
    const { path } = await acquireEngine(cluster.engine, { policy: 'lab' });
    await Promise.all(servers.map((server) => cluster.#installOn(server, path)));
    await cluster.#initialize();
    return cluster;
  }

  url({ address }: Server): string {
    return `${this.options.tls === false ? 'http' : 'https'}://${address}:${this.port}`;
  }

  /** With the root token. It trusts only the company's CA. */
  client(server: Server): EngineClient {
    const token = () => this.rootToken || undefined;
    return new EngineClient({
      address: this.url(server),
      allowHttp: true,
      tls: { ca: this.ca.pem },
      token,
      slowness: 6,
    });
  }

  /** Writes a new certificate and key for the server, and reloads nothing. Returns the certificate. */
  async issue({ name, address }: Server): Promise<string> {
    const { certFile, keyFile, caFile } = this.layout;
    const { cert, key } = await this.ca.issue(name, [address, '127.0.0.1', ...(this.options.names ?? [])]);
    const files = [fileScript(certFile, cert), fileScript(keyFile, key), fileScript(caFile, this.ca.pem)];
    await this.rig.run(name, `${files.join('\n')}\nchmod 640 ${keyFile}`);
    return cert;
  }

  /** Waits until the process on this server is unsealed, and gives it shares if it needs them. */
  async unseal(server: Server): Promise<void> {
    const client = this.client(server);
    const status = () => client.sealStatus().catch(() => null);
    await until(`${server.name} finds its cluster`, async () => (await status())?.initialized || { not: 'yet' });
    if ((await status())?.type === 'shamir') for (const key of this.shares.slice(0, 3)) await client.unseal({ key });
    await until(`${server.name} unseals`, async () => (await status())?.sealed === false || { not: 'yet' });
  }

  async #installOn(server: Server, program: string): Promise<void> {
    const { binary, etc, user, unit, data, envFile } = this.layout;
    await this.#provide(server, program);
    if (this.options.tls !== false) await this.issue(server);
    const files = {
      ...this.#configuration(server),
      [envFile]: this.options.environment ?? '',
      [`/usr/lib/systemd/system/${unit}`]: this.#unit(),
    };
    const written = Object.entries(files).map(([path, text]) => fileScript(path, text));
    const script = `set -e
ln -s /var/opt/${server.name}/${binary} /usr/bin/${binary}
useradd --system --user-group --shell /bin/false ${user}
${written.join('\n')}
install -d -m 750 ${data} /var/log/${user}
chown -R ${user}: ${etc} /opt/${user} /var/log/${user}
chmod -R o= ${etc} /opt/${user}/*
systemctl enable --now ${unit} || { journalctl -n 20 -u ${unit}; exit 1; }`;
    await this.rig.run(server.name, script);
  }

  /** A container's /var is a directory of this host, so a link saves copying 400 MB. */
  async #provide({ name }: Server, program: string): Promise<void> {
    await this.rig.run(name, `mkdir -p /var/opt/${name}`);
    const candidates = readdirSync(this.rig.dir).map((home) => join(this.rig.dir, home, 'var/opt', name));
    const dir = candidates.find((one) => existsSync(one));
    if (dir === undefined) throw new Error(`${name} is not a container`);
    const target = join(dir, this.layout.binary);
    await link(program, target).catch(() => copyFile(program, target));
  }

  #configuration(server: Server): Record<string, string> {
    const { etc, config, data, certFile, keyFile, caFile, auditLog } = this.layout;
    const { tls = true, format, plainLoopback, apiAddr = this.url(server), configuration = '' } = this.options;
    const top = [
      hcl({ ui: true, api_addr: apiAddr, cluster_addr: `https://${server.address}:${this.port + 1}` }),
      this.engine.name === 'vault'
        ? 'disable_mlock = true'
        : `audit "file" "file" { options { file_path = "${auditLog}" } }`,
      plainLoopback ? `listener "tcp" {\n${hcl({ address: `127.0.0.1:${this.port}`, tls_disable: true })}}` : '',
      `${configuration}\n`,
    ].join('\n');
    const tcp = {
      address: `${plainLoopback ? server.address : '0.0.0.0'}:${this.port}`,
      ...(tls ? { tls_cert_file: certFile, tls_key_file: keyFile, tls_client_ca_file: caFile } : { tls_disable: 1 }),
      ...this.options.listener,
    };
    const raft = { path: data, node_id: server.name, ...this.options.raft };
    const peers = this.servers.map((one) => ({
      leader_api_addr: this.url(one),
      ...(tls && { leader_ca_cert_file: caFile }),
    }));
    if (format === 'directory') {
      return {
        [config]: top,
        [`${etc}/listener.json`]: JSON.stringify({ listener: [{ tcp }] }),
        [`${etc}/storage.json`]: JSON.stringify({ storage: { raft: { ...raft, retry_join: peers } } }),
      };
    }
    const joins = peers.map((peer) => `retry_join {\n${hcl(peer)}}\n`).join('');
    return { [config]: `${top}listener "tcp" {\n${hcl(tcp)}}\nstorage "raft" {\n${hcl(raft)}${joins}}\n` };
  }

  #unit(): string {
    const { binary, etc, config, envFile, user } = this.layout;
    return `[Unit]
Requires=network-online.target
After=network-online.target
ConditionFileNotEmpty=${config}
StartLimitIntervalSec=60
StartLimitBurst=3
[Service]
Type=notify
EnvironmentFile=${envFile}
User=${user}
Group=${user}
ProtectSystem=full
ProtectHome=read-only
PrivateTmp=yes
PrivateDevices=yes
SecureBits=keep-caps
CapabilityBoundingSet=CAP_SYSLOG CAP_IPC_LOCK
NoNewPrivileges=yes
ExecStart=/usr/bin/${binary} server -config=${this.options.format === 'directory' ? etc : config}
ExecReload=/bin/kill --signal HUP $MAINPID
KillMode=process
KillSignal=SIGINT
Restart=on-failure
RestartSec=5
TimeoutStopSec=30
LimitCORE=0
[Install]
WantedBy=multi-user.target
`;
  }

  async #initialize(): Promise<void> {
    const [first, ...others] = this.servers as [Server, ...Server[]];
    const leader = this.client(first);
    const kind = (await leader.sealStatus()).type === 'shamir' ? 'unseal' : 'recovery';
    const reply = await leader.init({ kind, shares: 5, threshold: 3, protection: 'plaintext' });
    [this.rootToken, this.shares] = [reply.rootToken, reply.sharesBase64];
    await this.unseal(first);
    await until('it has a leader', async () => (await leader.health()).code === 200 || { not: 'yet' });
    // Only so that the test need not wait for the promotions.
    await leader.autopilot.configure({ server_stabilization_time: '1s' });
    if (this.engine.name === 'vault')
      await leader.audit.enable('file', { type: 'file', options: { file_path: this.layout.auditLog } });
    await Promise.all(others.map((server) => this.unseal(server)));
    await until('all are healthy voters', async () => {
      await new Promise((resolve) => setTimeout(resolve, 250));
      const [members, state] = [await leader.raft.configuration(), await leader.autopilot.state()];
      const ready = members.filter(({ node_id, voter }) => voter && state?.servers[node_id]?.healthy);
      return ready.length === this.servers.length || { not: members };
    });
    await leader.autopilot.configure({ server_stabilization_time: '10s' });
  }
}
