import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { copyFileSync, cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { newSshKeyPair } from '../../../../src/channel/index.js';
import { acquireEngine, type EngineClient } from '../../../../src/engine/index.js';
import { NEWEST_TESTED } from '../../../../src/schema/index.js';
import { offerVaultProvider } from '../../configuration/provider.js';
import { CountingClient, entryOf, whileCounting } from '../../labs/counting-client.js';
import { Lab } from '../../labs/lab.js';
import { LabAccess, MOUNT } from '../../labs/lab-access.js';
import { PAUSE_MS } from '../../labs/own-machines.js';
import { SimulatedMac } from '../../mac.js';
import type { Kind } from '../../stock/hypervisor.js';
import type { Image } from '../../stock/systems.js';
import type { Read } from '../../troubles/outside-client.js';
import { BehindJumpHost, quorateIn, startServers } from './jump-host.js';
import { SPEED } from './rented.js';
import type { Server } from './servers.js';
import type { Target } from './strict-clients.js';

const STACK = 'stacks/prod.ts';
/** The directory on the jump host that the operators' group shares. */
export const TEAM_DIRECTORY = '/srv/quorate';

/** As the guide to working in a team has it. */
const ACCOUNTS = `groupadd operators
usermod --append --groups operators admin
useradd --create-home --password '*' --groups operators colleague
install -d -m 2770 -g operators ${TEAM_DIRECTORY}`;

const authorize = (user: string, key: string) =>
  `install -d -o ${user} -m 700 /home/${user}/.ssh; echo '${key}' >> /home/${user}/.ssh/authorized_keys`;

/** Only labs have an admin certificate. */
class TokenAccess extends LabAccess {
  constructor(
    lab: Lab,
    private readonly token: string,
  ) {
    super(lab);
  }

  override async admin(address: string): Promise<EngineClient> {
    return (await this.plain(address)).withToken(this.token);
  }
}

/** Three servers, the git repository that `quorate init --hosts` writes for them, and its operators. */
export class Team extends BehindJumpHost {
  /** Those in the stack, in its order. */
  servers!: [Server, Server, Server];
  /** The versions of OpenBao that the team goes through, oldest first. */
  releases: readonly string[] = [];
  isShared = false;
  /** Where the jump host has store and state, once they are shared. */
  directory = TEAM_DIRECTORY;
  #colleague: { readonly lab: Lab; readonly mac: SimulatedMac; readonly publicKey: string } | undefined;
  #token = '';

  /** Starts the servers. The project is still empty. */
  static async start(kind: Kind, releases: readonly string[], images: readonly Image[] = []): Promise<Team> {
    // The operators cannot download them.
    for (const version of releases) await acquireEngine({ name: 'openbao', version }, { policy: 'vendor' });
    const { servers, ...network } = await startServers(kind, ['one', 'two', 'three'], images);
    const team = new Team(network, Lab.installed('prod'));
    [team.servers, team.releases] = [servers as Team['servers'], releases];
    await team.run(team.jump, ACCOUNTS);
    for (const server of servers) await team.adopt(server);
    return team;
  }

  get colleague(): Lab {
    if (this.#colleague === undefined) throw new Error('no colleague was hired');
    return this.#colleague.lab;
  }

  /** The version in the stack. */
  get version(): string {
    return /Engine\.openbao\('(.+?)'/.exec(readFileSync(join(this.lab.dir, STACK), 'utf8'))?.[1] ?? '';
  }

  /** Runs a shell script as root. */
  run(server: Server, script: string): Promise<string> {
    return this.rig.run(server.name, script);
  }

  onAll(script: string): Promise<string[]> {
    return Promise.all(this.servers.map((server) => this.run(server, script)));
  }

  /** Runs a command that has to succeed, and returns its standard output, which is not shown. */
  async succeeds(by: Lab, command: string, ...more: string[]): Promise<string> {
    const { exitCode, stdout, text } = await by.quorate([...command.split(' '), by.environment, ...more]);
    expect(exitCode, text).toBe(0);
    return stdout;
  }

  /** Runs `init`, and commits what it would have written when the first of the releases was the newest. */
  async init(newest: string = NEWEST_TESTED.openbao, options: readonly string[] = []): Promise<void> {
    const hosts = this.servers.map(({ address }) => address).join(',');
    const { exitCode, text } = await this.lab.quorate(['init', '--hosts', hosts, '--yes', '--no-install', ...options]);
    expect(exitCode, text).toBe(0);
    this.edit(`openbao('${newest}')`, `openbao('${this.releases[0]}')`);
    // The rig's addresses are not private, so the stack asks for the networks of its clients.
    this.edit('clients: [', `clients: ['${this.rig.operator}/32', `);
    if (this.kind === 'qemu') this.edit('nodes: 3,', `nodes: 3, ...${JSON.stringify(SPEED.qemu)},`);
    git(this.lab, 'init');
    this.commit('Add prod');
  }

  /** Replaces text in a file of the first operator, and returns how to change it back. */
  edit(from: string | RegExp, to: string, name = STACK): () => void {
    const file = join(this.lab.dir, name);
    const before = readFileSync(file, 'utf8');
    expect(before).toMatch(from);
    writeFileSync(file, before.replace(from, to));
    return () => writeFileSync(file, before);
  }

  /** Commits all changes of an operator, and the other one pulls them. */
  commit(message: string, by = this.lab): void {
    git(by, 'add', '--all');
    git(by, 'commit', '--message', message);
    if (this.#colleague) git(by === this.lab ? this.colleague : this.lab, 'pull', '--ff-only', by.dir);
  }

  /** `git revert` of the last commit. */
  revert(): void {
    git(this.lab, 'revert', '--no-commit', 'HEAD');
    this.commit('Revert');
  }

  /** Deploys the stack as it is, and expects a healthy cluster of its version. */
  deploy(by = this.lab, approval?: readonly string[]): Promise<string> {
    return this.deployed(this.servers, `openbao@${this.version}`, by, approval);
  }

  expectHealthy(): Promise<void> {
    return this.healthy(this.servers, `openbao@${this.version}`);
  }

  /** Creates the administrator alice with the line that the first deploy printed. Returns her token. */
  async bootstrap(printed: string): Promise<string> {
    const words = /`npx quorate (login .*) YOUR-NAME`/.exec(printed)?.[1]?.split(' ') ?? [];
    expect(words, printed).not.toEqual([]);
    offerVaultProvider(join(this.lab.home, '.local/share'));
    const { exitCode, text } = await this.lab.quorate([...words, 'alice', 'password=-'], { input: randomUUID() });
    expect(exitCode, text).toBe(0);
    this.#token = readFileSync(join(this.lab.home, '.vault-token'), 'utf8');
    expect([this.#token, text].map((one) => /\bs\.\w{20}/.test(one))).toEqual([true, false]);
    return this.#token;
  }

  /** Does that, and stores the secret `kept` as her. */
  async logIn(printed: string): Promise<void> {
    await this.bootstrap(printed);
    this.commit('Add alice');
    // With its own copy of the CA, the client works wherever the store goes.
    const client = this.clone();
    if (this.isShared) {
      const input = Buffer.from(await this.run(this.jump, `tar -cz -C ${this.directory}/store . | base64`), 'base64');
      execFileSync(
        'sh',
        ['-ec', 'umask 077; mkdir -p "$0"; tar -xz --no-same-owner --no-same-permissions -C "$0"', client.store],
        { input },
      );
      writeFileSync(join(client.dir, 'cdktf.json'), '{}');
    } else cpSync(this.lab.store, client.store, { recursive: true });
    this.access = new TokenAccess(client, this.#token);
    await this.access.prepareMount(this.servers[0].address);
    await (await this.admin()).kv2(MOUNT).put('kept', { value: 'from the beginning' });
  }

  /** Expects that every server gives a client the secret `kept`. */
  async expectSecret(): Promise<void> {
    for (const { address } of this.servers) {
      const secrets = (await this.access.admin(address)).kv2(MOUNT);
      await expect.poll(async () => (await secrets.get('kept'))?.data).toEqual({ value: 'from the beginning' });
    }
  }

  /** How a client reads that secret from the servers. */
  async readOfSecret(): Promise<Read> {
    const { ca } = await entryOf(this.access, this.servers[0].address);
    return { servers: this.servers.map(({ address }) => address), path: `${MOUNT}/data/kept`, ca, token: this.#token };
  }

  /** Exports the shares and the latest snapshot, and expects that the holder can open it with them. */
  async verifyBackup(): Promise<void> {
    const { lab } = this;
    await this.succeeds(lab, 'keys export', '--to', join(lab.home, 'shares'));
    await this.succeeds(lab, 'snapshot pull', 'latest', '--to', join(lab.home, 'snapshots'));
    const verify = '"$0" keys decrypt --file ~/shares/*.pgp | "$0" keys verify prod --snapshot ~/snapshots/*.snap';
    expect((await lab.run('sh', ['-ec', verify, 'node_modules/.bin/quorate'])).text).toContain('verified: ');
  }

  admin(): Promise<EngineClient> {
    return this.access.admin(this.servers[0].address);
  }

  /** Expects that a client of port 8200 of this server loses no write during the work. */
  async counting<T>({ address }: Server, work: (client: CountingClient) => Promise<T>): Promise<T> {
    const entry = await entryOf(this.access, address);
    return await whileCounting(CountingClient.withToken(entry, MOUNT, this.#token, PAUSE_MS[this.kind]), work);
  }

  /** Port 8200 of each server, for alice's clients. */
  async target(): Promise<Target> {
    const { ca } = await entryOf(this.access, this.servers[0].address);
    return { addresses: this.servers.map(({ address }) => `https://${address}:8200`), ca, token: this.#token };
  }

  /** A clone of the repository, on a workstation like that of the first operator, but without the PGP key. */
  clone(): Lab {
    const clone = Lab.installed(this.lab.environment);
    this.checkouts.push(clone);
    clone.wrapper = this.lab.wrapper;
    mkdirSync(join(clone.home, '.ssh'));
    for (const name of ['config', 'known_hosts']) copyFileSync(sshFile(this.lab, name), sshFile(clone, name));
    git(clone, 'init');
    git(clone, 'pull', this.lab.dir);
    return clone;
  }

  /** Moves store and state to the jump host, and deletes what stays on the workstation. Returns what the move printed. */
  async share(): Promise<string> {
    const { exitCode, text } = await quorateIn(this.lab, 'store move', '--ssh', `jump:${TEAM_DIRECTORY}`);
    expect(exitCode, text).toBe(0);
    rmSync(this.lab.store, { recursive: true });
    this.commit('Share prod');
    this.isShared = true;
    return text;
  }

  /**
   * Adds a second operator on the simulated Mac, with a clone, their own SSH key, and their own account on the jump host.
   *
   * @param backup with a backup server, they also manage it and the jump host
   */
  async hire(backup?: Server): Promise<void> {
    const [lab, mac] = [this.clone(), await SimulatedMac.start()];
    const { privateKey, publicKey } = await newSshKeyPair('colleague');
    this.#colleague = { lab, mac, publicKey };
    lab.wrapper = mac.wrapper;
    await this.run(this.jump, authorize('colleague', publicKey));
    await this.onAll(authorize('admin', publicKey));
    if (backup) {
      await this.run(backup, authorize('admin', publicKey));
      await this.run(this.jump, "echo 'colleague ALL=(root) NOPASSWD: ALL' > /etc/sudoers.d/colleague");
    }
    writeFileSync(sshFile(lab, 'id_ed25519'), privateKey, { mode: 0o600 });
    const config = readFileSync(sshFile(lab, 'config'), 'utf8').replace(
      /^ *(IdentityFile|UserKnownHostsFile) .*\n/gm,
      '',
    );
    writeFileSync(sshFile(lab, 'config'), `Host jump\n  User colleague\n${config}`);
  }

  /** Puts another server into the stack in the place of this one. */
  async replace(old: Server, spare: Server): Promise<void> {
    if (this.#colleague) await this.run(spare, authorize('admin', this.#colleague.publicKey));
    const keyOf = ({ hostKey }: Server) => hostKey.split(' ', 2).join(' ');
    this.edit(`'${old.address}'`, `'${spare.address}'`);
    this.edit(keyOf(old), keyOf(spare));
    this.commit(`Replace ${old.name}`);
    this.servers[this.servers.indexOf(old)] = spare;
  }

  /** Gives a server another address, and writes that into the stack. */
  async move(server: Server): Promise<void> {
    const moved = { ...server, address: this.rig.freeAddress() };
    // DHCP would bring the old address back.
    const script = `systemctl stop systemd-networkd.socket systemd-networkd.service
ip address flush dev eth0 scope global
ip address add ${moved.address}/24 dev eth0
ip route replace default via ${this.rig.gateway}`;
    await this.run(server, script);
    await this.adopt(moved);
    this.edit(`'${server.address}'`, `'${moved.address}'`);
    this.servers[this.servers.indexOf(server)] = moved;
  }

  override async stop(): Promise<void> {
    await super.stop();
    await this.#colleague?.mac.stop();
  }
}

const sshFile = ({ home }: Lab, name: string) => join(home, '.ssh', name);

function git({ dir, home }: Lab, ...args: string[]): void {
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
  const env = { PATH: process.env['PATH'], HOME: home };
  execFileSync('git', [...author, ...args], { cwd: dir, env, stdio: 'pipe' });
}
