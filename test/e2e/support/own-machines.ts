import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { type Rig, startRig } from '../../stock/rig.js';
import { offerProvider } from '../../stock/server.js';
import { CountingClient, whileCounting } from './counting-client.js';
import { Lab } from './lab.js';
import { LabAccess } from './lab-access.js';

/**
 * Text of `stacks/main.ts`: a cluster on servers of the rig, whose provider would change a server in place.
 *
 * Variables: `ENGINE` (`name@version`), `LABEL` (an argument of every server), `IMAGE` (of the slot c), `ASKS` (`no`:
 * without stateCommand), `CONSOLE` (`yes`: with consoleCommand).
 */
const stack = (rig: Rig, entry: string) => (environment: string) =>
  `
import { App, LocalBackend, TerraformStack } from 'cdktf';
import { Custody, Engine, Entry, HaCluster, Platform } from '../src/constructs/index.js';
import { rigAt } from '${fileURLToPath(new URL('../../stock/server.ts', import.meta.url))}';

const { ENGINE = 'openbao@2.6.2', LABEL = '', ASKS, CONSOLE, IMAGE } = process.env;
const [engine, version] = ENGINE.split('@');
const rig = rigAt('${rig.folder}');
const app = new App();
const stack = new TerraformStack(app, '${environment}');
new LocalBackend(stack, { path: '../../../.quorate/${environment}/terraform.tfstate' });
new HaCluster(stack, 'vault', {
  engine: Engine[engine](version),
  custody: Custody.lab(),
  deletionProtection: false,
  platform: Platform.machines({
    zones: ['rack-1', 'rack-2', 'rack-3'],
    machine: (scope, { slot, name, zone, userData }) =>
      rig.server(scope, 'vm', { name, zone: zone + LABEL, userData, image: slot === 'c' ? IMAGE : undefined, inPlace: true }),
    entry: Entry.virtualIp('${entry}'),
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
  readonly access: LabAccess;

  static async start(kind: 'nspawn' | 'qemu'): Promise<OwnMachines> {
    const rig = await startRig({ kind });
    const entry = rig.freeAddress();
    // Healing runs Terraform in a folder of its own, and no registry has the rig's provider.
    offerProvider(rig.folder, rig.folder);
    symlinkSync('terraform.d', join(rig.folder, 'terraform'));
    // A pipeline would need a store that outlasts it.
    const variables = { CI: '', XDG_DATA_HOME: rig.folder };
    return new OwnMachines(rig, Lab.create({ label: 'own', main: stack(rig, entry), variables }), entry);
  }

  private constructor(
    readonly rig: Rig,
    readonly lab: Lab,
    /** The virtual IP address. */
    readonly entry: string,
  ) {
    this.access = new LabAccess(lab);
  }

  /** A command of Quorate for this environment. Expects this exit code, and returns what it printed. */
  async quorate([command = '', ...rest]: readonly string[], variables = {}, exitCode = 0): Promise<string> {
    const ended = await this.lab.quorate([command, this.lab.environment, ...rest], { variables });
    expect(ended.exitCode, ended.text).toBe(exitCode);
    return ended.text;
  }

  deploy(variables: Readonly<Record<string, string>> = {}, exitCode = 0): Promise<string> {
    return this.quorate(['deploy', '--auto-approve'], variables, exitCode);
  }

  nameOf(node: string | null | undefined): string {
    return `${this.lab.environment}-${node}`;
  }

  /** Expects three healthy voters, and no other server than theirs. Returns their ids by slot. */
  async whole(): Promise<string[]> {
    await expect
      .poll(() => this.lab.status(), { timeout: 120_000, interval: 1_000 })
      .toMatchObject({ healthy: true, voters: 3 });
    const ids = (await this.lab.status()).nodes.map(({ id }) => id).sort();
    expect((await this.rig.list()).map(({ name }) => name).sort()).toEqual(ids.map((id) => this.nameOf(id)));
    return ids;
  }

  /** Expects that a client which counts through the entry always reads what it was told. */
  async whileCounting<T>(work: () => Promise<T>): Promise<T> {
    this.access.cluster.logins.forget();
    await this.access.prepareMount(this.entry);
    return await whileCounting(await CountingClient.start(this.access, this.entry, 200), work);
  }

  async end(): Promise<void> {
    await this.access.close();
    try {
      // What a failed test has left.
      await this.lab.quorate(['destroy', this.lab.environment, '--auto-approve']);
      await this.lab.remove();
    } finally {
      await this.rig.stop();
    }
  }
}
