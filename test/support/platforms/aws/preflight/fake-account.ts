import type { Account, Ec2, Ec2Image } from '../../../../../src/cloud-clients/aws/index.js';
import type { PreflightRequest } from '../../../../../src/platforms/aws/preflight/finding.js';
import { FakeEc2, IMAGE } from '../client/fake-ec2.js';

export const OTHER_IMAGE = `sha256:${'2'.repeat(64)}`;

export const REQUEST: PreflightRequest = {
  environment: 'prod',
  region: 'eu-west-1',
  instance_type: 'm6i.large',
  site: null,
  names: null,
  disk: null,
  architecture: null,
  image: IMAGE,
  base_image_id: null,
  slots: ['a', 'b', 'c', 'd', 'e'],
  zones: ['eu-west-1a', 'eu-west-1b', 'eu-west-1c'],
  subnet_ids: ['subnet-1', 'subnet-2', 'subnet-3'],
  own_network: false,
  elastic_ips: null,
  interfaces: 4,
  tags: { owner: 'platform' },
  seal_key: 'alias/quorate-prod-seal',
};

/** A fake AWS account with room for everything, except for what a test takes away. */
export class FakeAccount {
  readonly ec2 = new FakeEc2();
  readonly asked: string[] = [];
  running: string[] = [];
  quotas: Record<string, number> = { 'L-1216C47A': 64, 'L-F678F1CE': 5, 'L-0263D0A3': 5 };
  offered = [...REQUEST.zones];
  free: Record<string, number> = { 'subnet-1': 100, 'subnet-2': 100, 'subnet-3': 100 };
  networks = 1;
  /** The environment of each. */
  elasticIps: (string | undefined)[] = [];
  /** In GiB. */
  imageSize = 8;
  keyState: string | null = 'Enabled';
  launches: Record<string, string> = {};
  calls: Record<string, string> = {};
  silent: string[] = [];

  /** Adds machines of the environment in these slots, made from this image. */
  has(slots: readonly string[], image = IMAGE): this {
    slots.forEach((slot, index) => {
      const tags = { 'quorate:environment': 'prod', 'quorate:slot': slot, 'quorate:image': image };
      this.ec2.tagged.push(FakeEc2.instance(`i-${slot}${index}`, { tags }));
      this.running.push('m6i.large');
    });
    return this;
  }

  readonly open = async () => {
    const ec2: Partial<Ec2> = {
      ...this.ec2.client,
      imagesTagged: async () => [],
      image: async (id) => (id === 'ami-debian' ? ({ id, rootSize: this.imageSize } as Ec2Image) : undefined),
      imageNamed: async () => ({ id: 'ami-debian' }) as Awaited<ReturnType<Ec2['imageNamed']>>,
    };
    const answer = <T>(name: string, value: T): T => {
      this.asked.push(name);
      if (this.silent.includes(name)) throw new Error('AccessDenied: not allowed');
      return value;
    };
    const account: Account = {
      instanceTypes: async (names) =>
        names.flatMap((name) => {
          if (name.startsWith('no')) return [];
          return [
            {
              name,
              vcpus: name.endsWith('.4xlarge') ? 16 : 2,
              architectures: [name.startsWith('m7g') ? 'arm64' : 'x86_64'],
            },
          ];
        }),
      zonesOffering: async () => answer('zones', this.offered),
      runningTypes: async () => answer('running', this.running),
      quota: async (_, code) => answer('quota', this.quotas[code] ?? 0),
      subnets: async (ids) =>
        answer(
          'subnets',
          ids.map((id) => ({ id, free: this.free[id] ?? 0 })),
        ),
      networks: async () => answer('networks', this.networks),
      elasticIps: async () => answer('addresses', this.elasticIps),
      keyState: async () => answer('key', this.keyState),
      tryLaunch: async ({ subnetId = '', rootSize }) =>
        answer('launch', rootSize < this.imageSize ? 'InvalidBlockDeviceMapping' : (this.launches[subnetId] ?? null)),
      tryCall: async (call) => answer(call, this.calls[call] ?? null),
    };
    return { account, ec2: ec2 as Ec2 };
  };
}
