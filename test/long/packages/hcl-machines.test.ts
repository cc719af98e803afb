import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { generateKey } from 'openpgp';
import { describe, expect, onTestFinished, test } from 'vitest';
import { Lab } from '../../support/labs/lab.js';
import { HAS_RIG, type Rig, startRig } from '../../support/stock/rig.js';
import { offerProvider } from '../../support/stock/server.js';
import { stockRoot, WITH_CLOUD_INIT } from '../../support/stock/systems.js';

const EXAMPLES = fileURLToPath(new URL('../../../examples/hcl', import.meta.url));

interface Location {
  readonly entry: string;
  readonly isVirtual: boolean;
  readonly network: string;
  /** Without one the servers are Terraform's own resources, and can only be planned. */
  readonly rig?: Rig;
}

/** In place of the example's `servers.tf`: a provider that would change a server in place. */
function servers({ entry, isVirtual, network, rig }: Location): string {
  const type = rig ? 'rig_server' : 'terraform_data';
  const given = `
    name      = quorate_generation.slots[each.key].name
    user_data = quorate_generation.slots[each.key].user_data
    zone      = "\${each.value}-\${local.server.label}"`;
  return `
terraform {
  required_providers {
    quorate = { source = "quorate/quorate" }
    ${rig ? 'rig = { source = "example.com/somebody/rig" }' : ''}
  }
}
variable "label" { default = "first" }
locals {
  zones         = { a = "x", b = "y", c = "z" }
  entry         = { address = "${entry}", virtual = ${isVirtual} }
  members       = ["${network}"]
  state_command = "${rig?.stateCommand ?? 'ask'} $QUORATE_MACHINE_NAME | sed s/off/stopped/"
  images        = { a = "debian-12", b = "debian-13", c = "ubuntu-24.04" }
  server        = { label = var.label }
  resources     = ["${type}.vm"]
  servers = {
    for slot, generation in quorate_generation.slots : slot => {
      generation = generation.id
      id         = ${type}.vm[slot].id
      address    = ${type}.vm[slot].${rig ? 'address' : 'id'}
    }
  }
}
resource "${type}" "vm" {
  for_each = local.zones
  ${rig ? `${given}\nimage = local.images[each.key]\nin_place = true` : `input = {${given}\n}`}
  ${/lifecycle \{.*?\}/s.exec(readFileSync(join(EXAMPLES, 'hetzner/servers.tf'), 'utf8'))}
}
`;
}

const stack = (environment: string) => `
import { App, DataResource, TerraformStack } from 'cdktf';
import { Custody, Engine, Entry, HaCluster, Platform, shareHolders } from '../src/index.js';

const { ENTRY, IS_VIRTUAL } = process.env;
const app = new App({ outdir: 'cdktf.out' });
new HaCluster(new TerraformStack(app, '${environment}'), 'vault', {
  engine: Engine.openbao('2.7.2'),
  custody: Custody.pgp({ recipients: shareHolders('hcl/hetzner/holders'), threshold: 2 }),
  platform: Platform.machines({
    zones: ['x', 'y', 'z'],
    machine: (scope, { name, zone, userData }) => {
      const vm = new DataResource(scope, 'vm', { input: { name, user_data: userData, zone: zone + '-first' } });
      return { resource: vm, address: vm.getStringAttribute('id') };
    },
    entry: IS_VIRTUAL === 'true' ? Entry.virtualIp(ENTRY) : Entry.at(ENTRY),
    members: ['10.0.1.0/24'],
    stateCommand: 'ask $QUORATE_MACHINE_NAME | sed s/off/stopped/',
  }),
});
app.synth();
`;

/** A project with the example, three share holders, and these servers. */
async function project(location: Location, edit = (main: string) => main) {
  // A pipeline would need a store that outlasts it.
  const lab = Lab.create({ label: 'hcl', main: stack, variables: { CI: '0' } });
  onTestFinished(() => lab.remove());
  cpSync(EXAMPLES, join(lab.dir, 'hcl'), { recursive: true });
  const example = join(lab.dir, 'hcl/hetzner');
  const main = readFileSync(join(example, 'main.tf'), 'utf8');
  writeFileSync(join(example, 'main.tf'), edit(main.replace('"prod"', `"${lab.environment}"`)));
  writeFileSync(join(example, 'servers.tf'), servers(location));
  if (location.rig) offerProvider(location.rig.dir, example);
  mkdirSync(join(example, 'holders'));
  for (const name of ['one', 'two', 'three']) {
    const { publicKey } = await generateKey({ type: 'rsa', rsaBits: 2048, userIDs: [{ name }] });
    writeFileSync(join(example, `holders/${name}.asc`), publicKey);
  }
  const terraform = async (cwd: string, ...args: string[]) => {
    const done = await lab.run('terraform', args, { cwd });
    expect(done.exitCode, done.text).toBe(0);
    return done.stdout;
  };
  const installed = await lab.quorate(['provider', 'install']);
  expect(installed.exitCode, installed.text).toBe(0);
  await terraform(example, 'init', '-input=false');
  return { lab, example, terraform };
}

