import type { ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import { awsFailure } from './aws-error.js';
import { type AwsLocation, clientSettings } from './client-settings.js';

type Library = typeof import('./target-groups-library.js');

/** The state of one instance behind a load balancer. */
export interface GroupTarget {
  readonly instance: string;
  readonly state: 'healthy' | 'unhealthy' | 'draining';
}

/** The load balancer of an environment: its DNS name (null until it has one) and its targets. */
export interface TargetGroup {
  readonly address: string | null;
  readonly targets: readonly GroupTarget[];
}

/** Network load balancers of one region. Methods throw QuorateError `QRT-AWS`. */
export interface TargetGroups {
  /** Null when no target group has the environment's tag. */
  targetsOf(environment: string): Promise<TargetGroup | null>;
}

/** The most groups whose tags one request can read. */
const AT_ONCE = 20;
const TAG = 'quorate:environment';

/** Target groups through the AWS SDK, which is loaded with the first call. */
export function openTargetGroups(location: AwsLocation): TargetGroups {
  let opened: Promise<{ client: ElasticLoadBalancingV2Client; library: Library }> | undefined;
  const known = new Map<string, { readonly arn: string; readonly address: string | null }>();
  const open = async () => {
    const library = await import('./target-groups-library.js');
    return { client: new library.ElasticLoadBalancingV2Client(clientSettings(location)), library };
  };
  const groupOf = async (environment: string, client: ElasticLoadBalancingV2Client, library: Library) => {
    const found = known.get(environment) ?? (await find(environment, client, library));
    if (found) known.set(environment, found);
    return found;
  };
  return {
    targetsOf: async (environment) => {
      opened ??= open();
      const { client, library } = await opened;
      try {
        const group = await groupOf(environment, client, library);
        if (group === null) return null;
        const health = new library.DescribeTargetHealthCommand({ TargetGroupArn: group.arn });
        const { TargetHealthDescriptions = [] } = await client.send(health);
        const targets = TargetHealthDescriptions.flatMap(({ Target, TargetHealth }) =>
          Target?.Id === undefined ? [] : [{ instance: Target.Id, state: stateOf(TargetHealth?.State) }],
        );
        return { address: group.address, targets };
      } catch (error) {
        throw awsFailure(`read the targets of ${environment}`, location.region, error);
      }
    },
  };
}

async function find(environment: string, client: ElasticLoadBalancingV2Client, library: Library) {
  for await (const { TargetGroups = [] } of library.paginateDescribeTargetGroups({ client, pageSize: AT_ONCE }, {})) {
    const arns = TargetGroups.flatMap(({ TargetGroupArn }) => TargetGroupArn ?? []);
    if (arns.length === 0) continue;
    const { TagDescriptions = [] } = await client.send(new library.DescribeTagsCommand({ ResourceArns: arns }));
    const ours = TagDescriptions.find(({ Tags = [] }) =>
      Tags.some(({ Key, Value }) => Key === TAG && Value === environment),
    );
    if (ours?.ResourceArn === undefined) continue;
    const [balancer] = TargetGroups.find(({ TargetGroupArn }) => TargetGroupArn === ours.ResourceArn)
      ?.LoadBalancerArns ?? [undefined];
    return { arn: ours.ResourceArn, address: balancer === undefined ? null : await nameOf(balancer, client, library) };
  }
  return null;
}

async function nameOf(arn: string, client: ElasticLoadBalancingV2Client, library: Library): Promise<string | null> {
  const described = await client.send(new library.DescribeLoadBalancersCommand({ LoadBalancerArns: [arn] }));
  return described.LoadBalancers?.[0]?.DNSName ?? null;
}

/** Every other state counts as unhealthy: such a target gets no traffic as long as another one is healthy. */
function stateOf(state: string | undefined): GroupTarget['state'] {
  return state === 'healthy' || state === 'draining' ? state : 'unhealthy';
}
