import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Annotations, App, TerraformProvider, TerraformStack } from 'cdktf';
import type { Construct } from 'constructs';
import { mirrorObstacle, type ProviderPackage, providerPackage, writeImpliedMirror } from '../../distribution/index.js';
import { PROVIDER } from '../../schema/resources/index.js';
import type { NamesOf } from '../options/names.js';
import { withOptionWarnings } from '../options/unknown.js';
import { onSynthesis } from '../synthesis.js';
import { REGISTRY, type RequiredProvider, renderLockFile } from './lock-file.js';

const LOCK_FILE = '.terraform.lock.hcl';

/** Properties of the provider. */
export interface QuorateProviderProps {
  /** Directory of the built assets: `provider.mjs` and the files that it reads at run time. */
  readonly assets: string;
  /**
   * Root directory of the project, which contains `.quorate`.
   * @default the working directory
   */
  readonly projectDir?: string;
  /**
   * Lock file of the stack that is in version control. The hashes of other providers are taken from it.
   * @default `stacks/<stack>.terraform.lock.hcl` in the project, if it exists
   */
  readonly lockFile?: string;
}

const OPTIONS: NamesOf<QuorateProviderProps> = { assets: true, projectDir: true, lockFile: true };

/**
 * Quorate's Terraform provider in a stack. `HaCluster` adds it automatically. Synthesis copies the provider into the
 * stack's output directory, so that plain `cdktf deploy ENV` needs no registry, flag or environment variable.
 *
 * @example
 * new QuorateProvider(stack, 'quorate', { assets: path.join(root, 'dist') });
 */
export class QuorateProvider extends TerraformProvider {
  readonly #package: ProviderPackage;
  readonly #projectDir: string;
  readonly #lockFile: string;

  constructor(scope: Construct, id: string, props: QuorateProviderProps) {
    const described = providerPackage(props.assets);
    super(scope, id, {
      terraformResourceType: PROVIDER.name,
      terraformProviderSource: PROVIDER.source,
      terraformGeneratorMetadata: {
        providerName: PROVIDER.name,
        providerVersion: described.version,
        providerVersionConstraint: described.version,
      },
    });
    this.#package = described;
    this.#projectDir = path.resolve(props.projectDir ?? '.');
    const stack = TerraformStack.of(this);
    this.#lockFile = props.lockFile ?? path.join(this.#projectDir, 'stacks', `${stack.node.id}.terraform.lock.hcl`);
    onSynthesis(this, (dir) => this.#layBesideStack(dir));
    withOptionWarnings(this, 'QuorateProvider', props, OPTIONS, () => undefined);
    const obstacle = mirrorObstacle(process.env);
    if (obstacle) Annotations.of(this).addWarning(obstacle);
  }

  protected override synthesizeAttributes(): { [name: string]: unknown } {
    const app = App.of(this);
    const { workingDirectory } = app.manifest.forStack(TerraformStack.of(this));
    const dir = path.resolve(app.outdir, workingDirectory);
    return { project_dir: path.relative(dir, this.#projectDir) || '.' };
  }

  protected override synthesizeHclAttributes(): { [name: string]: unknown } {
    return this.synthesizeAttributes();
  }

  #layBesideStack(dir: string): void {
    writeImpliedMirror(dir, this.#package);

    const lockFile = path.join(dir, LOCK_FILE);
    const known = [this.#lockFile, lockFile]
      .filter((file) => existsSync(file))
      .map((file) => readFileSync(file, 'utf8'));
    const own = { source: PROVIDER.source, version: this.#package.version, h1: this.#package.h1 };
    const text = renderLockFile(own, this.#requiredProviders(), known);
    if (known.at(-1) !== text || !existsSync(lockFile)) writeFileSync(lockFile, text);
  }

  #requiredProviders(): RequiredProvider[] {
    const providers = TerraformStack.of(this).node.findAll().filter(TerraformProvider.isTerraformProvider);
    const required = new Map(
      providers.map(({ terraformProviderSource, terraformResourceType, terraformGeneratorMetadata: meta }) => {
        const source = fullSource(terraformProviderSource ?? terraformResourceType);
        return [source, { source, constraint: meta?.providerVersion ?? meta?.providerVersionConstraint }];
      }),
    );
    return [...required.values()];
  }
}

function fullSource(source: string): string {
  const parts = source.split('/');
  if (parts.length === 1) return `${REGISTRY}/hashicorp/${source}`;
  return parts.length === 2 ? `${REGISTRY}/${source}` : source;
}
