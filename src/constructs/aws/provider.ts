import { AwsProvider, type AwsProviderConfig } from '@cdktf/provider-aws/lib/provider/index.js';
import { TerraformProvider, TerraformStack, Token } from 'cdktf';
import type { Construct } from 'constructs';

/** The part of a synthesized configuration that declares providers, for JSON or HCL. */
interface Written {
  readonly provider?: { readonly aws: readonly Readonly<Record<string, unknown>>[] };
}

const OURS = new WeakSet<object>();

/**
 * The AWS provider of the cluster's resources. Terraform takes one provider without an alias per stack: if the stack
 * declares one, the cluster uses it, with its account and role, and the one made here is left out of the configuration.
 * A provider with an alias, for another region, copies all other settings from the stack's own.
 */
export function clusterAwsProvider(
  scope: Construct,
  id: string,
  config: AwsProviderConfig & { readonly region: string },
): AwsProvider {
  const provider = new AwsProvider(scope, id, config);
  OURS.add(provider);
  // The methods are replaced on the instance. A subclass would load the AWS package in stacks that do not need it.
  for (const method of ['toTerraform', 'toHclTerraform'] as const) {
    const write = provider[method].bind(provider);
    provider[method] = () => {
      const other = ownProviderOf(provider);
      if (!other) return write();
      return config.alias === undefined ? {} : withSettingsOf(other[method](), write());
    };
  }
  if (config.alias === undefined) {
    provider.node.addValidation({ validate: () => complaints(ownProviderOf(provider), config.region) });
  }
  return provider;
}

/** The AWS provider without an alias that the stack itself declares, if there is one. */
function ownProviderOf(ours: AwsProvider): AwsProvider | undefined {
  const providers = TerraformStack.of(ours).node.findAll().filter(TerraformProvider.isTerraformProvider);
  const type = ours.terraformResourceType;
  const other = providers.find((each) => !OURS.has(each) && each.terraformResourceType === type && !each.alias);
  return other as AwsProvider | undefined;
}

function withSettingsOf(others: Written, own: Written): Written {
  const [settings] = others.provider?.aws ?? [];
  return { ...own, provider: { aws: (own.provider?.aws ?? []).map((each) => ({ ...settings, ...definedOf(each) })) } };
}

function definedOf(attributes: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(attributes).filter(([, value]) => value !== undefined));
}

function complaints(own: AwsProvider | undefined, region: string): string[] {
  if (!own || own.region === region || Token.isUnresolved(own.region)) return [];
  return [
    `The cluster is in ${region}, and the stack's own AwsProvider (${own.node.path}) specifies ${own.region ?? 'no region'}: ` +
      `give it region: '${region}', or an alias`,
  ];
}
