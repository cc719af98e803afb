import { Eip } from '@cdktf/provider-aws/lib/eip/index.js';
import { InternetGateway } from '@cdktf/provider-aws/lib/internet-gateway/index.js';
import { NatGateway } from '@cdktf/provider-aws/lib/nat-gateway/index.js';
import { Route } from '@cdktf/provider-aws/lib/route/index.js';
import { RouteTable } from '@cdktf/provider-aws/lib/route-table/index.js';
import { RouteTableAssociation } from '@cdktf/provider-aws/lib/route-table-association/index.js';
import { Subnet } from '@cdktf/provider-aws/lib/subnet/index.js';
import type { Construct } from 'constructs';
import { pinned } from '../pinned.js';

/**
 * Creates a NAT gateway in each zone, so that logins survive the loss of one.
 *
 * @param subnets the public subnets, which hold nothing else
 * @returns for each zone, the id of a route table that leads to its gateway
 */
export function natRouteTables(
  scope: Construct,
  vpcId: string,
  subnets: readonly { readonly availabilityZone: string; readonly cidrBlock: string }[],
): string[] {
  const tableTo = (name: string, target: { gatewayId: string } | { natGatewayId: string }) => {
    const table = pinned(new RouteTable(scope, `routes-${name}`, { vpcId }), name);
    const route = { routeTableId: table.id, destinationCidrBlock: '0.0.0.0/0', ...target };
    // Whatever uses the table waits for its route.
    return pinned(new Route(scope, `route-${name}`, route), name).routeTableId;
  };
  const internet = pinned(new InternetGateway(scope, 'internet', { vpcId }), 'internet');
  const routeTableId = tableTo('public', { gatewayId: internet.id });
  return subnets.map((location, index) => {
    const name = `nat_${index + 1}`;
    const subnet = pinned(
      new Subnet(scope, `subnet-${name}`, { vpcId, ...location, mapPublicIpOnLaunch: false }),
      name,
    );
    const association = new RouteTableAssociation(scope, `association-${name}`, { routeTableId, subnetId: subnet.id });
    const address = pinned(new Eip(scope, `address-${name}`, { domain: 'vpc' }), name);
    const gateway = new NatGateway(scope, name, {
      subnetId: subnet.id,
      allocationId: address.id,
      dependsOn: [pinned(association, name)],
    });
    return tableTo(name, { natGatewayId: pinned(gateway, name).id });
  });
}
