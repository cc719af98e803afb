import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DataResource } from 'cdktf';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { writeSpec } from '../../../src/cluster/index.js';
import { Engine, Entry, Platform } from '../../../src/constructs/index.js';
import { MachineRegistry } from '../../../src/platforms/machine-registry.js';
import { spec } from '../../support/cluster/spec/example.js';
import { type Planned, PlannedStack, type StackProps } from '../../support/labs/planned-stack.js';

// The servers do not exist, so no plan refreshes them. `hosts/lifecycle` reorders the list of a running cluster.
const NO_REFRESH = '-refresh=false';
const idOf = (slot: unknown) => `${slot}-00000000`;

/** The computed attributes of `quorate_cluster` after a deploy of these machines. */
function deployed(members: readonly { slot: string; zone: string; image: string; address: string }[], version: string) {
  const bySlot = members.map(({ slot, zone, image, address }) => {
    return [slot, { machine_id: idOf(slot), slot, zone, image, address, version }];
  });
  return { id: 'prod', cluster_id: 'cluster', members: Object.fromEntries(bySlot), membership_plan: null };
}

describe('a cluster on hosts that an earlier release deployed', () => {
  const stack = new PlannedStack();
  const addressOf = (n: number) => `127.9.0.${n}`;
  const host = (n: number) => ({
    address: addressOf(n),
    zone: n === 9 ? 'far' : `rack-${n}`,
    nodeAddresses: [`127.9.1.${n}`, `127.9.2.${n}`],
  });
  const on = (...voters: number[]): StackProps => ({
    engine: Engine.openbao('2.7.2'),
    nodes: voters.filter((n) => n !== 9).length as 3 | 5 | 7,
    followers: { zones: ['far'] },
    platform: Platform.hosts(voters.map(host), { entry: Entry.virtualIp('10.0.0.10'), members: ['127.9.0.0/16'] }),
  });
  const isMachine = ({ type }: Planned) => type === 'quorate_hosted_machine';
  /** For each slot whose machine would change: the host of its new machine, or null. */
  const moves = async (props: StackProps) => {
    await stack.declare(props);
    const machines = (await stack.changes(NO_REFRESH)).filter(isMachine);
    return Object.fromEntries(machines.map(({ index, change }) => [index, change.after?.host ?? null]));
  };
  const stored = () =>
    readdirSync(join(stack.project, '.quorate'), { recursive: true, withFileTypes: true })
      .filter((file) => file.isFile())
      .map(({ parentPath, name }) => [name, readFileSync(join(parentPath, name), 'utf8')]);

  // Those releases gave the slots by position, and had no resource for them.
  beforeAll(async () => {
    // With a cluster in the store, no plan asks the made-up virtual IP address whether it is free.
    const { store } = stack.environment;
    await stack.environment.moveSite({ type: 'hosts' });
    await writeSpec(store, spec([], { environment: 'prod' }));
    await stack.declare(on(3, 1, 9, 5, 2, 4));
    await stack.succeeds('plan', '-refresh-only');
    const created = (await stack.changes()).filter(({ type }) => type !== 'quorate_slots');
    const machines = created.filter(isMachine).map(({ change: { after } }) => {
      return { ...after, id: idOf(after.slot), address: after.node_addresses[0] };
    });
    expect(machines.map(({ slot, host }) => `${slot}${host.at(-1)}`)).toEqual(['a3', 'b1', 'c5', 'd2', 'e4', 'fa9']);
    const cluster = deployed(machines, '2.7.2');
    stack.writeState(created, ({ type, index }) => {
      const { id, address } = machines.find(({ slot }) => slot === index) ?? {};
      if (type === 'quorate_cluster') return cluster;
      if (type === 'quorate_operator') return { id: 'prod', public_key: 'ssh-ed25519 AAAA' };
      return id ? { id, address, ...(type === 'quorate_member' && { machine_id: id }) } : {};
    });
    await writeSpec(store, spec([], { environment: 'prod', members: cluster.members }));
    for (const { id, host: instance, slot, zone, image, address } of machines) {
      const pinned = { host_key: '', pinned_at: '', claimed: true, released: false };
      await new MachineRegistry(store).add({ id, instance, slot, zone, image, address, ...pinned, phase: 'started' });
    }
  });
  afterAll(() => stack.remove());

  test('keeps every machine although the list has another order, and the plan writes nothing', async () => {
    const before = stored();
    await stack.declare(on(1, 2, 3, 4, 5, 9));
    expect((await stack.changes(NO_REFRESH)).map(({ address }) => address)).toEqual(['quorate_slots.hosts[0]']);
    expect(stored()).toEqual(before);
    await stack.succeeds('apply', 'plan');
  });

  test('plans no change at all when two lines are swapped', async () => {
    await stack.declare(on(9, 2, 3, 4, 5, 1));
    expect(await stack.changes(NO_REFRESH)).toEqual([]);
  });

  test('touches only the nodes of hosts that are removed from the middle, or inserted there', async () => {
    expect(await moves(on(3, 5, 4, 9))).toEqual({ b: null, d: null });
    expect(await moves(on(1, 6, 2, 7, 3, 4, 5, 9))).toEqual({ f: addressOf(6), g: addressOf(7) });
  });

  test('gives a new host the slot of the one that it replaces, and undoing that after a failed deploy changes no machine', async () => {
    expect(await moves(on(6, 1, 2, 3, 4, 9))).toEqual({ c: addressOf(6) });
    await stack.succeeds('apply', '-auto-approve', NO_REFRESH, '-target=quorate_slots.hosts');
    expect(await moves(on(1, 2, 3, 4, 5, 9))).toEqual({});
  });
});

describe('a cluster on machines of any provider', () => {
  const stack = new PlannedStack();
  const inZones = (...zones: string[]): StackProps => ({
    platform: Platform.machines({
      zones,
      entry: Entry.at('vault.example.com'),
      machine: (scope) => ({ resource: new DataResource(scope, 'vm', {}), address: '127.9.0.1' }),
    }),
  });
  afterAll(() => stack.remove());

  test('refuses the same zones in another order, and accepts another zone', async () => {
    await stack.environment.moveSite({ type: 'machines' });
    await writeSpec(stack.environment.store, spec([], { environment: 'prod' }));
    await stack.declare(inZones('x', 'y', 'z'));
    const created = (await stack.changes()).filter(({ type }) => type === 'quorate_cluster');
    const members = Object.values<never>(created[0]?.change.after.members);
    stack.writeState(created, () => deployed(members, '1.21.4'));

    await stack.declare(inZones('y', 'x', 'z'));
    expect(await stack.refusal(NO_REFRESH)).toMatch(
      /QRT-ZONE-ORDER: .*\(y, x, z\).* Restore the deployed order: x, y, z/,
    );
    await stack.declare(inZones('x', 'w', 'z'));
    await stack.succeeds('plan', NO_REFRESH);
  });
});
