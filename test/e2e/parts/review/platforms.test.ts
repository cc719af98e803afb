import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { writeSpec } from '../../../../src/cluster/index.js';
import { Engine, Entry, Platform } from '../../../../src/constructs/index.js';
import { MachineRegistry } from '../../../../src/platforms/machine-registry.js';
import { type Review, reviewPlan, toPlan } from '../../../../src/review/index.js';
import { startAws } from '../../../support/aws/aws-server.js';
import { HAS_PROVIDER, providerVariables } from '../../../support/aws/provider.js';
import { spec } from '../../../support/cluster/spec/example.js';
import { PlannedStack, type StackProps } from '../../../support/labs/planned-stack.js';
import { onAws } from '../../../support/review/platform-edits.js';
import { planBetween } from '../../../support/review/stack-plans.js';

const byOption = ({ quorum }: Review) =>
  Object.fromEntries(
    quorum.flatMap(({ stack_changes = [] }) => stack_changes.map(({ option, findings }) => [option, findings.join()])),
  );

test('edits of a stack on hosts are judged in its plan', { timeout: 600_000 }, async () => {
  const stack = new PlannedStack();
  onTestFinished(() => stack.remove());
  const on = (host = {}, props = {}) => ({
    engine: Engine.openbao('2.7.1'),
    platform: Platform.hosts(
      [1, 2, 3].map((n) => ({ address: `127.9.0.${n}`, nodeAddresses: [`127.9.1.${n}`, `127.9.2.${n}`], ...host })),
      { entry: Entry.at('127.9.0.10'), members: ['127.9.0.0/16'], ...props },
    ),
  });
  // The servers do not exist: the test writes the store and the state of a deploy, and no plan refreshes them.
  await stack.environment.moveSite({ type: 'hosts' });
  await writeSpec(stack.environment.store, spec([], { environment: 'prod' }));
  await stack.declare(on());
  const created = await stack.changes();
  const members = Object.fromEntries(
    created
      .filter(({ type }) => type === 'quorate_hosted_machine')
      .map(
        ({
          change: {
            after: { slot, zone, image, node_addresses },
          },
        }) => [
          slot,
          { machine_id: `${slot}-00000000`, slot, zone, image, address: node_addresses[0], version: '2.7.1' },
        ],
      ),
  );
  stack.writeState(created, ({ type, index = '' }) => {
    const { machine_id: id, address } = members[index] ?? {};
    if (type === 'quorate_cluster') return { id: 'prod', cluster_id: 'cluster', members, membership_plan: null };
    if (type === 'quorate_operator') return { id: 'prod', public_key: 'ssh-ed25519 AAAA' };
    return id ? { id, address, ...(type === 'quorate_member' && { machine_id: id }) } : {};
  });
  await writeSpec(stack.environment.store, spec([], { environment: 'prod', members }));
  for (const { change } of created.filter(({ type }) => type === 'quorate_hosted_machine')) {
    const { machine_id: id, slot, zone, image, address } = members[change.after.slot];
    const pinned = { host_key: '', pinned_at: '', claimed: true, released: false, phase: 'started' } as const;
    await new MachineRegistry(stack.environment.store).add({
      id,
      instance: change.after.host,
      slot,
      zone,
      image,
      address,
      ...pinned,
    });
  }
  const review = async (props: StackProps) => {
    await stack.declare(props);
    await stack.succeeds('plan', '-refresh=false', '-out=plan');
    return byOption(reviewPlan(toPlan(JSON.parse(await stack.succeeds('show', '-json', 'plan')))));
  };

  expect(await review({ ...on(), engine: Engine.openbao('2.7.2') })).toEqual({ engine: 'QRV-ENGINE-ONE-WAY' });
  expect(
    await review({ ...on({ zone: 'rack' }, { clients: ['0.0.0.0/0'], operators: ['10.1.0.0/24'] }), port: 443 }),
  ).toEqual({
    nodes: 'QRV-QUORUM-ZONE',
    port: 'QRV-CLIENTS-BREAK',
    'platform.clients': 'QRV-NET-WORLD',
    'platform.operators': 'QRV-ACCESS-LOST',
  });
});

test.runIf(HAS_PROVIDER)(
  'edits of a stack on AWS are judged in the values that its provider plans',
  { timeout: 600_000 },
  async () => {
    const stack = new PlannedStack();
    onTestFinished(() => stack.remove());
    const { url, stop } = await startAws();
    onTestFinished(stop);
    Object.assign(stack.variables, await providerVariables(join(stack.project, 'providers')), {
      AWS_ENDPOINT_URL: url,
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_ACCESS_KEY_ID: 'tests',
      AWS_SECRET_ACCESS_KEY: 'of-no-use-elsewhere',
    });
    const planned = async (props: StackProps) => {
      await stack.declare(props);
      return Object.fromEntries((await stack.changes()).map(({ address, change }) => [address, change.after]));
    };
    const strong = await planned(
      onAws({
        auditDays: 90,
        outboundHttps: true,
        alarmTopicArn: 'arn:aws:sns:eu-west-1:123456789012:alarms',
        reach: [{ network: '10.9.0.0/24', port: 5432 }],
      }),
    );
    const weak = await planned({
      ...onAws({ zones: ['eu-west-1a'], clients: ['10.0.0.0/8'], volume: { size: 8 } }),
      port: 443,
    });

    const [forth, back] = [planBetween(strong, weak), planBetween(weak, strong)].map((plan) =>
      byOption(reviewPlan(plan)),
    );
    expect(
      Object.fromEntries(Object.keys(forth ?? {}).map((option) => [option, [forth?.[option], back?.[option]]])),
    ).toMatchObject({
      audit: ['QRV-AUDIT-OFF', ''],
      port: ['QRV-CLIENTS-BREAK', 'QRV-CLIENTS-BREAK'],
      'platform.zones': ['QRV-QUORUM-ZONE', ''],
      'platform.clients': ['QRV-NET-WIDENED', 'QRV-CLIENTS-BREAK'],
      'platform.volume.size': ['QRV-CAPACITY', ''],
      'platform.alarmTopicArn': ['QRV-MONITORING-OFF', ''],
      'platform.outboundHttps': ['QRV-CLIENTS-BREAK', 'QRV-NET-WIDENED'],
      'platform.reach': ['QRV-CLIENTS-BREAK', 'QRV-NET-WIDENED'],
    });
  },
);
