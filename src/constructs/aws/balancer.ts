import { Lb } from '@cdktf/provider-aws/lib/lb/index.js';
import { LbListener } from '@cdktf/provider-aws/lib/lb-listener/index.js';
import { LbTargetGroup } from '@cdktf/provider-aws/lib/lb-target-group/index.js';
import { LbTargetGroupAttachment } from '@cdktf/provider-aws/lib/lb-target-group-attachment/index.js';
import { Route53Record } from '@cdktf/provider-aws/lib/route53-record/index.js';
import { Route53Zone } from '@cdktf/provider-aws/lib/route53-zone/index.js';
import type { TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';
import { PORTS } from '../../schema/index.js';
import { REPLACED } from '../members.js';
import { addressOf, pinned } from '../pinned.js';

/** Seconds that open connections get to end by themselves after a machine was deregistered. */
const DRAINING_SECONDS = '30';
/** The same after it has failed its health checks, which is how nodes leave. By default they would be reset at once. */
const UNHEALTHY_DRAINING_SECONDS = 90;
/** The shortest interval that Amazon allows. */
const PROBE_SECONDS = 5;
const PROBE_TIMEOUT_SECONDS = 4;
const PROBES = 2;

interface BalancerProps {
  readonly isProtected: boolean;
  readonly vpcId: string;
  readonly subnetIds: readonly string[];
  readonly securityGroupId: string;
  /** Port on which clients connect. */
  readonly port: number;
  /** Whether nodes serve clients on the port with the certificate of the cluster's own names. */
  readonly isNamed: boolean;
  /**
   * Whether the load balancer is reachable from the internet. A public one has ids of its own in the stack.
   * @default false
   */
  readonly isPublic?: boolean;
}

/**
 * A network load balancer that passes TLS through: it has no key and no certificate, and the nodes see the clients'
 * addresses. It sends clients to machines whose agent answers `/ready` with 200, and to all machines if none does.
 */
export class Balancer {
  readonly balancer: Lb;
  readonly targets: LbTargetGroup;
  readonly #scope: Construct;
  readonly #prefix: '' | 'public_';
  readonly #isNamed: boolean;

  constructor(scope: Construct, props: BalancerProps) {
    this.#scope = scope;
    const { isPublic = false } = props;
    this.#prefix = isPublic ? 'public_' : '';
    this.#isNamed = props.isNamed;
    const named = (name: string) => `${this.#prefix}${name}`;
    const balancer = new Lb(scope, named('balancer'), {
      loadBalancerType: 'network',
      internal: !isPublic,
      subnets: [...props.subnetIds],
      securityGroups: [props.securityGroupId],
      enableCrossZoneLoadBalancing: true,
      enableDeletionProtection: props.isProtected,
    });
    this.balancer = pinned(balancer, named('balancer'));
    const targets = new LbTargetGroup(scope, named('targets'), {
      vpcId: props.vpcId,
      targetType: 'instance',
      protocol: 'TCP',
      port: PORTS.api,
      preserveClientIp: 'true',
      deregistrationDelay: DRAINING_SECONDS,
      targetHealthState: [
        { enableUnhealthyConnectionTermination: false, unhealthyDrainingInterval: UNHEALTHY_DRAINING_SECONDS },
      ],
      healthCheck: {
        protocol: 'HTTPS',
        port: String(PORTS.probe),
        path: '/ready',
        matcher: '200',
        interval: PROBE_SECONDS,
        timeout: PROBE_TIMEOUT_SECONDS,
        healthyThreshold: PROBES,
        unhealthyThreshold: PROBES,
      },
    });
    this.targets = pinned(targets, named('api'));
    const listener = new LbListener(scope, named('listener'), {
      loadBalancerArn: balancer.arn,
      protocol: 'TCP',
      port: props.port,
      defaultAction: [{ type: 'forward', targetGroupArn: targets.arn }],
    });
    pinned(listener, named('api'));
  }

  /** Registers every machine as a target. A new machine gets a new attachment. */
  attach(instances: TerraformResource): LbTargetGroupAttachment {
    const attachments = new LbTargetGroupAttachment(this.#scope, `${this.#prefix}attachments`, {
      targetGroupArn: this.targets.arn,
      targetId: '${each.value.id}',
      ...(this.#isNamed && { port: PORTS.named }),
      ...REPLACED,
    });
    pinned(attachments, `${this.#prefix}attachments`).addOverride('for_each', `\${${addressOf(instances)}}`);
    return attachments;
  }
}

/** A private zone in this VPC. It holds no other name, so it hides none. */
export function privateZone(scope: Construct, name: string, vpcId: string): Route53Zone {
  return pinned(new Route53Zone(scope, 'zone', { name, vpc: [{ vpcId }] }), 'cluster');
}

/** Gives the load balancer this name in a zone. */
export function dnsRecord(scope: Construct, name: string, zoneId: string, balancer: Lb): void {
  const alias = { name: balancer.dnsName, zoneId: balancer.zoneId, evaluateTargetHealth: false };
  pinned(new Route53Record(scope, 'name', { zoneId, name, type: 'A', alias }), 'cluster');
}
