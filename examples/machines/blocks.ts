// Blocks of any provider under the names that its manual has, so that the examples need no generated bindings.
// The classes that `cdktf get` generates work in their place.
import { TerraformDataSource, TerraformProvider, TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';

type Arguments = Record<string, unknown>;

/** A `provider` block. Its credentials come from the environment, as its manual says. */
export class Provider extends TerraformProvider {
  constructor(
    scope: Construct,
    source: string,
    version: string,
    private readonly given: Arguments = {},
  ) {
    const name = source.slice(source.lastIndexOf('/') + 1);
    super(scope, name, {
      terraformResourceType: name,
      terraformProviderSource: source,
      terraformGeneratorMetadata: { providerName: name, providerVersionConstraint: version },
    });
  }

  protected override synthesizeAttributes(): Arguments {
    return this.given;
  }
}

/** A `resource` block. */
export class Resource extends TerraformResource {
  constructor(
    scope: Construct,
    type: string,
    id: string,
    private readonly given: Arguments,
  ) {
    super(scope, id, { terraformResourceType: type });
  }

  protected override synthesizeAttributes(): Arguments {
    return this.given;
  }
}

/** A `data` block. */
export class Data extends TerraformDataSource {
  constructor(
    scope: Construct,
    type: string,
    id: string,
    private readonly given: Arguments,
  ) {
    super(scope, id, { terraformResourceType: type });
  }

  protected override synthesizeAttributes(): Arguments {
    return this.given;
  }
}
