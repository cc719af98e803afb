import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, vi } from 'vitest';
import { STORE_ROOTS } from '../../../src/state/store-keys.js';
import { Lab, type Outcome } from '../labs/lab.js';
import { LabAccess, MOUNT } from '../labs/lab-access.js';
import { makeServers } from '../platforms/hosts/servers.js';
import { type Rig, startRig } from '../stock/rig.js';

export type Kind = 'local' | 'machines' | 'hosts';

/** What people edit in the stack. */
export interface Stack {
  readonly id: string;
  /** The environment in whose directory the state is. @default the id */
  readonly stateOf?: string;
  readonly platform: Kind;
  /** Another one replaces every machine. */
  readonly generation: number;
  readonly deletionProtection: boolean;
}

const MAIN = () => `import { readFileSync } from 'node:fs';
import { App, LocalBackend, TerraformStack } from 'cdktf';
import { Custody, Engine, Entry, HaCluster, Platform, Seal } from '../src/constructs/index.js';
import { rigAt } from '${fileURLToPath(new URL('../stock/server.ts', import.meta.url))}';

const { id, stateOf = id, platform, generation, deletionProtection, rig, hosts } = JSON.parse(readFileSync('stack.json', 'utf8'));
const networks = { entry: rig.folder ? Entry.virtualIp(rig.entry) : Entry.at(rig.entry), members: [rig.network], operators: [rig.operator + '/32'] };
const zones = ['a', 'b', 'c'].map((letter) => letter + generation);
const platforms = {
  local: () => Platform.local(),
  machines: () => Platform.machines({
    ...networks,
    zones,
    machine: (scope, { name, zone, userData }) => rigAt(rig.folder).server(scope, 'vm', { name, zone, userData }),
  }),
  hosts: () => Platform.hosts(hosts.map((host, index) => ({ ...host, zone: zones[index] })), networks),
};
const app = new App();
const stack = new TerraformStack(app, id);
new LocalBackend(stack, { path: '../../../.quorate/' + stateOf + '/terraform.tfstate' });
if (rig.folder) rigAt(rig.folder).provider(stack);
new HaCluster(stack, 'vault', {
  engine: Engine.openbao(platform === 'local' && generation === 0 ? '2.6.2' : '2.7.2'),
  platform: platforms[platform](),
  ...(platform === 'local' ? { seal: Seal.static() } : { performanceMultiplier: 5 }),
  custody: Custody.lab(),
  measure: false,
  deletionProtection,
});
app.synth();
`;

/** For a lab whose stack is moved to hosts. Without a host key, nothing ever connects to one. */
const NO_RIG = { entry: 'localhost', network: '192.0.2.0/24', operator: '192.0.2.2', folder: '' };
const NO_HOSTS = [1, 2, 3].map((n) => ({
  name: '',
  address: `192.0.2.1${n}`,
  nodeAddresses: [`192.0.2.2${n}`, `192.0.2.3${n}`],
}));

/** A protected cluster with a secret in it, and the project that operates it. */
export class Site {
  readonly name: string;
  readonly access: LabAccess;
  /** Of every command. */
  variables: Readonly<Record<string, string>> = {};
  /** The checkout in which commands run. */
  here: Lab;
  stack: Stack;
  entry = '';
  #clusterId = '';

  /** Prepares the project; nothing is deployed yet. */
  static async prepare(kind: Kind): Promise<Site> {
    const rig = kind === 'local' ? undefined : await startRig({ kind: 'nspawn' });
    const hosts = rig && kind === 'hosts' ? await makeServers(rig, ['one', 'two', 'three']) : NO_HOSTS;
    const place = rig
      ? { entry: rig.freeAddress(), network: rig.network, operator: rig.operator, folder: rig.folder }
      : NO_RIG;
    return new Site(kind, rig, { rig: place, hosts: hosts.map(({ name: _, ...host }) => host) });
  }

  private constructor(
    readonly kind: Kind,
    readonly rig: Rig | undefined,
    private readonly surroundings: { readonly rig: typeof NO_RIG; readonly hosts: readonly object[] },
    readonly lab = Lab.create({ label: 'prod', main: MAIN, variables: { CI: '' } }),
  ) {
    this.name = lab.environment;
    this.here = lab;
    this.access = new LabAccess(lab);
    this.stack = { id: this.name, platform: kind, generation: 0, deletionProtection: true };
    this.edit({});
  }

  /** Deploys the cluster and stores the secret. */
  async bootstrap(): Promise<void> {
    await this.deployed();
    this.entry = this.rig ? this.surroundings.rig.entry : await this.access.balancer();
    this.#clusterId = (await this.lab.status()).cluster_id ?? '';
    await this.access.prepareMount(this.entry);
    await (await this.access.admin(this.entry)).kv2(MOUNT).put('kept', { value: 'from the beginning' });
  }

  /** Changes the stack, and returns how to change it back. */
  edit(change: Partial<Stack>): () => void {
    const before = this.stack;
    const write = (stack: Stack) => {
      this.stack = stack;
      writeFileSync(join(this.here.folder, 'stack.json'), JSON.stringify({ ...this.surroundings, ...stack }));
    };
    write({ ...before, ...change });
    return () => write(before);
  }

  /** Goes to a clone of the project, which has no `.quorate`. Returns how to come back. */
  clone(): () => void {
    const before = this.here;
    const clone = Lab.create({ environment: this.name, main: MAIN, variables: { CI: '' } });
    this.here = clone;
    this.edit({});
    return () => {
      this.here = before;
      rmSync(dirname(clone.folder), { recursive: true });
    };
  }

  /** A command for the stack as it is now. Its text is on one line, without Terraform's frames. */
  async quorate(command: string, ...more: string[]): Promise<Outcome> {
    return flat(await this.here.quorate([command, this.stack.id, ...more], { variables: this.variables }));
  }

