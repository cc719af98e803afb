import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import type { StatusReport } from '../../../src/schema/index.js';
import { offerOpenStack, startOpenStack } from '../stock/openstack.js';
import { kindOfServer, type Rig, startRig } from '../stock/rig.js';
import { offerProvider } from '../stock/server.js';
import { until } from '../until.js';
import { CountingClient, whileCounting } from './counting-client.js';
import { Lab } from './lab.js';
import { LabAccess } from './lab-access.js';
import { startTheirBalancer } from './their-balancer.js';

interface Options {
  readonly kind: 'nspawn' | 'qemu';
  /** Whether the real provider of OpenStack makes the servers. @default the rig's own provider does */
  readonly openStack?: boolean;
  /** Of every command. */
  readonly variables?: Readonly<Record<string, string>>;
}

/** Of the client that counts. Each of its requests costs an emulated engine a good part of a second. */
export const PAUSE_MS = { nspawn: 200, qemu: 5_000 };

const ZONES = ['rack-1', 'rack-2', 'rack-3'];

const here = (file: string) => fileURLToPath(new URL(file, import.meta.url));

/** Both providers would change a server in place for another label. */
const SERVER = {
  rig: `rig.server(scope, 'vm', { name, zone: zone + LABEL, userData, image: slot === 'c' ? IMAGE : IMAGES, inPlace: true })`,
  openStack: `{
    const resource = new Resource(scope, 'openstack_compute_instance_v2', 'vm', {
      name,
      availability_zone: zone,
      image_name: 'debian-12' + LABEL,
      flavor_name: 'm1.medium',
      network: { name: 'private' },
      user_data: userData,
    });
    return { resource, address: resource.getStringAttribute('access_ip_v4') };
  }`,
};

/**
 * Text of `stacks/main.ts`: a cluster on servers of the rig.
 *
 * Variables: `ENGINE` (`name@version`), `NODES`, `FOLLOWERS`, `LABEL` (an argument of every server), `IMAGES` (of all
 * slots), `IMAGE` (of the slot c), `ASKS` (`no`: without stateCommand), `CONSOLE` (`yes`: with consoleCommand), `PEERS`
 * (JSON for `Seal.peers`), `STEP` (a provisioning script, as base64).
 */
const stack =
  (rig: Rig, { kind, openStack }: Options, entry: string) =>
  (environment: string) =>
    `
import { App, LocalBackend, TerraformStack } from 'cdktf';
import { Custody, Engine, Entry, HaCluster, Platform, Seal } from '../src/constructs/index.js';
import { Provider, Resource } from '${here('../../../examples/machines/blocks.ts')}';
import { rigAt } from '${here('../stock/server.ts')}';

const { ENGINE = 'openbao@2.6.2', NODES = '3', FOLLOWERS, LABEL = '', ASKS, CONSOLE, IMAGES, IMAGE = IMAGES, PEERS, STEP } = process.env;
const [engine, version] = ENGINE.split('@');
const rig = rigAt('${rig.dir}');
const app = new App();
const stack = new TerraformStack(app, '${environment}');
new LocalBackend(stack, { path: '../../../.quorate/${environment}/terraform.tfstate' });
${openStack ? "new Provider(stack, 'terraform-provider-openstack/openstack', '~> 3.4');" : ''}
new HaCluster(stack, 'vault', {
  engine: Engine[engine](version),
  nodes: Number(NODES),
  ...(FOLLOWERS && { followers: { zones: ['dc-2'], count: Number(FOLLOWERS) } }),
  ...(PEERS && { seal: Seal.peers(JSON.parse(PEERS)) }),
  ...(STEP && { image: { provision: [{ name: 'prepare', script: Buffer.from(STEP, 'base64').toString() }] } }),
  custody: Custody.lab(),
  deletionProtection: false,
  ${kind === 'qemu' ? 'performanceMultiplier: 10, measure: false, // An emulated processor misses heartbeats, and bears no five logins a second.' : ''}
  platform: Platform.machines({
    zones: ${JSON.stringify(ZONES)},
    machine: (scope, { slot, name, zone, userData }) => ${openStack ? SERVER.openStack : SERVER.rig},
    entry: Entry.${kind === 'qemu' ? 'at' : 'virtualIp'}('${entry}'),
    members: ['${rig.network}'],
    operators: ['${rig.operator}/32'],
    ...(ASKS !== 'no' && { stateCommand: rig.stateCommand + ' "$QUORATE_MACHINE_NAME" | sed s/off/stopped/' }),
    ...(CONSOLE === 'yes' && { consoleCommand: rig.command + ' console "$QUORATE_MACHINE_NAME"' }),
  }),
});
app.synth();
`;

