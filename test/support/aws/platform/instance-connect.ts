import { createServer } from 'node:https';
import { connect } from 'node:net';
import {
  CreateNetworkInterfaceCommand,
  DeleteNetworkInterfaceCommand,
  DescribeNetworkInterfacesCommand,
  type EC2Client,
  type NetworkInterface,
} from '@aws-sdk/client-ec2';
import { refusal } from '../image-names.js';
import { tagsAt } from '../judge/calls/asked.js';
import type { Gate } from '../judge/gate.js';
import type { Answer } from '../trouble.js';
import { serveTunnels } from '../tunnel-server.js';

/** Name at which operators reach the endpoint. */
export const CONNECT_NAME = 'eice-0123.ec2-instance-connect-endpoint.eu-west-1.amazonaws.com';
/** Marks the network interface of the endpoint, by which the emulator knows of it. */
export const CONNECT_INTERFACE = 'EC2 Instance Connect Endpoint';
const SSH = 22;

/**
 * Answers the calls about EC2 Instance Connect endpoints, which the emulator does not know. As on Amazon the endpoint
 * has a network interface with its security groups; here this interface has its tags, too.
 *
 * @param address of the endpoint in its subnet
 */
export async function connectEndpointCall(asked: URLSearchParams, address: string, ec2: EC2Client): Promise<Answer> {
  const name = asked.get('Action');
  const answer = (element: string, content: string): Answer => ({
    status: 200,
    headers: { 'content-type': 'text/xml' },
    body: `<${name}Response xmlns="http://ec2.amazonaws.com/doc/2016-11-15/"><${element}>${content}</${element}></${name}Response>`,
  });
  if (name === 'CreateInstanceConnectEndpoint') {
    const Tags = Object.entries(tagsAt(asked, 'TagSpecification.1.Tag')).map(([Key, Value]) => ({ Key, Value }));
    const { NetworkInterface: made = {} } = await ec2.send(
      new CreateNetworkInterfaceCommand({
        SubnetId: asked.get('SubnetId') ?? '',
        Groups: [...asked].flatMap(([key, value]) => (key.startsWith('SecurityGroupId.') ? value : [])),
        PrivateIpAddress: address,
        Description: CONNECT_INTERFACE,
        TagSpecifications: [{ ResourceType: 'network-interface', Tags }],
      }),
    );
    return answer('instanceConnectEndpoint', described(made, 'create-in-progress'));
  }
  const id = asked.get('InstanceConnectEndpointId') ?? asked.get('InstanceConnectEndpointId.1') ?? '';
  const Filters = [{ Name: 'network-interface-id', Values: [interfaceOf(id)] }];
  const { NetworkInterfaces: [found] = [] } = await ec2.send(new DescribeNetworkInterfacesCommand({ Filters }));
  if (found === undefined) return refusal('InvalidInstanceConnectEndpointId.NotFound', `${id} does not exist`);
  if (name === 'DescribeInstanceConnectEndpoints')
    return answer('instanceConnectEndpointSet', `<item>${described(found, 'create-complete')}</item>`);
  await ec2.send(new DeleteNetworkInterfaceCommand({ NetworkInterfaceId: interfaceOf(id) }));
  return answer('instanceConnectEndpoint', described(found, 'delete-in-progress'));
}

/** The endpoint of this network interface, as EC2 describes it. */
function described(one: NetworkInterface, state: string): string {
  const { NetworkInterfaceId = '', AvailabilityZone = '', OwnerId, Groups = [], TagSet = [] } = one;
  const id = NetworkInterfaceId.replace(/^eni-/, 'eice-');
  const items = (all: readonly (string | undefined)[]) => all.map((item) => `<item>${item}</item>`).join('');
  const members = {
    instanceConnectEndpointId: id,
    instanceConnectEndpointArn: `arn:aws:ec2:${AvailabilityZone.slice(0, -1)}:${OwnerId}:instance-connect-endpoint/${id}`,
    state,
    ownerId: OwnerId,
    dnsName: CONNECT_NAME,
    vpcId: one.VpcId,
    subnetId: one.SubnetId,
    availabilityZone: AvailabilityZone,
    ipAddressType: 'ipv4',
    preserveClientIp: false,
    networkInterfaceIdSet: items([NetworkInterfaceId]),
    securityGroupIdSet: items(Groups.map(({ GroupId }) => GroupId)),
    tagSet: items(TagSet.map(({ Key, Value }) => `<key>${Key}</key><value>${Value}</value>`)),
  };
  return Object.entries(members)
    .map(([name, value]) => `<${name}>${value}</${name}>`)
    .join('');
}

/** Id of the network interface of an endpoint; other ids stay as they are. */
export function interfaceOf(id: string): string {
  return id.replace(/^eice-/, 'eni-');
}

interface EndpointProps {
  readonly gate: Gate;
  readonly certificate: string;
  readonly key: string;
  /** Address for operators. */
  readonly outside: string;
  /** Address in the subnet, from which machines are reached. */
  readonly inside: string;
}

/** Opens tunnels to port 22 of machines for operators whose policies allow it. */
export function connectEndpoint({ gate, certificate, key, outside, inside }: EndpointProps): void {
  const server = createServer({ cert: certificate, key });
  serveTunnels(server, async ({ url: path = '/', headers }) => {
    const host = new URL(path, 'wss://endpoint').searchParams.get('privateIpAddress') ?? '';
    const question = { method: 'GET', path, headers, body: Buffer.alloc(0) };
    const reached = await gate.admit(question, false, async () => connect({ host, port: SSH, localAddress: inside }));
    return 'status' in reached ? null : reached;
  });
  server.listen(443, outside);
}