  deploy(...more: string[]): Promise<Outcome> {
    return this.quorate('deploy', '--auto-approve', ...more);
  }

  async deployed(...more: string[]): Promise<string> {
    const { exitCode, text } = await this.deploy(...more);
    expect(exitCode, text).toBe(0);
    return text;
  }

  /** Synthesises the stack, and runs plain Terraform on it, which has no review. */
  async terraform(command: string, ...more: string[]): Promise<Outcome> {
    const { here, variables } = this;
    const { context = {} } = JSON.parse(readFileSync(join(here.folder, 'cdktf.json'), 'utf8'));
    const made = await here.run(process.execPath, ['scripts/synth.mjs'], {
      variables: { CDKTF_CONTEXT_JSON: JSON.stringify(context) },
    });
    expect(made.exitCode, made.text).toBe(0);
    const options = { cwd: join(here.folder, 'cdktf.out/stacks', this.stack.id), variables };
    const ready = await here.run('terraform', ['init', '-reconfigure', '-input=false'], options);
    expect(ready.exitCode, ready.text).toBe(0);
    return flat(await here.run('terraform', [command, '-auto-approve', '-no-color', ...more], options));
  }

  /** Files and directories of the environment that are its store, or its Terraform state. */
  partsOf(part: 'store' | 'state'): readonly string[] {
    if (part === 'state') return ['terraform.tfstate', 'terraform.tfstate.backup'];
    return STORE_ROOTS.filter((root) => this.kind !== 'local' || root !== 'machines/');
  }

  /** Copies a part into a backup of this name. */
  backUp(part: 'store' | 'state', backup: string): void {
    replace(this.partsOf(part), this.lab.store, this.#backup(backup));
  }

  /** Replaces a part with that of a backup; with one that was never made, deletes it. */
  putBack(part: 'store' | 'state', backup: string): void {
    replace(this.partsOf(part), this.#backup(backup), this.lab.store);
  }

  /** Checksums of all that a plan must not change: the store, the state, and the records of machines. */
  records(): Readonly<Record<string, string>> {
    const { store } = this.lab;
    const isRecord = (file: string) =>
      this.kind !== 'local' || !/^(machines|balancer)\//.test(file) || file.endsWith('/machine.json');
    const files = readdirSync(store, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name).slice(store.length + 1));
    const sum = (file: string) =>
      createHash('sha256')
        .update(readFileSync(join(store, file)))
        .digest('hex');
    return Object.fromEntries(files.filter(isRecord).map((file) => [file, sum(file)]));
  }

  /** Expects that the same cluster serves its secret at the endpoint, with three live voters. Returns their ids. */
  async serving(): Promise<readonly string[]> {
    let voters: readonly string[] = [];
    const look = async () => {
      const admin = await this.access.admin(this.entry);
      const { servers } = await admin.autopilot.state();
      voters = (await admin.raft.configuration())
        .filter(({ voter }) => voter)
        .map(({ node_id }) => node_id)
        .sort();
      return {
        cluster: (await admin.health()).body?.cluster_id,
        secret: (await admin.kv2(MOUNT).get('kept'))?.data,
        live: voters.filter((id) => servers[id]?.healthy).length,
      };
    };
    const expected = { cluster: this.#clusterId, secret: { value: 'from the beginning' }, live: 3 };
    // Not `expect.poll`, which cannot be used in a hook.
    await vi.waitFor(async () => expect(await look()).toEqual(expected), { timeout: 60_000, interval: 250 });
    return voters;
  }

  /** The machines that exist, by the platform's own account, in any environment and any checkout. */
  async machines(): Promise<readonly string[]> {
    const { rig } = this;
    const idIn = (name: string) => /[a-z]-[0-9a-z]{8}$/.exec(name)?.[0] ?? name;
    if (rig === undefined) {
      const roots = [...new Set([this.lab, this.here])].map(({ folder }) => join(folder, '.quorate'));
      const names = roots.flatMap((root) => namesIn(root).flatMap((one) => namesIn(join(root, one, 'machines'))));
      return [...new Set(names)].sort();
    }
    const names = (await rig.list()).map(({ name }) => name);
    if (this.kind === 'machines') return names.map(idIn).sort();
    const nodes = await Promise.all(names.map((name) => rig.run(name, 'ls /var/lib/quorate-nodes')));
    return nodes.flatMap((lines) => lines.split('\n').map(idIn)).sort();
  }

  /** Expects a healthy cluster with its secret, and no machine but its voters. Returns their ids. */
  async healthy(): Promise<readonly string[]> {
    const voters = await this.serving();
    const status = () => this.lab.status().then(({ problems }) => problems);
    await expect.poll(status, { timeout: 60_000, interval: 1_000 }).toEqual([]);
    expect(await this.machines()).toEqual(voters);
    return voters;
  }

  async end(): Promise<void> {
    await this.access.close();
    if (this.rig === undefined) return await this.lab.remove();
    await this.rig.stop();
    rmSync(dirname(this.lab.folder), { recursive: true, force: true });
  }

  #backup(name: string): string {
    return join(dirname(this.lab.folder), 'backups', name);
  }
}

function replace(names: readonly string[], from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  for (const name of names) {
    rmSync(join(to, name), { recursive: true, force: true });
    if (existsSync(join(from, name))) cpSync(join(from, name), join(to, name), { recursive: true });
  }
}

function namesIn(path: string): readonly string[] {
  try {
    return readdirSync(path);
  } catch {
    return [];
  }
}

export function flat(outcome: Outcome): Outcome {
  return { ...outcome, text: outcome.text.replace(/[│╷╵]/g, ' ').replace(/\s+/g, ' ') };
}
