import { DataAwsCallerIdentity } from '@cdktf/provider-aws/lib/data-aws-caller-identity/index.js';
import { Aspects, Lazy, Token } from 'cdktf';
import type { Construct } from 'constructs';
import { amiRecipe } from '../../platforms/aws/recipe.js';
import { partitionOf, USUAL_ARCHITECTURE } from '../../schema/index.js';
import { architectureNamed } from '../architecture.js';
import type { Custody } from '../custody.js';
import { QuorateOperator, QuoratePreflight } from '../l1/index.js';
import { pinned, takenAddresses } from '../pinned.js';
import type { Placement, PlacementRequest, Platform } from '../placement.js';
import { assertDays } from '../storage-days.js';
import { alarms, alertTopic, assertAlerts } from './alarms.js';
import { Balancer, dnsRecord, privateZone } from './balancer.js';
import { ciRoles } from './ci.js';
import { connect } from './connect.js';
import type { AwsResources } from './handles.js';
import { bucketName, sealOf, storesOf } from './key-and-storage.js';
import { awsMachines, bakedImage, userData } from './machines.js';
import { Bounded, NodeRole } from './node-role.js';
import { peerOf, refuseTheWorld } from './peer.js';
import type { AwsPlatformProps } from './platform-props.js';
import { clusterAwsProvider } from './provider.js';
import { awsService, filesBucket } from './service.js';
import { Tagged } from './tagged.js';

const INSTANCE_TYPES = { amd64: 'm6i.large', arm64: 'm7g.large' } as const;
const AMI = /^ami-([0-9a-f]{8}|[0-9a-f]{17})$/;
/** The elements of a path, a name, and the suffix of a role of IAM Identity Center. */
const ROLE = /^([\w+=,.@-]+\/)*[\w+=,.@-]{1,64}(_\*)?$/;
/** About three minutes. With its default of 25, the provider tries a launch in a lost zone for 50, whatever the timeout. */
const MAX_RETRIES = 12;
const BREAK_GLASS_ROLE = 'quorate-break-glass';

/** A cluster in one AWS region: machines are EC2 instances, the load balancer is an NLB, KMS holds the seal key. */
export class AwsPlatform implements Platform {
  readonly ownSeal = 'awskms';
  readonly imageForm: Platform['imageForm'];
  readonly architecture: 'amd64' | 'arm64';
  readonly baseImageId: string | undefined;
  /** @internal */
  readonly imageRecipe: string | undefined;
  readonly zones: readonly string[];

  constructor(private readonly props: AwsPlatformProps) {
    const {
      region,
      operators,
      breakGlassRole = BREAK_GLASS_ROLE,
      clients = [],
      vpc,
      publicBalancer,
      sealReplicaRegion,
    } = props;
    this.imageForm = props.builder === undefined ? 'machine' : 'ami';
    this.architecture = architectureNamed(props.architecture ?? USUAL_ARCHITECTURE);
    this.baseImageId = props.builder?.baseImageId;
    if (this.baseImageId !== undefined && !AMI.test(this.baseImageId)) {
      throw new Error(
        `baseImageId is written like ami-0123456789abcdef0, because it is part of the image's digest, received '${this.baseImageId}'`,
      );
    }
    if (props.builder && this.baseImageId === undefined && partitionOf(region) !== 'aws')
      throw new Error(
        `Debian's pinned AMIs are not in ${partitionOf(region)}: expected builder: { baseImageId: 'ami-…' }`,
      );
    this.imageRecipe = props.builder && amiRecipe(this.baseImageId, this.architecture);
    this.zones = props.zones ?? ['a', 'b', 'c'].map((letter) => `${region}${letter}`);
    if (this.zones.length === 0) throw new Error('A platform has 1 or more zones, received none');
    if (vpc && !Token.isUnresolved(vpc.subnetIds) && vpc.subnetIds.length !== this.zones.length) {
      throw new Error(
        `An existing vpc needs one subnet per zone, expected ${this.zones.length}, received ${vpc.subnetIds.length}`,
      );
    }
    if (!operators?.length && !(props.instanceConnect ?? operators === undefined))
      throw new Error('operators is empty: list the networks from which you deploy, or set instanceConnect: true');
    for (const [name, list] of Object.entries({ operators, clients, allow: publicBalancer?.allow }))
      refuseTokenList(name, list);
    for (const cidr of [...(operators ?? []), ...(publicBalancer?.allow ?? [])]) refuseTheWorld(cidr);
    clients.forEach(peerOf);
    if (props.dnsZoneId !== undefined && props.dnsName === undefined)
      throw new Error("dnsZoneId needs a name in that zone: expected for example dnsName: 'vault.example.com'");
    if (publicBalancer && (!vpc || publicBalancer.allow.length === 0)) {
      throw new Error(
        'A public balancer needs your own vpc with public subnets, and networks in allow: the VPC that Quorate creates has no internet gateway',
      );
    }
    for (const { network, port } of props.reach ?? []) {
      refuseTheWorld(network);
      if (!Number.isInteger(port) || port < 1 || port > 65_535) {
        throw new Error(`reach expects a port from 1 to 65535, received ${port} of ${network}`);
      }
    }
    assertDays(props);
    assertAlerts(props);
    if (props.account !== undefined && !/^\d{12}$/.test(props.account))
      throw new Error(`account is the ID of an AWS account, 12 digits, received '${props.account}'`);
    if (sealReplicaRegion === region) throw new Error(`sealReplicaRegion must be another region than ${region}`);
    if (!ROLE.test(breakGlassRole))
      throw new Error(
        `breakGlassRole is the name of a role, after its path if it has one, received '${breakGlassRole}'`,
      );
  }

