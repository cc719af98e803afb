import type { Construct } from 'constructs';
import { Access } from './access.js';
import { endpoints, instanceConnect } from './endpoints.js';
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
) {
  const { region, operators, publicBalancer, outboundHttps = false } = props;
  const own = props.vpc ? undefined : ownNetwork(scope, props.cidr ?? '10.20.0.0/20', zones, outboundHttps);
  const network = props.vpc ?? own?.network;
  if (!network) throw new Error('a network is given or made');
  const clients = props.clients ?? [network.cidr];
  const access = new Access(scope, network.vpcId, entrance);
  access.admitOperators(operators);
  // Operators are clients, too: deploys measure writes, and people log in.
  access.admitClients([...new Set([...clients, ...operators])]);
  const { services, made, storage } = endpoints(scope, {
    region,
    network,
    securityGroupId: access.endpoints.id,
    further: props.furtherEndpoints ?? [],
  });
  access.reachStorage(storage);
  if (network.endpoints?.some((service) => service !== 's3')) access.reachPresentEndpoints(network.cidr);
  access.reach(props.reach ?? []);
  if (outboundHttps) access.allowOutboundHttps();
  const facade = publicBalancer && {
    subnetIds: publicBalancer.subnetIds,
    securityGroupId: access.publicBalancer(publicBalancer.allow).id,
  };
  const way = props.instanceConnect ? instanceConnect(scope, network, access.members) : undefined;

  // Health checks of a public load balancer come from public subnets, its clients from their own networks.
  const publicly = publicBalancer ? [network.cidr, ...publicBalancer.allow] : [];
  const networks = {
    // A connection through the Instance Connect endpoint comes from the endpoint's subnet, which is the first one.
    operators: [...operators, ...(way ? network.subnetCidrs.slice(0, 1) : [])],
    members: [...network.subnetCidrs],
    // Health checks come from the load balancer's addresses, client connections from the clients' own.
    balancers: [...new Set([...network.subnetCidrs, ...clients, ...publicly])],
  };
  const tunnel = way && { id: way.endpoint.id, dnsName: way.endpoint.dnsName };
  // By these rules and routes deploys reach machines and the builder, and both of them the services of AWS.
  const ways = [...access.rules, ...(own?.ways ?? []), ...(way?.parts ?? [])];
  return { network, access, services, made, facade, tunnel, ways, networks };
}
