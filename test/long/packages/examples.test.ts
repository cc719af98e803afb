import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Lab } from '../../support/labs/lab.js';
import { offerOpenStack } from '../../support/stock/openstack.js';

const EXAMPLES = fileURLToPath(new URL('../../../examples/machines', import.meta.url));
const PROVIDERS = ['hetzner', 'proxmox', 'openstack', 'libvirt', 'vsphere'];
const HAS_GO = spawnSync('go', ['version']).status === 0;

const MAIN = `
import { App, TerraformStack } from 'cdktf';
import { Custody, Engine, HaCluster } from 'quorate';
${PROVIDERS.map((name) => `import { ${name} } from './${name}.js';`).join('\n')}

const app = new App({ outdir: 'cdktf.out' });
for (const [name, platform] of Object.entries({ ${PROVIDERS} })) {
  const stack = new TerraformStack(app, name);
  new HaCluster(stack, 'vault', { engine: Engine.openbao('2.7.2'), custody: Custody.lab(), platform: platform(stack) });
}
app.synth();
`;

type Blocks = Record<string, Record<string, Record<string, unknown>>>;

/** The configuration with Terraform's own resource in place of every block of the other provider. */
function withStandIns(text: string): string {
  const foreign = /(?:data\.)?\b(?:hcloud|proxmox|openstack|libvirt|vsphere)_\w+\.([\w-]+)(\.)?/g;
  const all = JSON.parse(text.replace(foreign, (_, id, dot) => `terraform_data.${id}${dot ? '.output.' : ''}`));
  const { resource, data = {} } = all as { resource: Blocks; data?: Blocks };
  const isOwn = ([type]: [string, unknown]) => type.startsWith('quorate_');
  const others = [...Object.entries(resource), ...Object.entries(data)].filter((entry) => !isOwn(entry));
  const standIns = others.flatMap(([, blocks]) =>
    Object.entries(blocks).map(([id, { lifecycle, ...given }]) => [
      id,
      // Unknown until the apply, so that it may have any attribute.
      { lifecycle, input: '${jsondecode(timestamp())}', triggers_replace: given },
    ]),
  );
  return JSON.stringify({
    terraform: { required_providers: { quorate: all.terraform.required_providers.quorate } },
    provider: { quorate: all.provider.quorate },
    locals: all.locals,
    resource: {
      ...Object.fromEntries(Object.entries(resource).filter(isOwn)),
      terraform_data: Object.fromEntries(standIns),
    },
  });
}

describe('the examples for other providers', () => {
  let lab: Lab;
  const dirOf = (name: string) => join(lab.dir, 'cdktf.out/stacks', name);
  const terraform = async (cwd: string, ...args: string[]) => {
    const done = await lab.run('terraform', args, { cwd });
    expect(done.exitCode, done.text).toBe(0);
    return done.text;
  };

  beforeAll(async () => {
    lab = Lab.create({ label: 'examples', main: () => MAIN, variables: { CI: '0' } });
    cpSync(EXAMPLES, join(lab.dir, 'stacks'), { recursive: true });
    const paths = { quorate: ['./src/index.ts'] };
    writeFileSync(join(lab.dir, 'tsconfig.json'), JSON.stringify({ compilerOptions: { paths } }));
    const synthesised = await lab.run('sh', ['-c', 'node scripts/bundle.mjs && node --import tsx stacks/main.ts']);
    expect(synthesised.exitCode, synthesised.text).toBe(0);
  });
  afterAll(() => lab.remove());

  test.each(PROVIDERS)('%s is planned with stand-ins for its resources', async (name) => {
    const dir = dirOf(`${name}-stand-ins`);
    cpSync(dirOf(name), dir, { recursive: true });
    const file = join(dir, 'cdk.tf.json');
    writeFileSync(file, withStandIns(readFileSync(file, 'utf8')));
    await terraform(dir, 'init', '-input=false');
    // The plan of a first deploy asks the endpoint whether a cluster answers. Those of the examples are not ours.
    const { exitCode, text } = await lab.run('unshare', ['-rn', 'terraform', 'plan', '-input=false'], { cwd: dir });
    expect(exitCode, text).toBe(0);
    expect(text).toContain('quorate_stock_machine.c will be created');
  });

  // No registry that tests can reach has one of the other four.
  test.runIf(HAS_GO)('openstack is valid for the real provider', { timeout: 1_800_000 }, async () => {
    const dir = dirOf('openstack');
    await offerOpenStack(join(dir, 'terraform.d/plugins'));
    await terraform(dir, 'init', '-input=false');
    expect(await terraform(dir, 'validate')).toContain('Success! The configuration is valid.');
  });
});
