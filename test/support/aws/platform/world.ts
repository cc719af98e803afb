import { randomUUID } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CloudWatchClient, ListMetricsCommand } from '@aws-sdk/client-cloudwatch';
import {
  CreateTagsCommand,
  DescribeInstanceAttributeCommand,
  DescribeInstancesCommand,
  EC2Client,
  ModifyInstanceAttributeCommand,
  RegisterImageCommand,
  TerminateInstancesCommand,
} from '@aws-sdk/client-ec2';
import { DescribeLoadBalancersCommand, ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import {
  AttachRolePolicyCommand,
  CreatePolicyCommand,
  CreateRoleCommand,
  DetachRolePolicyCommand,
  EntityAlreadyExistsException,
  IAMClient,
  ListAttachedRolePoliciesCommand,
} from '@aws-sdk/client-iam';
import { S3Client } from '@aws-sdk/client-s3';
import { AssumeRoleCommand, STSClient } from '@aws-sdk/client-sts';
import { execa } from 'execa';
import { type Environment, openEnvironment } from '../../../../src/environment/index.js';
import { nodeProgram } from '../../../../src/image/machine/node-runtime.js';
import { carriedPackages } from '../../../../src/image/machine/stock-packages.js';
import { cacheDirectory } from '../../../../src/lib/cache-directory.js';
import { debianAmi } from '../../../../src/platforms/aws/recipe.js';
import { FIGURES_DIMENSION, FIGURES_NAMESPACE } from '../../../../src/schema/index.js';
import type { Lab, Outcome, RunOptions } from '../../labs/lab.js';
import { stockDebian } from '../../platforms/aws/image/as-amazon-has-it.js';
import { until } from '../../until.js';
import { emulator } from '../aws-server.js';
import type { Judged } from '../judge/gate.js';
import { providerVariables } from '../provider.js';
import { type JudgedAlarm, judgedAlarms, type OwnFigures } from './alarms.js';
import { judgements, whoAsked } from './asked.js';
import type { Delays } from './balancer-target.js';
import { Buckets, STATE_BUCKET } from './buckets.js';
import { Changes } from './changes.js';
import { BALANCER_NAME } from './front.js';
import { CONNECT_NAME } from './instance-connect.js';
import { Instances } from './instances.js';
import { ACCOUNT, CloudNetwork, CONTROL_FRONT, FRONT, FRONT_PORT } from './network.js';
import { SecurityGroups } from './security-groups.js';

const EMULATOR_PORT = 5000;
const START_MS = 60_000;
const CERTIFICATE = 'tls.crt';

export interface WorldProps {
  readonly region: string;
  /** First subnet of the stack's network, as `10.20.0`. */
  readonly firstSubnet: string;
  readonly environment: string;
  /** Of the load balancer. @default far shorter than Amazon's */
  readonly delays?: Delays | undefined;
}

/**
 * An emulated AWS account: an emulator for the APIs, real machines for its instances, a real load balancer for its
 * target group, and the metadata service, names and network between them.
 */
export class World {
  readonly roots = new Map<string, string>();
  readonly #programs: { readonly kill: () => boolean; readonly ended: Promise<unknown> }[] = [];

  private constructor(
    readonly dir: string,
    readonly network: CloudNetwork,
    private readonly props: WorldProps,
    /** Variables with which Terraform finds its provider of AWS. */
    private readonly provider: Readonly<Record<string, string>>,
  ) {}

  static async open(props: WorldProps): Promise<World> {
    const packages = await emulator();
    const debian = await stockDebian();
    // Deploys cannot reach the internet from their network, so everything that a bake downloads is fetched before.
    await nodeProgram(join(cacheDirectory(), 'node'));
    await carriedPackages(join(cacheDirectory(), 'packages'), AbortSignal.timeout(START_MS));
    const dir = await mkdtemp(join(tmpdir(), 'quorate-aws-'));
    const network = await CloudNetwork.open(props.firstSubnet, [BALANCER_NAME]);
    const world = new World(dir, network, props, await providerVariables(dir));
    try {
      await world.#start(packages, debian);
      return world;
    } catch (error) {
      await world.close();
      throw error;
    }
  }

  instances: Instances | undefined;
  groups: SecurityGroups | undefined;

  /** Errors that occurred while machines were booted or security groups applied. */
  get failures(): readonly unknown[] {
    return [...(this.instances?.failures ?? []), ...(this.groups?.failures ?? [])];
  }

  /** At first those of somebody who may do everything. */
  #credentials: Record<string, string> = {
    AWS_ACCESS_KEY_ID: 'tests',
    AWS_SECRET_ACCESS_KEY: 'of-no-use-elsewhere',
  };

  /** Has operators' commands run as a session of this role from now on. The role gets these policies, and no others. */
  async actAs(RoleName: string, policies: readonly object[]): Promise<void> {
    const iam = new IAMClient(this.#client);
    const AssumeRolePolicyDocument = JSON.stringify({
      Version: '2012-10-17',
      Statement: [{ Effect: 'Allow', Principal: { AWS: `arn:aws:iam::${ACCOUNT}:root` }, Action: 'sts:AssumeRole' }],
    });
    await iam.send(new CreateRoleCommand({ RoleName, AssumeRolePolicyDocument })).catch((error: unknown) => {
      if (!(error instanceof EntityAlreadyExistsException)) throw error;
    });
    const { AttachedPolicies = [] } = await iam.send(new ListAttachedRolePoliciesCommand({ RoleName }));
    for (const { PolicyArn } of AttachedPolicies) await iam.send(new DetachRolePolicyCommand({ RoleName, PolicyArn }));
    for (const policy of policies) {
      const PolicyArn = await this.addPolicy(`${RoleName}-${randomUUID()}`, policy);
      await iam.send(new AttachRolePolicyCommand({ RoleName, PolicyArn }));
    }
    const RoleArn = `arn:aws:iam::${ACCOUNT}:role/${RoleName}`;
    const sts = new STSClient(this.#client);
    const { Credentials } = await sts.send(new AssumeRoleCommand({ RoleArn, RoleSessionName: 'tests' }));
    this.#credentials = {
      AWS_ACCESS_KEY_ID: Credentials?.AccessKeyId ?? '',
      AWS_SECRET_ACCESS_KEY: Credentials?.SecretAccessKey ?? '',
      AWS_SESSION_TOKEN: Credentials?.SessionToken ?? '',
    };
  }

  /** Adds a managed policy to the account and returns its ARN. */
  async addPolicy(PolicyName: string, policy: object): Promise<string> {
    const created = new CreatePolicyCommand({ PolicyName, PolicyDocument: JSON.stringify(policy) });
    return (await new IAMClient(this.#client).send(created)).Policy?.Arn ?? '';
  }

  /** What the account's policies have allowed and refused to a role. */
  async judgedOf(role: string): Promise<readonly Judged[]> {
    return (await judgements(this.dir)).filter((one) => one.role === role || one.role === '');
  }

  /** Actions that the account's policies have refused to a role, and errors for which nobody could judge a call. */
  async refusedTo(role: string): Promise<readonly string[]> {
    const refused = (await this.judgedOf(role)).filter(({ because }) => because !== null);
    return [...new Set(refused.map((one) => (one.role === '' ? `${one.action}: ${one.because}` : one.action)))].sort();
  }

  /** Environment variables with which an operator's programs find this account. */
  get variables(): Record<string, string> {
    return {
      ...this.#credentials,
      ...this.provider,
      AWS_ENDPOINT_URL: FRONT,
      AWS_ENDPOINT_URL_S3_CONTROL: CONTROL_FRONT,
      AWS_REGION: this.props.region,
      AWS_EC2_METADATA_DISABLED: 'true',
      // Of the Instance Connect endpoint, which is reached by TLS only.
      NODE_EXTRA_CA_CERTS: join(this.dir, CERTIFICATE),
    };
  }

  /** Runs an operator's command in the operators' network. */
  run(lab: Lab, file: string, args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    const variables = { ...this.variables, ...options.variables };
    return lab.run('ip', ['netns', 'exec', this.network.operators, file, ...args], { ...options, variables });
  }

  /** The lab's environment for this process, whose store is in the account. */
  environment(lab: Lab): Environment {
    const endpoint = { AWS_ENDPOINT_URL: `http://${this.network.fromHost}:${FRONT_PORT}` };
    Object.assign(process.env, this.variables, endpoint);
    return openEnvironment(lab.dir, lab.environment);
  }

  quorate(lab: Lab, args: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    return this.run(lab, process.execPath, [join(lab.dir, 'bin/quorate.mjs'), ...args], options);
  }

  /** Settings of clients on this host that may do everything; they go through the same proxy as the operators' programs. */
  get administrator() {
    return { ...this.#client, endpoint: `http://${this.network.fromHost}:${FRONT_PORT}` };
  }

  get front(): EC2Client {
    return new EC2Client(this.administrator);
  }

  get buckets(): Buckets {
    return new Buckets(new S3Client({ ...this.#client, forcePathStyle: true }));
  }

  /** Names of the machines that exist. */
  async machines(): Promise<readonly string[]> {
    return await readdir(join(this.dir, 'machines')).catch(() => []);
  }

  get ec2(): EC2Client {
    return new EC2Client(this.#client);
  }

  /** Adds an image to the account; machines with this image get this root file system. */
  async addImage(digest: string, root: string): Promise<void> {
    this.roots.set(digest, root);
    const { ec2 } = this;
    const { ImageId } = await ec2.send(
      new RegisterImageCommand({
        Name: `quorate-${digest.slice(7, 19)}`,
        RootDeviceName: '/dev/xvda',
        Architecture: 'x86_64',
      }),
    );
    const Tags = [{ Key: 'quorate:image', Value: digest }];
    await ec2.send(new CreateTagsCommand({ Resources: [ImageId ?? ''], Tags }));
  }

  /** The access keys with which machines used each service. */
  async asked() {
    return await whoAsked(this.dir);
  }

  /** Names of the metrics that the nodes of an environment have published. */
  async figuresOf(environment: string): Promise<readonly string[]> {
    const watch = new CloudWatchClient(this.#client);
    const Dimensions = [{ Name: FIGURES_DIMENSION, Value: environment }];
    const { Metrics = [] } = await watch.send(new ListMetricsCommand({ Namespace: FIGURES_NAMESPACE, Dimensions }));
    return [...new Set(Metrics.flatMap(({ MetricName }) => MetricName ?? []))].sort();
  }

  /** The state of every alarm of an environment, from the published metrics and the number of healthy targets. */
  async alarmsOf(environment: string, healthyTargets: number, lasting = false): Promise<readonly JudgedAlarm[]> {
    const { LoadBalancers = [] } = await new ElasticLoadBalancingV2Client(this.#client).send(
      new DescribeLoadBalancersCommand({}),
    );
    const balancers = LoadBalancers.map(({ LoadBalancerArn = '' }) =>
      LoadBalancerArn.replace(/^.*:loadbalancer\//, ''),
    );
    const own: OwnFigures = ({ Namespace, MetricName, Dimensions }) => {
      if (Namespace !== 'AWS/NetworkELB' || MetricName !== 'HealthyHostCount') return undefined;
      const names = new Map(Dimensions?.map(({ Name, Value }) => [Name, Value]));
      // AWS would publish nothing about a load balancer that does not exist.
      const isThere = balancers.includes(names.get('LoadBalancer') ?? '');
      return isThere && names.get('TargetGroup')?.startsWith('targetgroup/') ? healthyTargets : 0;
    };
    return await judgedAlarms(new CloudWatchClient(this.#client), environment, own, lasting);
  }

  /** Instances of an environment as the account has them. */
  async instancesOf(environment: string) {
    const { ec2 } = this;
    const Filters = [{ Name: 'tag:quorate:environment', Values: [environment] }];
    const { Reservations = [] } = await ec2.send(new DescribeInstancesCommand({ Filters }));
    return await Promise.all(
      Reservations.flatMap(({ Instances: some = [] }) => some).map(async ({ InstanceId = '', State }) => {
        const asked = { InstanceId, Attribute: 'disableApiTermination' } as const;
        const { DisableApiTermination } = await ec2.send(new DescribeInstanceAttributeCommand(asked));
        return { instance: InstanceId, state: State?.Name, isProtected: DisableApiTermination?.Value };
      }),
    );
  }

  /** Terminates these machines as if AWS had lost them: nobody asked for it, and protection does not help. */
  async lose(instances: readonly string[]): Promise<void> {
    for (const InstanceId of instances) {
      await this.ec2.send(new ModifyInstanceAttributeCommand({ InstanceId, DisableApiTermination: { Value: false } }));
    }
    await this.ec2.send(new TerminateInstancesCommand({ InstanceIds: [...instances] }));
  }

  async close(): Promise<void> {
    await this.instances?.stop();
    await this.groups?.stop();
    for (const program of this.#programs) program.kill();
    await Promise.all(this.#programs.map(({ ended }) => ended));
    await this.network.close();
    await rm(this.dir, { recursive: true, force: true });
  }

  get #client() {
    const credentials = { accessKeyId: 'tests', secretAccessKey: 'of-no-use-elsewhere' };
    return { endpoint: `http://${this.network.fromHost}:${EMULATOR_PORT}`, region: this.props.region, credentials };
  }

  async #start(packages: string, debian: string): Promise<void> {
    const { region, environment } = this.props;
    const { endpoint: url } = this.#client;
    const log = (name: string) => ({ file: join(this.dir, `${name}.log`) });
    const begin = (name: string, args: readonly string[], env: Record<string, string>) => {
      const output = log(name);
      const inside = ['netns', 'exec', this.network.services, ...args];
      const program = execa('ip', inside, { env, stdout: output, stderr: output, reject: false });
      this.#programs.push({ kill: () => program.kill(), ended: program });
      return output.file;
    };
    begin('emulator', ['python3', '-m', 'moto.server', '-H', '0.0.0.0', '-p', String(EMULATOR_PORT)], {
      PYTHONPATH: packages,
    });
    await until(
      'the emulator answers',
      () =>
        fetch(url).then(
          () => true as const,
          (not: unknown) => ({ not }),
        ),
      START_MS,
    );

    const Debian = { Name: debianAmi('amd64').name, RootDeviceName: '/dev/xvda', Architecture: 'x86_64' as const };
    // New stacks take the newest Debian 13, which boots the same system here.
    for (const Name of [Debian.Name, 'debian-13-amd64-20261201-1'])
      await this.ec2.send(new RegisterImageCommand({ ...Debian, Name }));

    const services = ['kms', 's3', 'sts', 'monitoring'].map((service) => `${service}.${region}.amazonaws.com`);
    const buckets = ['snapshots', 'audit'].map(
      (id) => `quorate-${environment}-${id}-${ACCOUNT}.s3.${region}.amazonaws.com`,
    );
    const names = [...services, ...buckets, `${STATE_BUCKET}.s3.${region}.amazonaws.com`];
    const [certificate, key] = await this.#certificate([...names, CONNECT_NAME]);
    const request = {
      dir: this.dir,
      url,
      region,
      balancer: [this.network.balancer, this.network.fromHost],
      delays: this.props.delays ?? { registrationMs: 10_000, withdrawalMs: 0 },
      endpoint: this.network.endpoint,
      connect: this.network.connect,
      frontPort: FRONT_PORT,
      certificate,
      key,
    };
    const file = join(this.dir, 'services.json');
    await writeFile(file, JSON.stringify(request), { mode: 0o600 });
    const program = join(import.meta.dirname, 'services.ts');
    const said = begin('services', [process.execPath, '--import', 'tsx', program, file], this.variables);
    await until(
      'the services answer',
      async () => {
        const text = await readFile(said, 'utf8').catch(() => '');
        return text.includes('services answer') ? true : { not: text };
      },
      START_MS,
    );
    const { network, dir, roots } = this;
    this.instances = new Instances({
      dir,
      network,
      client: this.ec2,
      roots,
      debian,
      services: names,
      authority: certificate,
    });
    this.instances.start();
    this.groups = new SecurityGroups(network, this.ec2, new ElasticLoadBalancingV2Client(this.#client));
    this.groups.start(new Changes(dir));
  }

  async #certificate(names: readonly string[]): Promise<[certificate: string, key: string]> {
    const [cert, key] = [join(this.dir, CERTIFICATE), join(this.dir, 'tls.key')];
    const subject = [
      '-subj',
      '/CN=what plays Amazon',
      '-addext',
      `subjectAltName=${names.map((name) => `DNS:${name}`).join(',')}`,
    ];
    const made = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2'];
    await execa('openssl', [...made, ...subject, '-keyout', key, '-out', cert]);
    return [await readFile(cert, 'utf8'), await readFile(key, 'utf8')];
  }
}