/** A project whose cluster runs on a rig of its own. */
export class OwnMachines {
  #access: LabAccess | undefined;

  static async start(options: Options): Promise<OwnMachines> {
    const rig = await startRig(options);
    const servers = async () => (await rig.list()).map(({ address }) => address);
    const balancer = options.kind === 'qemu' ? await startTheirBalancer(servers) : undefined;
    const entry = balancer?.address ?? rig.freeAddress();
    // Healing runs Terraform in a directory of its own, and no registry has the rig's provider.
    offerProvider(rig.dir, rig.dir);
    symlinkSync('terraform.d', join(rig.dir, 'terraform'));
    if (options.openStack) await offerOpenStack(join(rig.dir, 'terraform.d/plugins'));
    const kindIn = (zone: string) => kindOfServer(options.kind, ZONES.indexOf(zone));
    const cloud = options.openStack ? await startOpenStack(rig, kindIn) : undefined;
    // A pipeline would need a store that outlasts it.
    const variables = { CI: '', XDG_DATA_HOME: rig.dir, ...cloud?.variables, ...options.variables };
    const lab = Lab.create({ label: 'own', main: stack(rig, options, entry), variables });
    return new OwnMachines(options.kind, rig, lab, entry, cloud, balancer);
  }

  private constructor(
    private readonly kind: Options['kind'],
    readonly rig: Rig,
    readonly lab: Lab,
    /** Where clients reach the cluster. */
    readonly entry: string,
    readonly cloud: Awaited<ReturnType<typeof startOpenStack>> | undefined,
    private readonly balancer: { stop(): Promise<void> } | undefined,
  ) {}

  /** Opens the store at its first use: a test may name another one before. */
  get access(): LabAccess {
    this.#access ??= new LabAccess(this.lab);
    return this.#access;
  }

  /** A command of Quorate for this environment. Expects this exit code, and returns what it printed. */
  async quorate([command = '', ...rest]: readonly string[], variables = {}, exitCode = 0): Promise<string> {
    const onLine = (line: string) => this.kind === 'qemu' && process.stdout.write(`${line}\n`);
    const ended = await this.lab.quorate([...command.split(' '), this.lab.environment, ...rest], { variables, onLine });
    expect(ended.exitCode, ended.text).toBe(exitCode);
    return ended.text;
  }

  deploy(variables: Readonly<Record<string, string>> = {}, exitCode = 0): Promise<string> {
    return this.quorate(['deploy', '--auto-approve'], variables, exitCode);
  }

  nameOf(node: string | null | undefined): string {
    return `${this.lab.environment}-${node}`;
  }

  /** The next status that is healthy. An emulated engine does not always answer in time. */
  healthy(): Promise<StatusReport> {
    const poll = async () => {
      const status = await this.lab.status();
      return status.healthy ? status : { not: status.problems };
    };
    return until('the cluster is healthy', poll, 180_000);
  }

  /** Expects three healthy voters, and no other server than theirs. Returns their ids by slot. */
  async whole(): Promise<string[]> {
    const { voters, nodes } = await this.healthy();
    expect(voters).toBe(3);
    const ids = nodes.map(({ id }) => id).sort();
    expect((await this.rig.list()).map(({ name }) => name).sort()).toEqual(ids.map((id) => this.nameOf(id)));
    return ids;
  }

  /** Expects that a client which counts through the entry always reads what it was told. */
  async whileCounting<T>(work: () => Promise<T>): Promise<T> {
    this.access.cluster.logins.forget();
    await this.access.prepareMount(this.entry);
    return await whileCounting(await CountingClient.start(this.access, this.entry, PAUSE_MS[this.kind]), work);
  }

  /** Destroys what the tests have left, and expects that to succeed. @param variables of the last deploy */
  async end(variables: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.access.close();
    try {
      const destroyed = await this.lab.quorate(['destroy', this.lab.environment, '--auto-approve'], { variables });
      await this.lab.remove();
      expect(destroyed.exitCode, destroyed.text).toBe(0);
    } finally {
      this.cloud?.stop();
      await this.balancer?.stop();
      await this.rig.stop();
    }
  }
}
