import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Lab } from '../labs/lab.js';
import { LabAccess, MOUNT } from '../labs/lab-access.js';
import { makeServers } from '../platforms/hosts/servers.js';
import { type Rig, startRig } from '../stock/rig.js';
import { Deployment, type Kind, type Placement } from './deployment.js';

/** What people edit in the stack. */
interface Stack extends Placement {
  /** Another one replaces every machine. */
  readonly generation: number;
  readonly deletionProtection: boolean;
}

const MAIN = () => `import { readFileSync } from 'node:fs';
import { App, LocalBackend, TerraformStack } from 'cdktf';
import { Custody, Engine, Entry, HaCluster, Platform, Seal } from '../src/constructs/index.js';
import { rigAt } from '${fileURLToPath(new URL('../stock/server.ts', import.meta.url))}';

const { id, stateOf = id, platform, generation, deletionProtection, rig, hosts } = JSON.parse(readFileSync('stack.json', 'utf8'));
const networks = { entry: rig.dir ? Entry.virtualIp(rig.entry) : Entry.at(rig.entry), members: [rig.network], operators: [rig.operator + '/32'] };
const zones = ['a', 'b', 'c'].map((letter) => letter + generation);
const platforms = {
  local: () => Platform.local(),
  machines: () => Platform.machines({
    ...networks,
    zones,
    machine: (scope, { name, zone, userData }) => rigAt(rig.dir).server(scope, 'vm', { name, zone, userData }),
  }),
  hosts: () => Platform.hosts(hosts.map((host, index) => ({ ...host, zone: zones[index] })), networks),
};
const app = new App();
const stack = new TerraformStack(app, id);
new LocalBackend(stack, { path: '../../../.quorate/' + stateOf + '/terraform.tfstate' });
if (rig.dir) rigAt(rig.dir).provider(stack);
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
const NO_RIG = { entry: 'localhost', network: '192.0.2.0/24', operator: '192.0.2.2', dir: '' };
const NO_HOSTS = [1, 2, 3].map((n) => ({
  name: '',
  address: `192.0.2.1${n}`,
  nodeAddresses: [`192.0.2.2${n}`, `192.0.2.3${n}`],
}));

/** A cluster on any platform, from a stack of the tests' own. */
export class Site extends Deployment {
  readonly access: LabAccess;
  stack: Stack;
  entry = '';

  /** Prepares the project; nothing is deployed yet. */
  static async prepare(kind: Kind): Promise<Site> {
    const rig = kind === 'local' ? undefined : await startRig({ kind: 'nspawn' });
    const hosts = rig && kind === 'hosts' ? await makeServers(rig, ['one', 'two', 'three']) : NO_HOSTS;
    const location = rig
      ? { entry: rig.freeAddress(), network: rig.network, operator: rig.operator, dir: rig.dir }
      : NO_RIG;
    return new Site(kind, rig, { rig: location, hosts: hosts.map(({ name: _, ...host }) => host) });
  }

  private constructor(
    kind: Kind,
    readonly rig: Rig | undefined,
    private readonly surroundings: { readonly rig: typeof NO_RIG; readonly hosts: readonly object[] },
    lab = Lab.create({ label: 'prod', main: MAIN, variables: { CI: '' } }),
  ) {
    super(kind, lab);
    this.access = new LabAccess(lab);
    this.stack = { id: this.name, platform: kind, generation: 0, deletionProtection: true };
    this.edit({});
  }

  /** Deploys the cluster and stores the secret. */
  async bootstrap(): Promise<void> {
    await this.deployed();
    this.entry = this.rig ? this.surroundings.rig.entry : await this.access.balancer();
    this.clusterId = (await this.lab.status()).cluster_id ?? '';
    await this.access.prepareMount(this.entry);
    await (await this.access.admin(this.entry)).kv2(MOUNT).put('kept', { value: 'from the beginning' });
  }

  edit(change: Partial<Stack>): () => void {
    const before = this.stack;
    const write = (stack: Stack) => {
      this.stack = stack;
      writeFileSync(join(this.here.dir, 'stack.json'), JSON.stringify({ ...this.surroundings, ...stack }));
    };
    write({ ...before, ...change });
    return () => write(before);
  }

  clone(): () => void {
    const before = this.here;
    const clone = Lab.create({ environment: this.name, main: MAIN, variables: { CI: '' } });
    this.here = clone;
    this.edit({});
    return () => {
      this.here = before;
      rmSync(dirname(clone.dir), { recursive: true });
    };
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

  async machines(): Promise<readonly string[]> {
    const { rig } = this;
    const idIn = (name: string) => /[a-z]-[0-9a-z]{8}$/.exec(name)?.[0] ?? name;
    if (rig === undefined) {
      const roots = [...new Set([this.lab, this.here])].map(({ dir }) => join(dir, '.quorate'));
      const names = roots.flatMap((root) => namesIn(root).flatMap((one) => namesIn(join(root, one, 'machines'))));
      return [...new Set(names)].sort();
    }
    const names = (await rig.list()).map(({ name }) => name);
    if (this.kind === 'machines') return names.map(idIn).sort();
    const nodes = await Promise.all(names.map((name) => rig.run(name, 'ls /var/lib/quorate-nodes')));
    return nodes.flatMap((lines) => lines.split('\n').map(idIn)).sort();
  }

  async end(): Promise<void> {
    await this.access.close();
    if (this.rig === undefined) return await this.lab.remove();
    await this.rig.stop();
    rmSync(dirname(this.lab.dir), { recursive: true, force: true });
  }
}

function namesIn(path: string): readonly string[] {
  try {
    return readdirSync(path);
  } catch {
    return [];
  }
}
