import { beforeEach, describe, expect, test } from 'vitest';
import type { TargetGroup } from '../../../../../src/cloud-clients/aws/target-groups.js';
import { Ec2Client } from '../../../../../src/platforms/aws/client/client.js';
import { consoleTail } from '../../../../../src/platforms/console-tail.js';
import { MachineRegistry } from '../../../../../src/platforms/machine-registry.js';
import { HOST_KEY_ON_CONSOLE } from '../../../../../src/schema/index.js';
import { ENROLLED, FakeEc2, HOST_KEY, ID, MACHINE } from '../../../../support/platforms/aws/client/fake-ec2.js';
import { MemoryStore } from '../../../../support/state/memory-store.js';

describe('machines on EC2', () => {
  let ec2: FakeEc2;
  let registry: MachineRegistry;
  let group: TargetGroup | null;
  let client: Ec2Client;
  const met = async () => await registry.add({ ...ENROLLED, pinned_at: new Date().toISOString() });

  beforeEach(() => {
    ec2 = new FakeEc2();
    ec2.tagged.push(FakeEc2.instance(ID));
    registry = new MachineRegistry(new MemoryStore());
    group = null;
    const groups = { targetsOf: async () => group };
    const operatorKey = async () => 'of no use';
    client = new Ec2Client({ environment: 'prod', ec2: ec2.client, groups, registry, operatorKey, liftingMs: 100 });
  });

  test('are sent nothing before their host key is recorded', async () => {
    await expect(client.channel(MACHINE)).rejects.toMatchObject({ code: 'QRT-NOT-MET' });
    await expect(client.channel('a-00000000')).rejects.toMatchObject({ code: 'QRT-NO-MACHINE' });
  });

  test('are identified by the first host key on their console', async () => {
    ec2.consoles.set(ID, `booting\r\n[ 1.2] ${HOST_KEY_ON_CONSOLE}${HOST_KEY}\r\nlogin: ${HOST_KEY_ON_CONSOLE}another`);
    // Nothing answers at that address, but the recorded host key stays.
    const given = AbortSignal.timeout(500);
    await expect(client.meet(MACHINE, given)).rejects.toThrow();
    expect(await registry.get(MACHINE)).toMatchObject({ host_key: HOST_KEY, instance: ID, claimed: false });
  });

  test('show the end of their console, also before their host key is recorded', async () => {
    expect(await client.logs(MACHINE, 2)).toEqual([]);
    ec2.consoles.set(ID, 'one\r\ntwo\r\nthree\r\n');
    expect(await client.logs(MACHINE, 2)).toEqual([{ source: 'console', text: 'two\nthree' }]);
    expect(await client.logs('a-00000000', 2)).toEqual([]);
    expect(await consoleTail(client, MACHINE)).toBe('. End of its console:\none\ntwo\nthree');
  });

  test('count as enrolled only once they are, and are protected from then on', async () => {
    await registry.add({ ...ENROLLED, claimed: false, pinned_at: new Date().toISOString() });
    await client.abandon(MACHINE);
    expect(await client.machine(MACHINE)).toMatchObject({ claimed: false, state: 'running' });
    await client.claim(MACHINE);
    expect(await client.machine(MACHINE)).toMatchObject({ claimed: true });
    expect(ec2.asked.filter((asked) => asked !== 'tags')).toEqual([`protect ${ID} false`, `protect ${ID} true`]);
  });

  test('are started when they have stopped, and left alone while they run', async () => {
    await met();
    const starts = () => ec2.asked.filter((asked) => asked.startsWith('start'));
    await client.start(MACHINE, AbortSignal.timeout(500));
    expect(starts()).toEqual([]);
    ec2.tagged.splice(0, 1, FakeEc2.instance(ID, { state: 'stopped' }));
    // No agent answers here.
    await expect(client.start(MACHINE, AbortSignal.timeout(500))).rejects.toThrow();
    expect(starts()).toEqual([`start ${ID}`]);
  });

  test('lose their termination protection when they are released, and are not listed any more', async () => {
    await met();
    const began = performance.now();
    await client.release(MACHINE);
    expect(ec2.asked).toContain(`protect ${ID} false`);
    // Terraform terminates the instance next, which EC2 refuses for a while.
    expect(performance.now() - began).toBeGreaterThanOrEqual(99);
    expect(await client.machines()).toEqual([]);
    await client.release(MACHINE);
  });

  test('are terminated by a sweep, which switches off the protection first', async () => {
    await client.sweep(MACHINE);
    expect(ec2.asked.filter((asked) => asked !== 'tags')).toEqual([`protect ${ID} false`, `terminate ${ID}`]);
  });

  test('are terminated by a sweep as soon as the protection no longer applies', async () => {
    ec2.protectedFor = 2;
    await client.sweep(MACHINE);
    expect(ec2.asked.filter((asked) => asked === `terminate ${ID}`)).toHaveLength(3);
  });

  test('are unknown, not gone, when nothing lists them', async () => {
    expect(await client.state('b-00000000')).toBe('unknown');
  });

  test('have the health that the load balancer’s target group reports', async () => {
    await met();
    expect(await client.targets()).toBeNull();
    const targets = [
      { instance: ID, state: 'healthy' as const },
      { instance: 'i-of-somebody-else', state: 'healthy' as const },
    ];
    group = { address: 'lb.example', targets };
    expect([...((await client.targets()) ?? [])]).toEqual([[MACHINE, 'healthy']]);
    expect(await client.balancer()).toEqual({
      address: 'lb.example',
      failing_open: false,
      targets: [{ id: MACHINE, state: 'healthy' }],
    });
  });

  test('keep the host key that the first deploy recorded', async () => {
    await met();
    await registry.add({ ...(await pinned()), host_key: `ssh-ed25519 ${'B'.repeat(68)}` });
    expect((await pinned()).host_key).toBe(HOST_KEY);
  });

  async function pinned() {
    const enrolled = await registry.get(MACHINE);
    if (!enrolled) throw new Error('it was not met');
    return enrolled;
  }
});
