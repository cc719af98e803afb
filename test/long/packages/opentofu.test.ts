import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { followReadme, Project, pack } from '../../support/package/project.js';

/** OpenTofu's program, which has to be there already. */
const TOFU = process.env['QUORATE_TOFU'] || 'tofu';
const IS_THERE = spawnSync(TOFU, ['version']).status === 0;
const REASON = IS_THERE ? '' : ' (skipped: `tofu` is not on PATH, and QUORATE_TOFU does not name it)';

const OLD = '2.6.2';
const NEW = '2.7.2';

/** A provider that a construct requires, as bindings made by `cdktf get` do, and one that only a module requires. */
const OTHERS = `import { TerraformHclModule, TerraformProvider, type TerraformStack } from 'cdktf';

class Direct extends TerraformProvider {
  constructor(stack: TerraformStack) {
    super(stack, 'direct', {
      terraformResourceType: 'direct',
      terraformProviderSource: 'acme/direct',
      terraformGeneratorMetadata: { providerName: 'direct', providerVersion: '1.0.0' },
    });
  }
  protected override synthesizeAttributes() {
    return { project_dir: '.' };
  }
}

export function addOthers(stack: TerraformStack) {
  new Direct(stack);
  new TerraformHclModule(stack, 'module', { source: \`\${process.cwd()}/modules/indirect\` });
}
`;
const INDIRECT = 'terraform {\n  required_providers {\n    indirect = { source = "acme/indirect" }\n  }\n}\n';

describe.runIf(IS_THERE)(`a project with OpenTofu${REASON}`, () => {
  const project = new Project();
  // A suite that is skipped is read all the same, and cleans up nothing.
  if (!IS_THERE) project.remove();
  const home = path.join(project.root, 'home');
  const installed = path.join(home, '.terraform.d/plugins');
  const stack = path.join(project.dir, 'cdktf.out/stacks', project.lab);
  const lockFile = path.join(stack, '.terraform.lock.hcl');
  const run = (...args: readonly string[]) =>
    project.run(path.join(project.dir, 'node_modules/.bin/quorate'), args, {
      TERRAFORM_BINARY_NAME: TOFU,
      TF_CLI_CONFIG_FILE: '',
      HOME: home,
      XDG_CACHE_HOME: process.env['XDG_CACHE_HOME'] || path.join(homedir(), '.cache'),
    });
  const expectCode = async (code: number, ...args: readonly string[]) => {
    const { exitCode, text } = await run(...args);
    expect(exitCode, text).toBe(code);
    return text;
  };

  /** Installs a provider by this name for the user: our own program, which answers to any name. */
  function installProvider(name: string): void {
    const versions = path.join(stack, 'terraform.d/plugins/registry.terraform.io/quorate/quorate');
    const [version = ''] = readdirSync(versions);
    const dir = path.join(installed, 'registry.opentofu.org/acme', name, '1.0.0/linux_amd64');
    cpSync(path.join(versions, version, 'linux_amd64'), dir, { recursive: true });
    const program = (provider: string) => path.join(dir, `terraform-provider-${provider}`);
    renameSync(program(`quorate_v${version}`), program(`${name}_v1.0.0`));
  }

  beforeAll(async () => {
    mkdirSync(home);
    const archive = await pack(project.root);
    const { exitCode, text } = await project.run('npm', ['install', '--prefer-offline', archive]);
    expect(exitCode, text).toBe(0);
  });
  afterAll(() => project.remove());

  test('deploys its lab, finds nothing to change then, upgrades it, and takes it down', async () => {
    await expectCode(0, 'init', '--yes');
    project.edit('stacks/lab.ts', NEW, OLD);
    await followReadme(project, run, async () => {
      expect(await expectCode(0, 'deploy', project.lab, '--auto-approve')).toContain('nothing to do');
      expect(await expectCode(0, 'diff', project.lab)).toMatch(/^Review of .* \(opentofu 1\..*NOTHING TO DO/ms);
      await expectCode(0, 'review', '--stack', project.lab);
      project.edit('stacks/lab.ts', OLD, NEW);
      const upgrade = await expectCode(0, 'deploy', project.lab, '--auto-approve');
      expect(upgrade).toMatch(new RegExp(`upgraded openbao ${OLD} → ${NEW}: .*1 machine replaced`));
      expect(await expectCode(0, 'status', project.lab)).toMatch(/: healthy, .*; 1 voter/s);
    });
  });

  test('keeps the hashes of other providers, those of modules too', async () => {
    for (const name of ['direct', 'indirect']) installProvider(name);
    project.write('others.ts', OTHERS);
    project.write('modules/indirect/main.tf', INDIRECT);
    project.edit('main.ts', 'import', "import { addOthers } from './others';\nimport");
    project.edit('main.ts', `new LabStack(app, '${project.lab}')`, `addOthers(new LabStack(app, '${project.lab}'))`);
    await expectCode(2, 'diff', project.lab);
    // As `tofu providers lock` adds the hash of a colleague's platform.
    const locked = readFileSync(lockFile, 'utf8');
    writeFileSync(lockFile, locked.replaceAll(/(acme\/(\w+)" \{[^}]*hashes = \[\n)/g, '$1    "h1:colleague-$2=",\n'));
    await expectCode(2, 'diff', project.lab);
    const kept = Array.from(readFileSync(lockFile, 'utf8').matchAll(/h1:colleague-\w+/g), ([hash]) => hash);
    expect(kept).toEqual(['h1:colleague-direct', 'h1:colleague-indirect']);
  });

  test('says which lines its provider needs in a provider_installation block of .tofurc', async () => {
    const configuration = path.join(home, '.tofurc');
    const write = (exclude: string, more: string) => {
      const own = `filesystem_mirror { path = "${installed}" ${exclude} }`;
      writeFileSync(configuration, `provider_installation {\n  ${own}\n  ${more}\n}\n`);
    };
    write('', '');
    const text = await expectCode(1, 'diff', project.lab);
    expect(text).toContain(`${configuration} has a provider_installation block`);
    const [, mirror = '', exclude = ''] = /Add to that block: (.*?\}), and (exclude = \[.*?\])/.exec(text) ?? [];
    write(exclude, mirror);
    expect(await expectCode(2, 'diff', project.lab)).not.toContain('provider_installation');
  });
});