  custodyOf(asked: Custody | undefined): Custody {
    if (asked?.type === 'pgp') return asked;
    throw new Error(
      'On AWS people hold the shares: expected custody: Custody.pgp({ recipients, threshold }), received ' +
        (asked === undefined ? 'none' : 'Custody.lab(), whose key is stored next to the state'),
    );
  }

  /** @internal */
  get baseControl(): 'none' | 'release' {
    return this.imageForm !== 'ami' || this.baseImageId ? 'none' : 'release';
  }

  /** @internal */
  place(scope: Construct, request: PlacementRequest): Placement {
    const { environment, clusterName, slots, image, port, isNamed, deletionProtection: isProtected } = request;
    const {
      region,
      breakGlassRole = BREAK_GLASS_ROLE,
      permissionsBoundary,
      renewKeyPolicies: renewsPolicy = false,
    } = this.props;
    if (image.form === 'ami' && (image.base || image.signers)) {
      throw new Error(
        "Images on EC2 start from an AMI and belong to the account: expected no base and no signedBy with Platform.aws({ builder }). Specify a custom AMI there: builder: { baseImageId: 'ami-…' }",
      );
    }
    const tags = { ...this.props.tags, 'quorate:environment': environment };
    Aspects.of(scope).add(new Tagged(tags));
    if (permissionsBoundary) Aspects.of(scope).add(new Bounded(permissionsBoundary));
    clusterAwsProvider(scope, 'aws', {
      region,
      maxRetries: MAX_RETRIES,
      ...(this.props.account && { allowedAccountIds: [this.props.account] }),
    });
    const account = pinned(new DataAwsCallerIdentity(scope, 'account'), 'current').accountId;
    const connected = connect(scope, this.props, this.zones, { port, isNamed }, request.network?.proxy?.url);

    const node = new NodeRole(scope, `quorate-${environment}-${region}`);
    const keys = { account, partition: partitionOf(region), breakGlassRole, environment, isProtected, renewsPolicy };
    const seal = sealOf(scope, this.props, request, node, keys);
    const stores = storesOf(scope, this.props, request, node, keys, seal.key);

    const { network, access, facade } = connected;
    const entrance = { vpcId: network.vpcId, isProtected, port, isNamed };
    const balancer = new Balancer(scope, {
      ...entrance,
      subnetIds: network.subnetIds,
      securityGroupId: access.balancer.id,
    });
    const address = this.props.dnsName ?? `${clusterName}.${environment}.quorate.internal`;
    const { dnsZoneId } = this.props;
    const zone = dnsZoneId === undefined ? privateZone(scope, address, network.vpcId) : undefined;
    dnsRecord(scope, address, dnsZoneId ?? zone?.zoneId ?? '', balancer.balancer);

    const names = {
      ...(request.seal === undefined && seal.keyId && { key: seal.keyId }),
      ...(request.snapshots?.storage === null && { storage: bucketName(keys, 'snapshots') }),
      ...(stores.audit && { audit: bucketName(keys, 'audit') }),
    };
    const files = this.props.service && filesBucket(scope, bucketName(keys, 'files'));
    const around = { ...connected, files: files?.bucket, node, address, tags, sealKey: seal.keyId, names };
    const machines = this.#machines(scope, request, around);
    const attachments = [balancer.attach(machines.instances)];
    const publicBalancer = facade && new Balancer(scope, { ...entrance, ...facade, isPublic: true });
    if (publicBalancer) attachments.push(publicBalancer.attach(machines.instances));
    const topicArn = alertTopic(scope, this.props, { environment, account });
    const { serviceNetwork } = connected;
    if (serviceNetwork && topicArn && files) {
      const home = { ...serviceNetwork, files, tags, topicArn, subnetIds: network.subnetIds, rules: access.rules };
      const cluster = { ami: machines.instances.amiInput ?? '', nodeRoleArn: node.role.arn, storage: stores.storage };
      awsService(scope, this.props, request, { ...home, ...cluster });
    }
    alarms(scope, {
      environment,
      nodes: slots.length,
      balancer,
      keyArns: [seal.key?.arn ?? seal.keyId].filter(mayBeKeyArn),
      snapshotSeconds: request.snapshots?.period,
      hasService: serviceNetwork !== undefined,
      topicArn,
    });
    if (this.props.ci) ciRoles(scope, keys, this.props.ci);
    const { storage, audit, storageKey, snapshotBucket, auditBucket } = stores;
    const aws: AwsResources = {
      network,
      nodeSecurityGroup: access.members,
      loadBalancerSecurityGroup: access.balancer,
      nodeRole: node.role,
      engineRole: node.engine,
      loadBalancer: balancer.balancer,
      targetGroup: balancer.targets,
      publicLoadBalancer: publicBalancer?.balancer,
      sealKey: seal.key,
      storageKey,
      snapshotBucket,
      auditBucket,
      zone,
      ...machines,
    };
    return {
      address,
      seal: seal.stanza,
      storage,
      audit,
      dependsOn: attachments,
      egress: { awsRegion: region, allowHttps: connected.connections.allowOutboundHttps },
      handles: { aws, connections: connected.connections },
    };
  }

