import type { TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';
import { QuorateAttachment, type QuorateLoadBalancer, QuorateMachine } from '../l1/index.js';
import { enrolments, MEMBERS, REPLACED } from '../members.js';
import { pinned } from '../pinned.js';

/** Properties that all machines of a cluster share. */
export interface LocalMachinesProps {
  readonly environment: string;
  readonly clusterName: string;
  /** Zone of each slot. */
  readonly zones: Readonly<Record<string, string>>;
  readonly image: string;
  readonly engineVersion: string;
  readonly names: readonly string[];
  readonly balancer: QuorateLoadBalancer;
  readonly dependsOn: TerraformResource[];
  readonly limits: { readonly memory: number; readonly cpus: number } | undefined;
}

/** One machine, one enrolment and one load balancer attachment per slot, each a block with `for_each`. */
export class LocalMachines {
  readonly attachments: QuorateAttachment;
  /** Terraform expression for the `members` of `quorate_cluster`, by slot. */
  readonly members: string;

  constructor(scope: Construct, props: LocalMachinesProps) {
    const { environment, image, balancer } = props;
    const machines = new QuorateMachine(scope, 'machines', {
      environment,
      role: 'member',
      slot: '${each.key}',
      zone: '${each.value}',
      image,
      ...(props.limits && { limits: props.limits }),
      dependsOn: props.dependsOn,
      ...REPLACED,
    });
    pinned(machines, 'machines').addOverride('for_each', props.zones);
    const each = `${machines.terraformResourceType}.machines`;
    const own = (attribute: string) => `\${${each}[each.key].${attribute}}`;

    const members = enrolments(scope, props, balancer.address, own);
    members.addOverride('for_each', `\${${each}}`);
    this.members = MEMBERS;

    this.attachments = new QuorateAttachment(scope, 'attachments', {
      environment,
      loadBalancerId: balancer.id,
      machineId: own('id'),
      address: own('address'),
      ...REPLACED,
    });
    pinned(this.attachments, 'attachments').addOverride('for_each', `\${${each}}`);
  }
}
