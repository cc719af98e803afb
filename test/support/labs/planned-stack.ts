import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { App, TerraformStack } from 'cdktf';
import { execa } from 'execa';
import { expect } from 'vitest';
import { Custody, Engine, HaCluster, type HaClusterProps } from '../../../src/constructs/index.js';
import { openEnvironment } from '../../../src/environment/index.js';
import type { Json } from '../clouds/front.js';

export type StackProps = Partial<HaClusterProps> & Pick<HaClusterProps, 'platform'>;

/** A resource instance as a plan lists it. */
export interface Planned {
  readonly address: string;
  readonly type: string;
  readonly name: string;
  readonly index?: string | number;
  readonly provider_name: string;
  readonly change: { readonly actions: readonly string[]; readonly after: Json };
}

/**
 * The stack `prod` in a temporary project, under plain Terraform with the real providers. It boots no machine: a test
 * applies parts of it with `-target`, or writes the state that a deploy would have left.
 */
export class PlannedStack {
  readonly project = mkdtempSync(join(tmpdir(), 'planned-'));
  readonly dir = join(this.project, 'cdktf.out/stacks/prod');
  readonly environment = openEnvironment(this.project, 'prod');
  /** For Terraform and its providers. */
  readonly variables: Record<string, string> = { PATH: process.env['PATH'] ?? '', HOME: this.project };
  readonly #state = join(this.project, 'terraform.tfstate');

  /** Synthesizes the stack with these properties. @param edit changes the configuration afterwards */
  async declare(props: StackProps, edit: (configuration: Json) => void = () => undefined): Promise<void> {
    const app = new App({ outdir: join(this.project, 'cdktf.out') });
    const usual = { engine: Engine.vault('1.21.4'), custody: Custody.lab() };
    new HaCluster(new TerraformStack(app, 'prod'), 'vault', { ...usual, ...props });
    app.synth();
    const file = join(this.dir, 'cdk.tf.json');
    const configuration = JSON.parse(readFileSync(file, 'utf8'));
    configuration.provider.quorate[0].project_dir = this.project;
    configuration.terraform.backend = { local: { path: this.#state } };
    edit(configuration);
    writeFileSync(file, JSON.stringify(configuration));
    if (!existsSync(join(this.dir, '.terraform'))) await this.succeeds('init');
  }

  /** Runs Terraform. In `text`, all white space is single spaces. */
  async terraform(...args: string[]): Promise<{ exitCode: number | undefined; stdout: string; text: string }> {
    const env = { ...this.variables, CHECKPOINT_DISABLE: '1', TF_INPUT: '0', TF_CLI_ARGS: '-no-color' };
    const options = { cwd: this.dir, env, extendEnv: false, reject: false, all: true } as const;
    const { exitCode, stdout, all } = await execa(process.env['TERRAFORM_BINARY_NAME'] ?? 'terraform', args, options);
    return { exitCode, stdout, text: all.replaceAll(/\s+/g, ' ') };
  }

  /** Returns what the command printed on standard output. */
  async succeeds(...args: string[]): Promise<string> {
    const { exitCode, stdout, text } = await this.terraform(...args);
    expect(exitCode, text).toBe(0);
    return stdout;
  }

  /** Returns the output of a plan that has to fail. */
  async refusal(...args: string[]): Promise<string> {
    const { exitCode, text } = await this.terraform('plan', ...args);
    expect(exitCode, text).toBe(1);
    return text;
  }

  /** What a plan would change. */
  async changes(...args: string[]): Promise<readonly Planned[]> {
    await this.succeeds('plan', '-out=plan', ...args);
    const { resource_changes: all = [] } = JSON.parse(await this.succeeds('show', '-json', 'plan'));
    return all.filter(({ change }: Planned) => !['no-op', 'read'].includes(change.actions.join()));
  }

  /** Replaces the state by one that has these objects, with the planned attributes and those that `more` returns. */
  writeState(objects: readonly Planned[], more: (object: Planned) => object): void {
    const resources = new Map<string, Json>();
    for (const object of objects) {
      const { type, name, index, provider_name, change } = object;
      const block = { mode: 'managed', type, name, provider: `provider["${provider_name}"]`, instances: [] };
      const { instances } =
        resources.get(`${type}.${name}`) ?? resources.set(`${type}.${name}`, block).get(`${type}.${name}`);
      instances.push({ index_key: index, schema_version: 0, attributes: { ...change.after, ...more(object) } });
    }
    const state = {
      version: 4,
      terraform_version: '1.11.0',
      serial: 1,
      lineage: 'prod',
      resources: [...resources.values()],
    };
    writeFileSync(this.#state, JSON.stringify(state));
  }

  remove(): void {
    rmSync(this.project, { recursive: true, force: true });
  }
}
