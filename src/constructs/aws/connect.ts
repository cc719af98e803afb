import { Lazy } from 'cdktf';
import type { Construct } from 'constructs';
import { Access } from './access.js';
import { endpoints, instanceConnect } from './endpoints.js';
import { existingNetwork } from './existing-network.js';
import type { Connections } from './handles.js';
import { ownNetwork } from './network.js';
import type { AwsPlatformProps } from './platform-props.js';

/**
 * Declares the network and who may reach whom in it: operators, clients, machines, and the services of AWS.
 * @internal
 */
export function connect(
  scope: Construct,
  props: AwsPlatformProps,
  zones: readonly string[],
  entrance: ConstructorParameters<typeof Access>[2],
  proxy: string | undefined,
) {
  const { region, operators = [], publicBalancer, outboundHttps = false, vpc } = props;
  const own = vpc ? undefined : ownNetwork(scope, props.cidr ?? '10.20.0.0/20', zones);
  const network = vpc ? existingNetwork(scope, vpc, zones) : own?.network;
  if (!network) throw new Error('a network is given or made');
  const present = vpc?.endpoints ?? [];
  const access = new Access(scope, network.vpcId, entrance);
  access.admitOperators(operators);
  access.admitClients(props.clients, network.cidr, operators);
  const { services, made, storage } = endpoints(scope, {
    region,
    network,
    present,
    securityGroupId: access.endpoints.id,
    further: props.furtherEndpoints ?? [],
  });
  access.reachStorage(storage);
  if (present.some((service) => service !== 's3')) access.reachPresentEndpoints(network.cidr);
  access.reach(props.reach ?? []);
  let isOutbound = false;
  const connections: Connections = {
    allowFrom: (...clients) => access.allowFrom(clients),
    allowOutboundHttps: () => {
      if (isOutbound) return;
      isOutbound = true;
      own?.addNat();
      access.allowOutboundHttps();
    },
  };
  if (outboundHttps) connections.allowOutboundHttps();
  const elasticIps = Lazy.numberValue({ produce: () => (own && isOutbound ? zones.length : undefined) });
  const facade = publicBalancer && {
    subnetIds: publicBalancer.subnetIds,
    securityGroupId: access.publicBalancer(publicBalancer.allow).id,
  };
  const way =
    (props.instanceConnect ?? props.operators === undefined)
      ? instanceConnect(scope, network, access.members)
      : undefined;

  const serviceNetwork = props.service && { group: access.service(proxy), publicSubnets: own?.publicSubnets() };

  // Health checks of a public load balancer come from public subnets, its clients from their own networks.
  const publicly = publicBalancer ? [network.cidr, ...publicBalancer.allow] : [];
  // The service may be in any subnet. Its security group is what admits it.
  const ofService = serviceNetwork ? [network.cidr, ...(way ? [] : network.subnetCidrs)] : [];
  // What a machine admits from its boot to its enrollment.
  const networks = {
    // A connection through the Instance Connect endpoint comes from the endpoint's subnet, which can be any.
    operators: [...operators, ...(way ? network.subnetCidrs : []), ...ofService],
    members: [...network.subnetCidrs],
    balancers: [...new Set([...network.subnetCidrs, network.cidr])],
  };
  // Health checks come from the load balancer's addresses, client connections from the clients' own.
  const admitted = Lazy.anyValue({
    produce: () => ({
      ...networks,
      balancers: [...new Set([...network.subnetCidrs, ...access.clientNetworks(), ...publicly])],
    }),
  });
  const tunnel = way && { id: way.endpoint.id, dnsName: way.endpoint.dnsName };
  // By these rules and routes deploys reach machines and the builder, and both of them the services of AWS.
  const ways = [...access.rules, ...(own?.ways ?? []), ...(way?.parts ?? [])];
  return {
    network,
    access,
    services,
    made,
    facade,
    tunnel,
    ways,
    networks,
    admitted,
    connections,
    elasticIps,
    serviceNetwork,
  };
}
