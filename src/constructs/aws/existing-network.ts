import { DataAwsRouteTables } from '@cdktf/provider-aws/lib/data-aws-route-tables/index.js';
import { DataAwsSubnet } from '@cdktf/provider-aws/lib/data-aws-subnet/index.js';
import { DataAwsVpc } from '@cdktf/provider-aws/lib/data-aws-vpc/index.js';
import { Fn, type IResolvable, Lazy, TerraformResource, TerraformStack, Token } from 'cdktf';
import type { Construct } from 'constructs';
import { addressOf, pinned } from '../pinned.js';
import type { AwsNetwork } from './handles.js';
import type { Network } from './network.js';

/**
 * Looks up what the stack leaves out. Terraform defers a lookup whenever its subject has any change, so no result of one
 * may decide whether a machine is replaced.
 */
export function existingNetwork(scope: Construct, given: Network, zones: readonly string[]): AwsNetwork {
  const { vpcId } = given;
  const perZone = (list: readonly string[]) =>
    zones.map((_, index): string => (Token.isUnresolved(list) ? Fn.element(list, index) : (list[index] ?? '')));
  const subnetIds = perZone(given.subnetIds);
  let vpc: DataAwsVpc | undefined;
  const lookedUp = () => {
    vpc ??= pinned(new DataAwsVpc(scope, 'existing-vpc', { id: vpcId }), 'network');
    return vpc;
  };
  const cidrOf = (id: string, index: number) =>
    pinned(new DataAwsSubnet(scope, `existing-subnet-${index}`, { id }), `private_${index + 1}`).cidrBlock;
  const tableOf = (id: string, index: number) => {
    const filter = [{ name: 'association.subnet-id', values: [id] }];
    const tables = new DataAwsRouteTables(scope, `existing-routes-${index}`, { vpcId, filter });
    tables.addOverride('depends_on', associatorsOf(scope, id));
    // A subnet without an association uses the main table.
    return Fn.try([Fn.element(pinned(tables, `private_${index + 1}`).ids, 0), lookedUp().mainRouteTableId]);
  };
  return {
    vpcId,
    subnetIds,
    cidr: given.cidr ?? lookedUp().cidrBlock,
    subnetCidrs: given.subnetCidrs ? perZone(given.subnetCidrs) : subnetIds.map(cidrOf),
    routeTableIds: given.routeTableIds ?? Token.asList(Fn.distinct(subnetIds.map(tableOf))),
  };
}

/** What gives a subnet of the same stack its route table: its module, or associations. Before that, it has the main table. */
function associatorsOf(scope: Construct, subnetId: string): IResolvable {
  return Lazy.anyValue({
    produce: (context) => {
      const [source] = /\b(?:module|aws_subnet)\.[\w-]+/.exec(context.resolve(subnetId)) ?? [];
      if (source === undefined || source.startsWith('module.')) return source && [source];
      const resources = TerraformStack.of(scope).node.findAll().filter(TerraformResource.isTerraformResource);
      return resources
        .filter(({ terraformResourceType }) => terraformResourceType === 'aws_route_table_association')
        .filter((one) => new RegExp(`${source}\\b`).test(JSON.stringify(context.resolve(one.toTerraform()))))
        .map(addressOf);
    },
  });
}
