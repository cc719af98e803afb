import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { acquireEngine } from '../../../../src/engine/index.js';
import { Lab, type RunOptions } from '../../labs/lab.js';
import { ExistingCluster, type ExistingOptions } from './existing-cluster.js';
import { BehindJumpHost, startServers } from './jump-host.js';
import { OldClient } from './old-client.js';
import type { Server } from './servers.js';

const POLICY = `path "app/*" { capabilities = ["create", "update", "list"] }
path "sys/storage/raft/snapshot" { capabilities = ["read"] }`;

const show = (line: string) => void process.stdout.write(`${new Date().toISOString().slice(11, 19)} ${line}\n`);

/** Servers with an ordinary installation, its clients, and an operator who reaches the servers only with SSH. */
export class Takeover extends BehindJumpHost {
  servers!: [Server, Server, Server];
  old!: ExistingCluster;
  /** Works only from the address of the test's process. */
  boundToken = '';

  /**
   * The project is still empty.
   *
   * @param options a function can prepare the servers first
   * @param installed on how many of the `count` servers
   */
  static async start(
    options: ExistingOptions | ((site: Takeover) => Promise<ExistingOptions>) = {},
    installed = 3,
    count = 3,
  ): Promise<Takeover> {
    const { servers, ...network } = await startServers(
      'nspawn',
      ['one', 'two', 'three', 'four', 'five'].slice(0, count),
    );
    const site = new Takeover(network, Lab.installed('prod'));
    site.servers = servers as Takeover['servers'];
    await Promise.all(servers.map((server) => site.adopt(server)));
    const given = typeof options === 'function' ? await options(site) : options;
    site.old = await ExistingCluster.install(site.rig, servers.slice(0, installed), given);
    const root = site.old.client(site.servers[0]);
    await root.mounts.enable('app', { type: 'kv' });
    await root.policies.put('app', POLICY);
    await root.write('auth/token/roles/app', { allowed_policies: ['app'], token_bound_cidrs: [site.rig.operator] });
    site.boundToken = String((await root.write('auth/token/create/app', {})).auth?.['client_token']);
    await root.close();
    return site;
  }

  /** Tests have no Vault from its vendor, so the stack gets the servers' binary as a file. Returns the output. */
  async init(): Promise<string> {
    const hosts = this.servers.map(({ address }) => address).join(',');
    const printed = await this.succeeds(`init --hosts ${hosts} --yes --no-install`);
    const { engine } = this.old;
    if (engine.name === 'vault') {
      const { path, sha256 } = await acquireEngine(engine, { policy: 'lab' });
      this.edit(`Engine.vault('${engine.version}'`, `Engine.file(${JSON.stringify({ ...engine, path, sha256 })}`);
    }
    return printed;
  }

  /** The root token, and three shares on standard input. */
  get secrets(): RunOptions {
    return { input: this.old.shares.slice(0, 3).join('\n'), variables: { VAULT_TOKEN: this.old.rootToken } };
  }

  /** Runs a command with {@link secrets}, shows its output, and expects none of them in it. */
  async type(line: string, options: RunOptions = {}) {
    const outcome = await this.lab.quorate(line.split(' '), { ...this.secrets, onLine: show, ...options });
    for (const secret of [this.old.rootToken, ...this.old.shares]) expect(outcome.text).not.toContain(secret);
    return outcome;
  }

  async succeeds(line: string, options: RunOptions = {}): Promise<string> {
    const { exitCode, text } = await this.type(line, options);
    expect(exitCode, text).toBe(0);
    return text;
  }

  edit(from: string | RegExp, to: string): void {
    const file = join(this.lab.dir, 'stacks/prod.ts');
    const before = readFileSync(file, 'utf8');
    expect(before).toMatch(from);
    writeFileSync(file, before.replace(from, to));
  }

  client(server: Server): OldClient {
    return new OldClient(this.old.url(server), this.old.ca.pem, this.boundToken);
  }

  /** Expects that one client of each old server is never refused during the work, and loses no write. Shows their gaps. */
  async unnoticed<T>(work: () => Promise<T>): Promise<T> {
    const working = work();
    for (const seen of await Promise.all(this.old.servers.map((one) => this.client(one).writing(working)))) {
      show(`${seen.writes} writes, longest gap ${seen.gapMs} ms`);
      expect(seen).toMatchObject({ lost: [], refused: [] });
    }
    return await working;
  }

  /** The states of the old units: `running` with an engine, and `exited` with a stand-in. */
  async units(servers = this.old.servers): Promise<string[]> {
    const { unit } = this.old.layout;
    const script = `echo $(systemctl is-enabled ${unit}; systemctl show --value -p SubState ${unit})`;
    return [...new Set(await Promise.all(servers.map(({ name }) => this.rig.run(name, script))))];
  }

  async expectTakenOver(): Promise<void> {
    await this.healthy(this.servers, `${this.old.engine.name}@${this.old.engine.version}`);
    expect(await this.units()).toEqual(['enabled exited']);
  }
}
