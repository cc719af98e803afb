import {
  CreateLaunchTemplateCommand,
  CreateVpcCommand,
  DescribeAddressesCommand,
  EC2Client,
  paginateDescribeInstances,
  paginateDescribeInstanceTypeOfferings,
  paginateDescribeInstanceTypes,
  paginateDescribeSubnets,
  paginateDescribeVpcs,
  RunInstancesCommand,
} from '@aws-sdk/client-ec2';
import { DescribeKeyCommand, KMSClient } from '@aws-sdk/client-kms';
import { GetServiceQuotaCommand, ServiceQuotasClient } from '@aws-sdk/client-service-quotas';
import type { Account, InstanceType, SubnetRoom, TriedCall } from './account.js';
import { awsCodeOf, awsFailure } from './aws-error.js';
import { type AwsLocation, clientSettings } from './client-settings.js';
import type { LaunchRequest, Tags } from './ec2.js';
import { required, tagList } from './ec2-answers.js';
import { runInstances } from './run-instances.js';

/** Fewer than usual, because nobody wants to wait long for a check before a deploy. */
const ATTEMPTS = 3;
/** The error code of a dry run when the real call would succeed. */
const WOULD_WORK = 'DryRunOperation';

export class SdkAccount implements Account {
  readonly #ec2: EC2Client;
  readonly #kms: KMSClient;
  readonly #quotas: ServiceQuotasClient;

  constructor(private readonly location: AwsLocation) {
    const settings = { ...clientSettings(location), maxAttempts: ATTEMPTS };
    this.#ec2 = new EC2Client(settings);
    this.#kms = new KMSClient(settings);
    this.#quotas = new ServiceQuotasClient(settings);
  }

  async instanceTypes(names: readonly string[]): Promise<readonly InstanceType[]> {
    return await this.#call('look up types of instances', async () => {
      const found: InstanceType[] = [];
      const Filters = [{ Name: 'instance-type', Values: [...names] }];
      for await (const { InstanceTypes = [] } of paginateDescribeInstanceTypes({ client: this.#ec2 }, { Filters })) {
        for (const { InstanceType: name = '', VCpuInfo, ProcessorInfo } of InstanceTypes) {
          const architectures = ProcessorInfo?.SupportedArchitectures ?? [];
          found.push({ name, vcpus: required('the processors of a type', VCpuInfo?.DefaultVCpus), architectures });
        }
      }
      return found;
    });
  }

  async zonesOffering(instanceType: string): Promise<readonly string[]> {
    return await this.#call(`look up where ${instanceType} is offered`, async () => {
      const zones: string[] = [];
      const query = {
        LocationType: 'availability-zone' as const,
        Filters: [{ Name: 'instance-type', Values: [instanceType] }],
      };
      for await (const page of paginateDescribeInstanceTypeOfferings({ client: this.#ec2 }, query)) {
        zones.push(...(page.InstanceTypeOfferings ?? []).flatMap(({ Location }) => Location ?? []));
      }
      return zones;
    });
  }

  async runningTypes(): Promise<readonly string[]> {
    return await this.#call('count instances', async () => {
      const types: string[] = [];
      const Filters = [{ Name: 'instance-state-name', Values: ['pending', 'running'] }];
      for await (const { Reservations = [] } of paginateDescribeInstances({ client: this.#ec2 }, { Filters })) {
        const instances = Reservations.flatMap(({ Instances = [] }) => Instances);
        // Spot instances have quotas of their own.
        const counted = instances.filter(({ InstanceLifecycle }) => InstanceLifecycle !== 'spot');
        types.push(...counted.flatMap(({ InstanceType: type }) => type ?? []));
      }
      return types;
    });
  }

  async quota(ServiceCode: string, QuotaCode: string): Promise<number> {
    return await this.#call(`look up the quota ${QuotaCode}`, async () => {
      const { Quota } = await this.#quotas.send(new GetServiceQuotaCommand({ ServiceCode, QuotaCode }));
      return required('the value of a quota', Quota?.Value);
    });
  }

  async subnets(ids: readonly string[]): Promise<readonly SubnetRoom[]> {
    return await this.#call('look into subnets', async () => {
      const found: SubnetRoom[] = [];
      const query = { SubnetIds: [...ids] };
      for await (const { Subnets = [] } of paginateDescribeSubnets({ client: this.#ec2 }, query)) {
        for (const { SubnetId: id = '', AvailableIpAddressCount: free = 0 } of Subnets) found.push({ id, free });
      }
      return found;
    });
  }

  async networks(): Promise<number> {
    return await this.#call('count networks', async () => {
      let count = 0;
      for await (const { Vpcs = [] } of paginateDescribeVpcs({ client: this.#ec2 }, {})) count += Vpcs.length;
      return count;
    });
  }

  async elasticIps(): Promise<readonly (string | undefined)[]> {
    return await this.#call('list Elastic IP addresses', async () => {
      // The call has no pages. The account's own pools, and addresses that a service manages, are outside the quota.
      const { Addresses = [] } = await this.#ec2.send(new DescribeAddressesCommand({}));
      return Addresses.filter(
        ({ PublicIpv4Pool = 'amazon', ServiceManaged }) => PublicIpv4Pool === 'amazon' && !ServiceManaged,
      ).map(({ Tags = [] }) => Tags.find(({ Key }) => Key === 'quorate:environment')?.Value);
    });
  }

  async keyState(KeyId: string): Promise<string | null> {
    try {
      const { KeyMetadata } = await this.#kms.send(new DescribeKeyCommand({ KeyId }));
      return required('the state of a key', KeyMetadata?.KeyState);
    } catch (error) {
      if (awsCodeOf(error) === 'NotFoundException') return null;
      throw awsFailure(`look at the key ${KeyId}`, this.location.region, error);
    }
  }

  async tryLaunch(request: LaunchRequest): Promise<string | null> {
    return await answerTo(() => this.#ec2.send(new RunInstancesCommand({ ...runInstances(request), DryRun: true })));
  }

  async tryCall(call: TriedCall, tags: Tags): Promise<string | null> {
    const dry = (ResourceType: 'launch-template' | 'vpc') => ({
      DryRun: true,
      TagSpecifications: [{ ResourceType, Tags: tagList(tags) }],
    });
    const trial = {
      CreateVpc: () => this.#ec2.send(new CreateVpcCommand({ CidrBlock: '10.0.0.0/24', ...dry('vpc') })),
      CreateLaunchTemplate: () => {
        const template = { LaunchTemplateName: 'quorate-preflight', LaunchTemplateData: { EbsOptimized: true } };
        return this.#ec2.send(new CreateLaunchTemplateCommand({ ...template, ...dry('launch-template') }));
      },
    };
    return await answerTo(trial[call]);
  }

  async #call<T>(action: string, call: () => Promise<T>): Promise<T> {
    return await call().catch((error: unknown) => {
      throw awsFailure(action, this.location.region, error);
    });
  }
}

/** A dry run always ends in an error, whose code tells what the real call would have done. */
async function answerTo(call: () => Promise<unknown>): Promise<string | null> {
  try {
    await call();
    return null;
  } catch (error) {
    const code = awsCodeOf(error);
    if (code === undefined) throw error;
    return code === WOULD_WORK ? null : code;
  }
}
