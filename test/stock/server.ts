import { join } from 'node:path';
import { Fn, TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';

/** Every text may be an expression of Terraform. */
export interface ServerProps {
  readonly name: string;
  readonly zone: string;
  readonly userData: string;
  /** @default 'debian-12' */
  readonly image?: string;
  /** Plans every change as an update in place, as some providers do. The machine stays as it is. @default false */
  readonly inPlace?: boolean;
}

/** A machine of a rig as a resource of Terraform's built-in provider. */
class RigServer extends TerraformResource {
  constructor(
    scope: Construct,
    id: string,
    private readonly folder: string,
    private readonly props: ServerProps,
  ) {
    super(scope, id, { terraformResourceType: 'terraform_data' });
  }

  /** The file is named by the id, so Terraform does not know the address until the machine is made. */
  get address(): string {
    return Fn.file(`${join(this.folder, 'addresses')}/${this.getStringAttribute('id')}`);
  }

  protected override synthesizeAttributes(): Record<string, unknown> {
    const { name, zone, userData, image = 'debian-12', inPlace } = this.props;
    const input = { name, zone, image, user_data: userData };
    const self = (attribute: string) => `\${self.${attribute}}`;
    const rig = join(this.folder, 'rig');
    const create = {
      command: `printf %s "$USER_DATA" | ${rig} create "$NAME" "$IMAGE" "$ID"`,
      environment: {
        NAME: self('input.name'),
        IMAGE: self('input.image'),
        USER_DATA: self('input.user_data'),
        ID: self('id'),
      },
    };
    const destroy = { when: 'destroy', command: `${rig} destroy ${self('id')}` };
    // Among the attributes, CDKTF would drop it.
    this.addOverride('provisioner', [{ 'local-exec': create }, { 'local-exec': destroy }]);
    return { input, ...(inPlace ? {} : { triggers_replace: input }) };
  }
}

/** What a stack needs of the rig in this folder. It works in any process. */
export function rigAt(folder: string) {
  return {
    /** The rig's command: `create NAME <USER-DATA`, `run NAME <SCRIPT`, `destroy`, `cut-power`, `power-on`, `state`, `console`, `list`. */
    command: join(folder, 'rig'),
    /** With a name after it, prints `running`, `off` or `gone`. It fails when the rig does not answer. */
    stateCommand: `${join(folder, 'rig')} state`,
    server(scope: Construct, id: string, props: ServerProps): { resource: TerraformResource; address: string } {
      const resource = new RigServer(scope, id, folder, props);
      return {
        resource,
        get address() {
          return resource.address;
        },
      };
    },
  };
}