/** What the systems of a rig's machines have complained of. */
async function warningsOf(rig: Rig): Promise<string> {
  const command =
    'systemctl --failed; journalctl --priority=warning --lines=20; journalctl --unit="quorate*" --lines=20';
  return (await Promise.all((await rig.list()).map(({ name }) => rig.run(name, command)))).join('\n');
}

interface Change {
  readonly type: string;
  readonly change: { readonly after: Record<string, unknown> };
}

/** The changes of a plan without the resources' addresses, and without what is made of them. */
function changesIn(json: string) {
  const changes = (JSON.parse(json).resource_changes as Change[]).map(({ type, change }) => {
    if (type !== 'quorate_generation') return { type, change };
    const { settings, resources, ...after } = change.after;
    expect([settings, resources]).toEqual([expect.any(String), [expect.stringMatching(/^terraform_data\./)]]);
    return { type, change: { ...change, after } };
  });
  return changes.sort((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b)));
}

describe("the module for another provider's servers", () => {
  const entries = [
    { entry: '10.0.1.10', isVirtual: true },
    { entry: 'vault.example.com', isVirtual: false },
  ];
  test.each(entries)('has the plan of the construct, with the entry $entry', async (entry) => {
    const { lab, example, terraform } = await project({ ...entry, network: '10.0.1.0/24' });
    const planOf = async (dir: string) => {
      await terraform(dir, 'plan', '-input=false', '-out=plan');
      return changesIn(await terraform(dir, 'show', '-json', 'plan'));
    };
    const variables = { ENTRY: entry.entry, IS_VIRTUAL: String(entry.isVirtual) };
    const synthesised = await lab.run(process.execPath, ['--import', 'tsx', 'stacks/main.ts'], { variables });
    expect(synthesised.exitCode, synthesised.text).toBe(0);
    const construct = join(lab.dir, 'cdktf.out/stacks', lab.environment);
    await terraform(construct, 'init', '-input=false');
    const expected = await planOf(construct);
    expect(expected).toHaveLength(3 + 3 * 4);
    expect(await planOf(example)).toEqual(expected);
  });

  test.runIf(HAS_RIG)(
    'bootstraps a cluster on all three systems, replaces its servers, and destroys it',
    { timeout: 1_800_000 },
    async () => {
      for (const image of WITH_CLOUD_INIT) await stockRoot(image);
      const rig = await startRig({ kind: 'nspawn' });
      onTestFinished(() => rig.stop());
      const location = { entry: rig.freeAddress(), isVirtual: true, network: rig.network, rig };
      const trial = `custody = null\n  deletion_protection = false\n  operators = ["${rig.operator}/32"]`;
      const { lab, example, terraform } = await project(location, (main) =>
        main.replace(/custody = \{.*?\n {2}\}/s, trial),
      );
      const applied = async (label: string) => {
        const { exitCode, text } = await lab.run('terraform', ['apply', '-auto-approve', `-var=label=${label}`], {
          cwd: example,
        });
        expect(exitCode, `${text.slice(-6_000)}\n${await warningsOf(rig)}`).toBe(0);
        const status = async () =>
          JSON.parse((await lab.quorate(['status', lab.environment, '--json'], { cwd: example })).stdout);
        await expect.poll(status, { timeout: 120_000, interval: 1_000 }).toMatchObject({ healthy: true, voters: 3 });
        await terraform(example, 'plan', '-detailed-exitcode', `-var=label=${label}`);
        return (await rig.list()).map(({ name }) => name);
      };
      const [first, second] = [await applied('first'), await applied('second')];
      expect([first.length, second.length, new Set([...first, ...second]).size]).toEqual([3, 3, 6]);
      await terraform(example, 'destroy', '-auto-approve');
      expect(await rig.list()).toEqual([]);
    },
  );
});
