import {
  DescribeLaunchTemplateVersionsCommand,
  DescribeRouteTablesCommand,
  DescribeTagsCommand,
  DescribeVpcEndpointsCommand,
  EC2Client,
} from '@aws-sdk/client-ec2';
import {
  DescribeTagsCommand as DescribeBalancerTags,
  ElasticLoadBalancingV2Client,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import {
  GetInstanceProfileCommand,
  GetPolicyCommand,
  GetPolicyVersionCommand,
  GetRoleCommand,
  GetRolePolicyCommand,
  IAMClient,
  ListAttachedRolePoliciesCommand,
  ListInstanceProfilesCommand,
  ListRolePoliciesCommand,
  NoSuchEntityException,
} from '@aws-sdk/client-iam';
import {
  DescribeKeyCommand,
  GetKeyPolicyCommand,
  KMSClient,
  ListResourceTagsCommand,
  NotFoundException,
} from '@aws-sdk/client-kms';
import { GetBucketEncryptionCommand, S3Client } from '@aws-sdk/client-s3';
import { GetCallerIdentityCommand, STSClient } from '@aws-sdk/client-sts';
import { interfaceOf } from '../platform/instance-connect.js';
import { MACHINE_KEY } from '../platform/metadata.js';
import type { Known } from './calls/asked.js';
import { type Policy, readPolicy } from './document.js';
import type { Caller } from './judge.js';

/** How long an answer of the emulator counts: a deploy asks for the same things over and over. */
const KEPT_MS = 2_000;
/** The same for what no test changes: whose an access key is, and the text of a managed policy. */
const FIXED_MS = 60_000;

/** Who may do what in the emulated account. All of it is read from the emulator, which stores policies and ignores them. */
export class JudgedAccount implements Known {
  readonly #ec2: EC2Client;
  readonly #iam: IAMClient;
  readonly #kms: KMSClient;
  readonly #s3: S3Client;
  readonly #balancing: ElasticLoadBalancingV2Client;
  readonly #answers = new Map<string, { readonly until: number; readonly value: Promise<unknown> }>();
  /** When new permissions and instance profiles count, by what they are. */
  readonly #counts = new Map<string, number>();

  /** @param spreadingMs how long what is new in IAM does not count yet: Amazon has to carry it everywhere */
  constructor(
    private readonly endpoint: string,
    private readonly region: string,
    private readonly spreadingMs = 0,
  ) {
    const settings = { endpoint, region };
    this.#ec2 = new EC2Client(settings);
    this.#iam = new IAMClient(settings);
    this.#kms = new KMSClient(settings);
    this.#s3 = new S3Client({ ...settings, forcePathStyle: true });
    this.#balancing = new ElasticLoadBalancingV2Client(settings);
  }

  /** Who signs with an access key; null for keys that the emulator does not know, which are the platform's own. */
  async caller(accessKeyId: string): Promise<Caller | null> {
    return await this.#kept(
      `caller ${accessKeyId}`,
      async () => {
        if (accessKeyId === MACHINE_KEY) return await this.#machine();
        const credentials = { accessKeyId, secretAccessKey: 'of-no-use-elsewhere' };
        const sts = new STSClient({ endpoint: this.endpoint, region: this.region, credentials });
        const { Arn = '', Account } = await sts.send(new GetCallerIdentityCommand({}));
        const role = /:assumed-role\/([^/]+)\//.exec(Arn)?.[1];
        return role === undefined ? null : { arn: Arn, role: `arn:aws:iam::${Account}:role/${role}` };
      },
      FIXED_MS,
    );
  }

  /** Notes what a call to IAM is about to make. A policy that is there already may be replaced at once. */
  async noteNew(asked: URLSearchParams): Promise<void> {
    const [RoleName, policy, profile] = ['RoleName', 'PolicyName', 'InstanceProfileName'].map((name) =>
      asked.get(name),
    );
    if (asked.get('Action') === 'CreateInstanceProfile') this.#counts.set(`${profile}`, Date.now() + this.spreadingMs);
    if (asked.get('Action') !== 'PutRolePolicy' || !RoleName || !policy) return;
    const { PolicyNames = [] } = await this.#iam.send(new ListRolePoliciesCommand({ RoleName }));
    if (!PolicyNames.includes(policy)) this.#counts.set(`${RoleName} ${policy}`, Date.now() + this.spreadingMs);
  }

  /** Whether machines can be launched with the instance profile of this launch template. */
  async isKnownToEc2(launchTemplate: string, version: string): Promise<boolean> {
    return this.#hasSpread((await this.template(launchTemplate, version)).profile ?? '');
  }

  #hasSpread(what: string): boolean {
    return (this.#counts.get(what) ?? 0) <= Date.now();
  }

  /** Policies of a role, its boundary, and who may take it on. */
  async role(
    arn: string,
  ): Promise<{ readonly identity: readonly Policy[]; readonly boundary: Policy | undefined; readonly trust: Policy }> {
    const RoleName = arn.slice(arn.lastIndexOf('/') + 1);
    return await this.#kept(`role ${RoleName}`, async () => {
      const [{ Role }, { PolicyNames = [] }, { AttachedPolicies = [] }] = await Promise.all([
        this.#iam.send(new GetRoleCommand({ RoleName })),
        this.#iam.send(new ListRolePoliciesCommand({ RoleName })),
        this.#iam.send(new ListAttachedRolePoliciesCommand({ RoleName })),
      ]);
      const counting = PolicyNames.filter((name) => this.#hasSpread(`${RoleName} ${name}`));
      const inline = counting.map(async (PolicyName) => {
        const { PolicyDocument = '' } = await this.#iam.send(new GetRolePolicyCommand({ RoleName, PolicyName }));
        return readPolicy(PolicyDocument);
      });
      const attached = AttachedPolicies.map(({ PolicyArn = '' }) => this.#managed(PolicyArn));
      const boundary = Role?.PermissionsBoundary?.PermissionsBoundaryArn;
      return {
        identity: await Promise.all([...inline, ...attached]),
        boundary: boundary === undefined ? undefined : await this.#managed(boundary),
        trust: readPolicy(Role?.AssumeRolePolicyDocument ?? ''),
      };
    });
  }

  /** ARN of the boundary that a role has; empty without one, and for everything that is no role yet. */
  async boundaryOf(arn: string): Promise<readonly string[]> {
    const [, RoleName] = /:role\/(?:.*\/)?([^/]+)$/.exec(arn) ?? [];
    if (RoleName === undefined) return [];
    const { Role } = await this.#iam.send(new GetRoleCommand({ RoleName })).catch((error: unknown) => {
      if (error instanceof NoSuchEntityException) return { Role: undefined };
      throw error;
    });
    const found = Role?.PermissionsBoundary?.PermissionsBoundaryArn;
    return found === undefined ? [] : [found];
  }

  async keyPolicy(KeyId: string): Promise<Policy> {
    return await this.#kept(`key policy ${KeyId}`, async () => {
      const { Policy: text = '' } = await this.#kms.send(new GetKeyPolicyCommand({ KeyId, PolicyName: 'default' }));
      return readPolicy(text);
    });
  }

  /** Policy of the VPC endpoint that leads machines to a service. */
  async endpointPolicy(service: string): Promise<Policy | undefined> {
    return await this.#kept(`endpoint ${service}`, async () => {
      const Filters = [{ Name: 'service-name', Values: [`com.amazonaws.${this.region}.${service}`] }];
      const { VpcEndpoints = [] } = await this.#ec2.send(new DescribeVpcEndpointsCommand({ Filters }));
      const text = VpcEndpoints.find(({ State }) => State?.toLowerCase() !== 'deleted')?.PolicyDocument;
      return text === undefined ? undefined : readPolicy(text);
    });
  }

  /** Tags of a resource; undefined for services whose tags are not played in conditions. */
  async tagsOf(arn: string): Promise<Readonly<Record<string, string>> | undefined> {
    const [, , service, , , resource = ''] = arn.split(':');
    const id = resource.slice(resource.lastIndexOf('/') + 1);
    // What the call is about to make has no tags yet.
    if (id === '*') return ['ec2', 'kms'].includes(service ?? '') ? {} : undefined;
    const listed = (tags: readonly { Key?: string | undefined; Value?: string | undefined }[]) =>
      Object.fromEntries(tags.map(({ Key = '', Value = '' }) => [Key, Value]));
    if (service === 'ec2') {
      const { Tags = [] } = await this.#ec2.send(
        new DescribeTagsCommand({ Filters: [{ Name: 'resource-id', Values: [interfaceOf(id)] }] }),
      );
      return listed(Tags);
    }
    if (service === 'elasticloadbalancing') {
      const { TagDescriptions = [] } = await this.#balancing
        .send(new DescribeBalancerTags({ ResourceArns: [arn] }))
        // The name of a new one is made up.
        .catch(() => ({ TagDescriptions: [] }));
      return listed(TagDescriptions[0]?.Tags ?? []);
    }
    if (service === 'kms') {
      if (!resource.startsWith('key/')) return {};
      const { Tags = [] } = await this.#kms.send(new ListResourceTagsCommand({ KeyId: id }));
      return listed(Tags.map(({ TagKey, TagValue }) => ({ Key: TagKey, Value: TagValue })));
    }
    return undefined;
  }

  async template(LaunchTemplateId: string, version: string) {
    const asked = new DescribeLaunchTemplateVersionsCommand({ LaunchTemplateId, Versions: [version] });
    const { LaunchTemplateVersions = [] } = await this.#ec2.send(asked);
    const data = LaunchTemplateVersions[0]?.LaunchTemplateData;
    return { groups: data?.SecurityGroupIds ?? [], profile: data?.IamInstanceProfile?.Name };
  }

  async rolesIn(InstanceProfileName: string): Promise<readonly string[]> {
    const { InstanceProfile } = await this.#iam.send(new GetInstanceProfileCommand({ InstanceProfileName }));
    return (InstanceProfile?.Roles ?? []).flatMap(({ RoleName }) => RoleName ?? []);
  }

  async key(KeyId: string): Promise<string | undefined> {
    return await this.#kept(`key ${KeyId}`, async () => {
      try {
        return (await this.#kms.send(new DescribeKeyCommand({ KeyId }))).KeyMetadata?.Arn;
      } catch (error) {
        if (error instanceof NotFoundException) return undefined;
        throw error;
      }
    });
  }

  async keyOf(Bucket: string): Promise<string | undefined> {
    return await this.#kept(`encryption ${Bucket}`, async () => {
      const { ServerSideEncryptionConfiguration: encryption } = await this.#s3
        .send(new GetBucketEncryptionCommand({ Bucket }))
        .catch(() => ({ ServerSideEncryptionConfiguration: undefined }));
      return encryption?.Rules?.[0]?.ApplyServerSideEncryptionByDefault?.KMSMasterKeyID;
    });
  }

  async tableOf(association: string): Promise<string | undefined> {
    const Filters = [{ Name: 'association.route-table-association-id', Values: [association] }];
    const { RouteTables = [] } = await this.#ec2.send(new DescribeRouteTablesCommand({ Filters }));
    return RouteTables[0]?.RouteTableId;
  }

  /** All machines have the one instance profile of the stack. */
  async #machine(): Promise<Caller> {
    const { InstanceProfiles = [] } = await this.#iam.send(new ListInstanceProfilesCommand({}));
    const role = InstanceProfiles[0]?.Roles?.[0];
    if (role?.Arn === undefined)
      throw new Error('a machine calls, and the account has no instance profile with a role');
    return { arn: `arn:aws:sts::${role.Arn.split(':')[4]}:assumed-role/${role.RoleName}/machine`, role: role.Arn };
  }

  async #managed(PolicyArn: string): Promise<Policy> {
    return await this.#kept(
      PolicyArn,
      async () => {
        const { Policy: about } = await this.#iam.send(new GetPolicyCommand({ PolicyArn }));
        const VersionId = about?.DefaultVersionId ?? 'v1';
        const { PolicyVersion } = await this.#iam.send(new GetPolicyVersionCommand({ PolicyArn, VersionId }));
        return readPolicy(PolicyVersion?.Document ?? '');
      },
      FIXED_MS,
    );
  }

  async #kept<T>(name: string, read: () => Promise<T>, ms = KEPT_MS): Promise<T> {
    const known = this.#answers.get(name);
    if (known && known.until > Date.now()) return (await known.value) as T;
    const value = read();
    this.#answers.set(name, { until: Date.now() + ms, value });
    // An error is not kept: what is missing now may be made next.
    value.catch(() => this.#answers.delete(name));
    return await value;
  }
}