  #machines(scope: Construct, request: PlacementRequest, around: Surroundings) {
    const { environment, slots, image } = request;
    const { region, instanceType = INSTANCE_TYPES[this.architecture], volume = {} } = this.props;
    const { access, tunnel, ways, made, networks, admitted, node, address, tags } = around;
    const { subnetIds } = around.network;
    const operator = pinned(
      new QuorateOperator(scope, 'operator', {
        environment,
        site: { type: 'ec2', region, ...(tunnel && { instanceConnect: tunnel }) },
      }),
      'operator',
    );
    const seed = {
      environment,
      role: 'member',
      image: image.digest,
      account: { region, engine_role: node.engine.arn },
    } as const;
    const builderHome = {
      environment,
      region,
      subnetIds,
      securityGroupId: access.members.id,
      instanceType,
      instanceConnect: tunnel,
      bucket: around.files,
      tags,
      dependsOn: ways,
    };
    const preflight = this.#preflight(scope, request, around);
    return awsMachines(scope, request, {
      indexes: Object.fromEntries(slots.map((slot, index) => [slot, index % this.zones.length])),
      subnetIds,
      ami: this.props.builder && bakedImage(scope, image, this.props.builder, builderHome),
      instanceType,
      volume,
      securityGroupId: access.members.id,
      profileName: node.profile.name,
      tags,
      balancerAddress: address,
      // Terraform destroys in reverse order, so a machine can still reach all of these while it leaves the cluster.
      dependsOn: [preflight, ...made, ...ways, ...node.permissions],
      userData: userData({ ...seed, slot: '${each.key}', access: { ...networks, operator_key: operator.publicKey } }),
      birth: { ...seed, slot: '' },
      admitted,
    });
  }

  #preflight(scope: Construct, { environment, image, slots }: PlacementRequest, around: Surroundings) {
    const { region, instanceType = INSTANCE_TYPES[this.architecture] } = this.props;
    const { network, services, sealKey, names, tags } = around;
    return pinned(
      new QuoratePreflight(scope, 'preflight', {
        environment,
        region,
        instanceType,
        ...(image.architecture && { architecture: image.architecture }),
        image: image.digest,
        ...(this.baseImageId !== undefined && { baseImageId: this.baseImageId }),
        slots: [...slots],
        zones: [...this.zones],
        subnetIds: [...network.subnetIds],
        ownNetwork: this.props.vpc === undefined,
        elasticIps: around.elasticIps,
        // The interface endpoints and the load balancer each take one address in every subnet.
        interfaces: services.length + 1,
        sealKey,
        names,
        tags,
        takenAddresses: Lazy.listValue({ produce: () => takenAddresses(scope) }),
      }),
      'preflight',
    );
  }
}

/** What must be declared before the machines. */
interface Surroundings extends ReturnType<typeof connect> {
  readonly node: NodeRole;
  /** Name of the service's bucket. */
  readonly files: string | undefined;
  /** Name of the load balancer. */
  readonly address: string;
  readonly tags: Record<string, string>;
  readonly sealKey: string | undefined;
  /** Of the seal key and the buckets that the platform creates. */
  readonly names: Record<string, string>;
}

/** CloudTrail names a key by its ARN, never by an alias. */
function mayBeKeyArn(key: unknown): key is string {
  return typeof key === 'string' && (Token.isUnresolved(key) || /^arn:.*:key\//.test(key));
}

/** Each entry becomes rules of its own, so their number has to be known. */
function refuseTokenList(name: string, list: readonly unknown[] | undefined): void {
  if (!Token.isUnresolved(list)) return;
  throw new Error(
    `${name} is a token for a whole list, whose length only Terraform knows: write each entry, for example [Fn.element(list, 0)]`,
  );
}
