import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { DescribeInstancesCommand, type EC2Client } from '@aws-sdk/client-ec2';
import {
  DescribeTargetGroupAttributesCommand,
  DescribeTargetGroupsCommand,
  DescribeTargetHealthCommand,
  type ElasticLoadBalancingV2Client,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { BalancerTarget, type Delays, type Rules, rulesOf } from './balancer-target.js';
import type { Changes } from './changes.js';

/**
 * A Network Load Balancer for the target group that the emulator lists. It gives each connection to one target, tries no
 * other, and fails open.
 */
export class NetworkBalancer {
  readonly #targets = new Map<string, BalancerTarget>();
  #rules: Rules | undefined;
  #turn = 0;

  /** @param addresses on which it listens */
  constructor(
    private readonly addresses: readonly string[],
    private readonly delays: Delays,
    private readonly ec2: EC2Client,
    private readonly groups: ElasticLoadBalancingV2Client,
  ) {}

  /** The state of every target by the id of its instance, in the words of AWS. */
  states(): ReadonlyMap<string, string> {
    return new Map([...this.#targets].flatMap(([id, { state }]) => (state === 'unused' ? [] : [[id, state]])));
  }

  start(changes: Changes): void {
    const again = (): void =>
      void this.#poll()
        .catch((error: unknown) => process.stderr.write(`${error}\n`))
        .finally(() => changes.next().then(again));
    again();
  }

  async #poll(): Promise<void> {
    const { TargetGroups: [group] = [] } = await this.groups.send(new DescribeTargetGroupsCommand({}));
    if (group === undefined) return;
    const { TargetGroupArn } = group;
    const { Attributes = [] } = await this.groups.send(new DescribeTargetGroupAttributesCommand({ TargetGroupArn }));
    const isNew = this.#rules === undefined;
    const rules = Object.assign(this.#rules ?? {}, rulesOf(group, Attributes), this.delays);
    this.#rules = rules;
    for (const address of isNew ? this.addresses : []) {
      const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => this.#serve(client));
      await once(server.listen(rules.port, address), 'listening');
    }
    const { TargetHealthDescriptions = [] } = await this.groups.send(
      new DescribeTargetHealthCommand({ TargetGroupArn }),
    );
    const registered = TargetHealthDescriptions.flatMap(({ Target }) => Target?.Id ?? []);
    for (const id of registered) {
      if (!this.#targets.get(id)?.isRegistered)
        this.#targets.set(id, new BalancerTarget(await this.#addressOf(id), rules));
    }
    for (const [id, target] of this.#targets) if (!registered.includes(id)) target.deregister();
  }

  #serve(client: Socket): void {
    const all = [...this.#targets.values()];
    const routed = all.filter(({ isRouted }) => isRouted);
    const chosen = routed.length > 0 ? routed : all.filter(({ state }) => state.startsWith('unhealthy'));
    const target = chosen[this.#turn++ % chosen.length];
    if (target) target.pass(client);
    else client.resetAndDestroy();
  }

  async #addressOf(id: string): Promise<string> {
    const { Reservations } = await this.ec2.send(new DescribeInstancesCommand({ InstanceIds: [id] }));
    return Reservations?.[0]?.Instances?.[0]?.PrivateIpAddress ?? '';
  }
}
