import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ISynthesisSession, TerraformProvider, TerraformResource, TerraformStack } from 'cdktf';
import type { Construct } from 'constructs';

const SOURCE = 'example.com/somebody/rig';
const VERSION = '1.0.0';

/** Every text may be an expression of Terraform. */
export interface ServerProps {
  readonly name: string;
  readonly zone: string;
  readonly userData: string;
  /** @default 'debian-12' */
  readonly image?: string;
  /** Plans every change as an update in place, which wipes the disk, as some providers do. @default false */
  readonly inPlace?: boolean;
}

/** Puts the provider of the rig in `dir` where Terraform finds it when it runs in `module`. */
export function offerProvider(dir: string, module: string): void {
  const mirror = join(module, 'terraform.d/plugins', SOURCE, VERSION, `linux_${process.arch.replace('x64', 'amd64')}`);
  const launcher = `#!/bin/sh\nRIG_FOLDER='${dir}' exec node '${dir}/provider.cjs' "$@"\n`;
  mkdirSync(mirror, { recursive: true });
  writeFileSync(join(mirror, `terraform-provider-rig_v${VERSION}`), launcher, { mode: 0o755 });
}

class RigProvider extends TerraformProvider {
  constructor(stack: TerraformStack, dir: string) {
    super(stack, 'rig', {
      terraformResourceType: 'rig',
      terraformProviderSource: SOURCE,
      terraformGeneratorMetadata: { providerName: 'rig', providerVersionConstraint: VERSION },
    });
    const onSynthesize = ({ outdir, manifest }: ISynthesisSession) =>
      offerProvider(dir, join(outdir, manifest.forStack(stack).workingDirectory));
    Object.defineProperty(this, Symbol.for('cdktf/customSynthesis'), { value: { onSynthesize } });
  }
}

class RigServer extends TerraformResource {
  constructor(
    scope: Construct,
    id: string,
    private readonly props: ServerProps,
  ) {
    super(scope, id, { terraformResourceType: 'rig_server' });
  }

  protected override synthesizeAttributes(): Record<string, unknown> {
    const { name, zone, userData, image, inPlace } = this.props;
    return { name, zone, image, user_data: userData, in_place: inPlace };
  }
}

/** What a stack needs of the rig in this directory. It works in any process. */
export function rigAt(dir: string) {
  return {
    /** The rig's command: `create NAME <USER-DATA`, `run NAME <SCRIPT`, `destroy`, `cut-power`, `power-on`, `state`, `console`, `list`. */
    command: join(dir, 'rig'),
    /** With a name after it, prints `running`, `off` or `gone`. It fails when the rig does not answer. */
    stateCommand: `${join(dir, 'rig')} state`,
    /** Declares the provider, which Terraform needs as long as its state has a server. */
    provider: (stack: TerraformStack) => new RigProvider(stack, dir),
    /** Declares a `rig_server`, and its provider unless the stack has it. */
    server(scope: Construct, id: string, props: ServerProps): { resource: TerraformResource; address: string } {
      const stack = TerraformStack.of(scope);
      if (!stack.node.tryFindChild('rig')) new RigProvider(stack, dir);
      const resource = new RigServer(scope, id, props);
      return { resource, address: resource.getStringAttribute('address') };
    },
  };
}
