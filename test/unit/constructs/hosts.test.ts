import { TerraformStack, Testing } from 'cdktf';
import { describe, expect, test } from 'vitest';
import {
  Custody,
  Engine,
  Entry,
  HaCluster,
  type HaClusterProps,
  type HostProps,
  type HostsPlatformProps,
  Platform,
  Seal,
} from '../../../src/index.js';

const host = (n: number): HostProps => ({ address: `10.0.0.1${n}`, nodeAddresses: [`10.0.0.2${n}`, `10.0.0.3${n}`] });
const THREE = [1, 2, 3].map(host);
const first = (change: object) => [{ ...host(1), ...change }, host(2), host(3)];

function synth(hosts = THREE, props: Partial<HostsPlatformProps> = {}, cluster: Partial<HaClusterProps> = {}) {
  const stack = new TerraformStack(Testing.app(), 'prod');
  const platform = Platform.hosts(hosts, { entry: Entry.at('vault.example.com'), ...props });
  new HaCluster(stack, 'vault', { engine: Engine.openbao('2.7.2'), platform, custody: Custody.lab(), ...cluster });
  const { resource, locals } = JSON.parse(Testing.synth(stack));
  return { ...resource, hosts: locals.quorate_hosts };
}

test('lists each host with its defaults, makes new machines first, and seals with the peers', () => {
  const {
    hosts,
    quorate_hosted_machine: hosted,
    quorate_cluster: made,
  } = synth(first({ zone: 'rack-1', user: 'admin' }));
  expect(hosts).toMatchObject([
    { address: '10.0.0.11', zone: 'rack-1', login: { user: 'admin', port: 22 } },
    { address: '10.0.0.12' },
    { zone: '10.0.0.13', node_addresses: ['10.0.0.23', '10.0.0.33'], login: { user: 'root' } },
  ]);
  expect(hosted.machines.lifecycle).toEqual({ create_before_destroy: true });
  expect(made.cluster.seal).toEqual({ type: 'peers' });
});

test('another host changes nothing of the other machines', () => {
  const before = synth().quorate_hosted_machine.machines;
  const other = first({ address: '10.9.0.1', nodeAddresses: ['10.9.0.2'] });
  expect(synth(other).quorate_hosted_machine.machines).toMatchObject(before);
});

test('a virtual address gets into the identity, and its package into the image', () => {
  const [plain, virtual] = [synth(), synth(THREE, { entry: Entry.virtualIp('10.0.0.10') })];
  expect(JSON.parse(virtual.quorate_hosted_machine.machines.seed).virtual_ip.address).toBe('10.0.0.10');
  expect(virtual.quorate_image.image.packages).toEqual(['systemd-container', 'keepalived']);
  expect(virtual.quorate_image.image.digest).not.toBe(plain.quorate_image.image.digest);
});

test.each<[string, Parameters<typeof synth>]>([
  ['one host for each node', [[]]],
  ['2 hosts for 3 nodes', [THREE.slice(1)]],
  ['10.0.0.11 has none', [first({ nodeAddresses: undefined })]],
  ['needs nodeAddresses', [first({ nodeAddresses: ['10.0.0.21/24'] })]],
  ['received 10.0.0.11 twice', [first({ nodeAddresses: ['10.0.0.11'] })]],
  ['received 10.0.0.22 twice', [first({ nodeAddresses: ['10.0.0.22'] })]],
  ['received 10.0.0.21 twice', [THREE, { entry: Entry.virtualIp('10.0.0.21') }]],
  ['invalid hostKey', [first({ hostKey: 'SHA256:abc' })]],
  ['invalid address', [first({ address: 'admin@10.0.0.11' })]],
  ['invalid user', [first({ user: 'a b' })]],
  ['is an IPv4 address', [first({ gateway: 'router' })]],
  ['operators lists networks', [THREE, { operators: ['10.0.0.1'] }]],
  ['10.0.0.21 is in none of 10.1.0.0/16', [THREE, { members: ['10.1.0.0/16'] }]],
  ['needs an endpoint', [THREE, { entry: undefined as never }]],
  ['who holds the shares', [THREE, {}, { custody: undefined as never }]],
  ['only works on the local platform', [THREE, {}, { seal: Seal.transit() }]],
  ['could never be replaced', [[{ ...host(1), nodeAddresses: ['10.0.0.21'] }], {}, { nodes: 1 }]],
])('refuses with "%s"', (message, args) => {
  expect(() => synth(...args)).toThrow(message);
});

describe('hosts without nodeAddresses', () => {
  const OWN = [1, 2, 3].map((n): HostProps => ({ address: `10.0.0.1${n}` }));
  const with1 = (change: object) => [{ ...OWN[0], ...change } as HostProps, ...OWN.slice(1)];
  const NO_ENTRY = { entry: undefined as never };

  test('have two blocks of ports on their own address, and leave user and port to ssh', () => {
    const { hosts, quorate_image: images } = synth(with1({ address: 'one', privateAddress: '10.1.0.1' }), NO_ENTRY);
    expect(hosts[0]).toMatchObject({ address: 'one', node_addresses: ['10.1.0.1:8210', '10.1.0.1:8220'] });
    expect(hosts[0].login).toEqual({});
    expect(images.image.packages ?? []).toEqual([]);
  });

  test('admit no network as members, so another server changes nothing of the other machines', () => {
    const before = synth(OWN, NO_ENTRY).quorate_hosted_machine.machines;
    expect(JSON.parse(before.seed).access.members).toEqual([]);
    expect(synth(with1({ address: '203.0.113.1' }), NO_ENTRY).quorate_hosted_machine.machines).toEqual(before);
  });

  test.each<[string, Parameters<typeof synth>]>([
    ['needs a privateAddress', [with1({ address: 'one.example.com' })]],
    ['needs a privateAddress', [with1({ address: '127.0.0.1' })]],
    ['received 10.0.0.12 twice', [with1({ address: 'one', privateAddress: '10.0.0.12' })]],
    ['needs no gateway', [with1({ gateway: '10.0.0.1' })]],
    ['Entry.virtualIp needs hosts with nodeAddresses', [OWN, { entry: Entry.virtualIp('10.0.0.10') }]],
    ['another `port` than 8215', [OWN, {}, { port: 8215 }]],
  ])('are rejected with "%s"', (message, args) => {
    expect(() => synth(...args)).toThrow(message);
  });
});

test('followers get the hosts of their zones, wherever those are in the list', () => {
  const [far, followers] = [{ ...host(4), zone: 'dc-2' }, { zones: ['dc-2'] }];
  const { hosts } = synth([far, ...THREE], {}, { followers });
  expect(hosts).toMatchObject([true, false, false, false].map((follower) => ({ follower })));
  expect(() => synth(THREE, {}, { followers })).toThrow('0 hosts in followers.zones for 1 followers');
  const single = { ...far, nodeAddresses: ['10.0.0.24'] };
  expect(() => synth([single, ...THREE], {}, { followers })).toThrow('two nodeAddresses');
});

test('the address of a cluster without an endpoint does not depend on the order of its servers', () => {
  const urlOf = (...numbers: number[]) => {
    const platform = Platform.hosts(numbers.map((n) => ({ address: `10.0.0.${n}` })));
    const props = { engine: Engine.openbao('2.7.2'), platform, custody: Custody.lab() };
    return new HaCluster(new TerraformStack(Testing.app(), 'prod'), 'vault', props).url;
  };
  expect([urlOf(9, 10, 11), urlOf(11, 10, 9)]).toEqual(['https://10.0.0.9:8200', 'https://10.0.0.9:8200']);
});
