import {
  TerraformDataSource,
  type TerraformMetaArguments,
  TerraformProvider,
  TerraformResource,
  TerraformStack,
} from 'cdktf';
import type { Construct } from 'constructs';
import { pinned } from '../pinned.js';
import { placeholder } from '../placeholder.js';

type Arguments = Readonly<Record<string, unknown>>;

/** A provider of HashiCorp's registry, and its settings. */
interface ProviderProps {
  readonly name: string;
  readonly version: string;
  readonly settings: Arguments;
  /** Exist before any of its resources is created. */
  readonly dependsOn: readonly TerraformResource[];
}

/** Has an alias, so that the stack may have the same provider with other settings. */
class OwnProvider extends TerraformProvider {
  constructor(
    scope: Construct,
    private readonly props: ProviderProps,
  ) {
    super(scope, props.name, {
      terraformResourceType: props.name,
      terraformProviderSource: `hashicorp/${props.name}`,
      terraformGeneratorMetadata: { providerName: props.name, providerVersionConstraint: props.version },
    });
  }

  override get alias(): string {
    return 'quorate';
  }

  protected override synthesizeAttributes(): Arguments {
    return this.props.settings;
  }

  /** The version of the stack's own bindings counts, if it has any. */
  override toTerraform(): unknown {
    const { terraform, ...block } = super.toTerraform();
    const providers = TerraformStack.of(this).node.findAll().filter(TerraformProvider.isTerraformProvider);
    const isAlone = providers.every((other) => other === this || other.terraformResourceType !== this.props.name);
    return isAlone ? { terraform, ...block } : block;
  }

  override toHclTerraform(): never {
    throw new Error(`A cluster with the provider ${this.props.name} is synthesized as JSON: leave --hcl out`);
  }
}

/** A resource of any type, with its arguments as the provider names them. */
export class Resource extends TerraformResource {
  constructor(
    scope: Construct,
    type: string,
    id: string,
    private readonly given: Arguments,
    meta: TerraformMetaArguments = {},
  ) {
    super(scope, `${type}-${id}`, { terraformResourceType: type, ...meta });
  }

  protected override synthesizeAttributes(): Arguments {
    return this.given;
  }
}

/**
 * Declares the blocks of a cloud's provider under the names in its manual. Its generated bindings are not needed: they
 * are large, and no longer updated.
 */
export class Blocks {
  readonly #provider: OwnProvider;

  constructor(
    private readonly scope: Construct,
    private readonly props: ProviderProps,
  ) {
    this.#provider = new OwnProvider(scope, props);
  }

  /** A resource with the address `PROVIDER_TYPE.quorate_ID`. */
  resource(
    type: string,
    id: string,
    given: Arguments,
    { scope = this.scope, ...meta }: TerraformMetaArguments & { scope?: Construct } = {},
  ): TerraformResource {
    const dependsOn = [...this.props.dependsOn, ...(meta.dependsOn ?? [])];
    return pinned(
      new Resource(scope, `${this.props.name}_${type}`, id, given, { ...meta, dependsOn, provider: this.#provider }),
      id,
    );
  }

  /** The resource of this type that was declared first. @throws Error without one */
  first(type: string): TerraformResource {
    const resources = this.scope.node.findAll().filter(TerraformResource.isTerraformResource);
    const found = resources.find(({ terraformResourceType }) => terraformResourceType === `${this.props.name}_${type}`);
    if (!found) throw new Error(`expected a resource of the type ${type}`);
    return found;
  }

  /**
   * Protects that address in a stack that has no such resource.
   *
   * @param required names of the arguments that the provider demands, even of a block without instances
   */
  placeholder(type: string, id: string, required: readonly string[]): void {
    placeholder(this.resource(type, id, Object.fromEntries(required.map((name) => [name, '${each.value}']))));
  }

  /** A data source without arguments. */
  data(type: string, id: string): TerraformDataSource {
    const config = { terraformResourceType: `${this.props.name}_${type}`, provider: this.#provider };
    return pinned(new TerraformDataSource(this.scope, `data-${type}-${id}`, config), id);
  }
}

/** Token for the attribute `id`. */
export function idOf(resource: TerraformResource): string {
  return resource.getStringAttribute('id');
}
