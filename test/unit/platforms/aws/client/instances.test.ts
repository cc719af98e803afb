import { beforeEach, describe, expect, test } from 'vitest';
import { Ec2Machines } from '../../../../../src/platforms/aws/client/instances.js';
import { MachineRegistry } from '../../../../../src/platforms/machine-registry.js';
import { ENROLLED, FakeEc2, ID, IMAGE, MACHINE } from '../../../../support/platforms/aws/client/fake-ec2.js';
import { MemoryStore } from '../../../../support/state/memory-store.js';

describe('the list of machines on EC2', () => {
  let ec2: FakeEc2;
  let registry: MachineRegistry;
  let seen: Ec2Machines;
  const enrolled = async (change: { pinned_at?: string; claimed?: boolean } = {}) =>
    await registry.add({ ...ENROLLED, ...change });

  beforeEach(() => {
    ec2 = new FakeEc2();
    registry = new MachineRegistry(new MemoryStore());
    seen = new Ec2Machines('prod', ec2.client, registry);
  });

  test('finds machines by their tags; an id is the slot and the last eight digits of the instance id', async () => {
    ec2.tagged.push(FakeEc2.instance(ID));
    const about = { id: MACHINE, slot: 'a', zone: 'eu-west-1a', address: '10.20.0.4', image: IMAGE };
    expect(await seen.all()).toMatchObject([{ ...about, state: 'running', claimed: false, enrolled: null }]);
  });

  test.each([
    ['pending', 'unknown'],
    ['running', 'running'],
    ['stopping', 'unknown'],
    ['stopped', 'stopped'],
    ['shutting-down', 'unknown'],
    ['terminated', 'gone'],
  ] as const)('gives an enrolled machine that EC2 calls %s the state %s', async (state, expected) => {
    await enrolled();
    ec2.tagged.push(FakeEc2.instance(ID, { state, privateAddress: null }));
    expect(await seen.all()).toMatchObject([{ id: MACHINE, address: '10.20.0.4', state: expected }]);
  });

  test('finds an enrolled machine that has lost its tags by its instance id', async () => {
    await enrolled();
    ec2.byId.set(ID, FakeEc2.instance(ID, { tags: {} }));
    expect(await seen.all()).toMatchObject([{ id: MACHINE, state: 'running' }]);
  });

  test('does not call a machine gone that EC2 does not list right after its enrolment', async () => {
    await enrolled({ pinned_at: new Date().toISOString() });
    expect(await seen.all()).toMatchObject([{ id: MACHINE, state: 'unknown' }]);
  });

  test('calls a machine gone that EC2 does not list long after its enrolment', async () => {
    await enrolled();
    expect(await seen.all()).toMatchObject([{ id: MACHINE, state: 'gone' }]);
  });

  test('fails when EC2 does not answer, and asks again the next time', async () => {
    await enrolled();
    ec2.failing = true;
    await expect(seen.all()).rejects.toThrow('EC2 does not answer');
    ec2.failing = false;
    ec2.tagged.push(FakeEc2.instance(ID));
    expect(await seen.all()).toMatchObject([{ id: MACHINE, state: 'running' }]);
  });

  test('leaves out instances without a slot: builders have the environment’s tag too', async () => {
    ec2.tagged.push(FakeEc2.instance(ID, { tags: { 'quorate:environment': 'prod' } }));
    expect(await seen.all()).toEqual([]);
  });

  test('sends one request to EC2 for calls at the same time', async () => {
    ec2.tagged.push(FakeEc2.instance(ID));
    await Promise.all([seen.all(), seen.one(MACHINE), seen.all()]);
    expect(ec2.asked).toEqual(['tags']);
  });
});
