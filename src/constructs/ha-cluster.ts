import { TerraformStack } from 'cdktf';
import { Construct } from 'constructs';
import { systemFor } from '../engine/index.js';
import { assetsDir, readImageInputs } from '../image/index.js';
import {
  entrySize,
  imageDigestOf,
  OUTSIDE,
  PORTS,
  runOptions,
  serverName,
  tcpPort,
  USUAL_ARCHITECTURE,
} from '../schema/index.js';
import { authMethodsOf } from './auth-method.js';
import { autopilotOf } from './autopilot.js';
import type { AwsResources, Connections } from './aws/handles.js';
import type { AzureResources, GoogleResources } from './cloud/handles.js';
import type { ClusterResource } from './cluster-resource.js';
import { networkOf } from './company-network.js';
import { engineOptionsOf } from './engine-options.js';
import { nonVoterZonesOf } from './followers.js';
import type { HaClusterProps } from './ha-cluster-props.js';
import { hookOf } from './hook.js';
import { baseSystemOf, imageOptions } from './image.js';
import { QuorateCluster } from './l1/index.js';
import { loginHostOf } from './login-host.js';
import { offerToLogins } from './logins/needs.js';
import { MEMBERS } from './members.js';
import { CLUSTER_OPTIONS } from './options/cluster.js';
import { withOptionWarnings } from './options/unknown.js';
import { reachOtherRegions } from './other-regions.js';
import { pinned } from './pinned.js';
import type { Handles, ImageProps } from './placement.js';
import type { Platform } from './platform.js';
import { catalogueOf } from './plugins.js';
import { policiesOf } from './policies.js';
import { QuorateProvider } from './provider/index.js';
import { environmentOf, RehearsalPlatform, RehearsalState } from './rehearsal.js';
import { resolveReleases } from './releases.js';
import { keepRenamedState, originalName } from './renamed.js';
import { assertSealPossible } from './seal-rules.js';
import { useSharedState } from './shared-state.js';
import { keepStateInProject } from './state-path.js';

const NO_REPLICATION =
  "Replication needs Vault Enterprise, which Quorate does not run. Instead ship snapshots (Snapshots.every('1h').copyTo(…)), " +
  "keep a second environment with standbyOf: 'ENV', and have it take over with `quorate failover ENV --to ENV2`";

/**
 * A highly available cluster: its machines, load balancer and seal, and the resource `quorate_cluster`, which
 * initializes the cluster and joins the nodes.
 *
 * @example
 * new HaCluster(stack, 'vault', { engine: Engine.vault('1.21.4'), platform: Platform.local() });
 */
export class HaCluster extends Construct {
  /** Address at which clients reach the cluster: that of the load balancer, or without one, the lowest of the hosts. */
  readonly address: string;
  /** URL at which clients reach the cluster: the first of `names`, else the address, with the port. */
  readonly url: string;
  /** The resource `quorate_cluster`, for references and overrides. */
  readonly cluster: ClusterResource;
  readonly #handles: Partial<Handles>;

  constructor(scope: Construct, id: string, props: HaClusterProps) {
    super(scope, id);
    if (props.replication !== undefined) throw new Error(NO_REPLICATION);
    refuseSecond(this);
    const declared = withOptionWarnings(this, 'HaCluster', props, CLUSTER_OPTIONS, () => this.#declare(id, props));
    [this.address, this.url, this.cluster] = [declared.address, declared.url, declared.cluster];
    this.#handles = declared.handles;
    offerToLogins(this, loginHostOf(props, declared.egress));
  }

  /** Who may connect to a cluster on AWS. @throws Error on other platforms, which have the option `clients` */
  get connections(): Connections {
    return this.#handle('connections', 'Platform.aws; elsewhere, list networks in the option clients');
  }

  /** What `Platform.aws` has declared. @throws Error on other platforms, and in a rehearsal */
  get aws(): AwsResources {
    return this.#handle('aws', 'Platform.aws, and no rehearsal');
  }

  /** What `Platform.azure` has declared. @throws Error on other platforms, and in a rehearsal */
  get azure(): AzureResources {
    return this.#handle('azure', 'Platform.azure, and no rehearsal');
  }

  /** What `Platform.google` has declared. @throws Error on other platforms, and in a rehearsal */
  get google(): GoogleResources {
    return this.#handle('google', 'Platform.google, and no rehearsal');
  }

  #handle<Name extends keyof Handles>(name: Name, needs: string): Handles[Name] {
    const handle = this.#handles[name];
    if (handle === undefined) throw new Error(`${this.node.path}: the property ${name} needs ${needs}`);
    return handle;
  }

  #declare(id: string, props: HaClusterProps) {
    const rehearsal = runOptions(process.env).rehearsal;
    const stack = TerraformStack.of(this);
    const environment = environmentOf(stack, rehearsal);
    if (!rehearsal) keepRenamedState(stack);
    if (!rehearsal) useSharedState(this, stack);
    if (!rehearsal) keepStateInProject(stack);
    new RehearsalState(this, 'state', rehearsal);
    const { engine, snapshots } = props;
    const platform: Platform = rehearsal ? new RehearsalPlatform(props.platform) : props.platform;
    const zones = zonesOf(props);
    const custody = platform.custodyOf(props.custody);
    const assets = assetsDir();
    new QuorateProvider(this, 'provider', { assets });

    const isLab = rehearsal || custody.type === 'lab';
    const system = baseSystemOf(originalName(stack, stack.node.id), props.image ?? {}, props.platform);
    const plugins = resolveReleases(assets, {
      hasBase: system !== null,
      stack: TerraformStack.of(this).node.id,
      engine,
      plugins: props.image?.plugins ?? [],
      architecture: platform.architecture ?? USUAL_ARCHITECTURE,
      system: systemFor(platform.imageForm),
      isLab,
    });
    const resolved = { ...props, image: { ...props.image, plugins } };
    // A rehearsal leaves keys of clouds out.
    assertSealPossible(rehearsal ? { ...resolved, platform, seal: undefined } : resolved);
    const engineOptions = engineOptionsOf(engine.options);
    const names = namesOf(props.names ?? []);
    const port = portOf(props.port ?? PORTS.api);
    // A rehearsal asks no CA for a certificate.
    const certificate = rehearsal ? undefined : props.certificate;
    if (certificate?.source && names.length === 0) {
      throw new Error("A certificate needs names: expected for example names: ['vault.example.com'], received none");
    }
    const network = networkOf(props);
    const placement = platform.place(this, {
      environment,
      clusterName: id,
      slots: Object.keys(zones),
      zones,
      image: imageOf(assets, resolved, platform, isLab, system),
      engineVersion: engine.version,
      names,
      isNamed: certificate !== undefined,
      certificate,
      port,
      seal: props.seal,
      snapshots,
      audit: props.audit,
      network,
      deletionProtection: props.deletionProtection ?? true,
    });
    reachOtherRegions(props, placement.egress);
    const { address, clientTls } = placement;
    if (certificate?.listener && !clientTls) {
      throw new Error(
        'Certificate.onServers and Certificate.atProxy need Platform.hosts without nodeAddresses: use Certificate.fromFiles or Certificate.fromCommand here',
      );
    }
    const audit = props.audit ?? placement.audit;
    const cluster = new QuorateCluster(this, 'cluster', {
      environment,
      name: id,
      engine: engine.release,
      seal: placement.seal,
      ...(placement.formerSeal && { formerSeal: placement.formerSeal }),
      custody: {
        type: custody.type,
        shares: custody.shares,
        threshold: custody.threshold,
        recipients: [...custody.recipients],
      },
      ...(custody.type === 'pgp' && { recoveryRecords: custody.recoveryRecords }),
      ...(!placement.hasNoBalancer && { balancerAddress: placement.address }),
      ...(names.length > 0 && { names: [...names] }),
      ...(certificate?.source && { namesCertificate: certificate.source }),
      ...(clientTls && { clientTls }),
      ...(port !== PORTS.api && { port }),
      settings: {
        performanceMultiplier: props.performanceMultiplier ?? 1,
        ui: props.ui ?? false,
        measure: props.measure ?? true,
      },
      // Written also when it is the default: the plan can so tell it from states of earlier versions.
      ...(props.standbyReads !== undefined && { standbyReads: props.standbyReads }),
      ...(props.followers?.reads && { followerReads: true }),
      ...(props.maxEntrySize !== undefined && { maxEntrySize: entrySizeOf(props.maxEntrySize) }),
      ...(engineOptions && { engineOptions }),
      ...(snapshots && {
        snapshots: { every: snapshots.period, keep: snapshots.retention, storage: placement.storage },
      }),
      ...(audit && {
        audit: {
          shipTo: audit.shipTo,
          caFile: audit.caFile,
          // The default is left out, so that the configuration of running nodes does not change.
          ...(audit.full === 'refuse' && { whenFull: audit.full }),
        },
      }),
      ...network,
      ...(props.autopilot && { autopilot: autopilotOf(props.autopilot) }),
      ...(props.policies && { policies: policiesOf(props.policies) }),
      ...(props.authMethods && { authMethods: authMethodsOf(props.authMethods) }),
      ...catalogueOf(plugins),
      ...(props.hook === undefined ? {} : { hook: hookOf(props.hook) }),
      ...(props.standbyOf !== undefined && { standbyOf: standbyOf(originalName(stack, props.standbyOf), environment) }),
      ...((runOptions(process.env).inPlace || runOptions(process.env).restoring === environment) && {
        standbyOf: OUTSIDE,
      }),
      allowUnknownVersionPair: props.allowUnknownVersionPair ?? false,
      members: {},
      ...(placement.hosts && { hosts: placement.hosts }),
      deletionProtection: !rehearsal && (props.deletionProtection ?? true),
      dependsOn: placement.dependsOn,
    });
    cluster.addOverride('members', MEMBERS);
    const url = clientTls?.url ?? `https://${names[0] ?? address}:${port}`;
    return {
      address,
      url,
      cluster: pinned(cluster, 'cluster'),
      handles: placement.handles ?? {},
      egress: placement.egress,
    };
  }
}

/** Only labs and rehearsals accept engines built from source; others need a signed release or an `Engine.file`. */
function imageOf(
  assets: string,
  { engine: { file, release }, image, seal }: HaClusterProps,
  {
    imageForm: form,
    baseImageId,
    imageRecipe: recipe,
    imagePackages = [],
    architecture = USUAL_ARCHITECTURE,
  }: Platform,
  lab: boolean,
  system: ReturnType<typeof baseSystemOf>,
): ImageProps {
  const sha256 = file?.sha256 ?? null;
  const { base, provision, plugins, signers } = imageOptions(image ?? {}, form);
  const packages = [...imagePackages, ...(form === 'machine' ? (seal?.packages ?? []) : [])];
  const custom = { base, recipe, packages, provision, plugins, ...system };
  const digest = imageDigestOf(readImageInputs(assets, form, { ...release, sha256, architecture }, custom));
  const policy = file ? 'file' : lab ? 'lab' : 'vendor';
  return {
    digest,
    form,
    engine: { ...release, policy, ...(file && { file: file.path, sha256: file.sha256 }) },
    ...(architecture !== USUAL_ARCHITECTURE && { architecture }),
    ...system,
    ...(base && { base }),
    ...(baseImageId !== undefined && { baseImageId }),
    ...(packages.length > 0 && { packages }),
    ...(provision.length > 0 && { provision }),
    ...(plugins.length > 0 && { plugins }),
    ...(signers.length > 0 && { signers }),
  };
}

/** A stack has one cluster, because its keys, journal and addresses are stored under the stack's name. */
function refuseSecond(cluster: HaCluster): void {
  const stack = TerraformStack.of(cluster);
  const first = stack.node.findAll().find((each) => each instanceof HaCluster && each !== cluster);
  if (!first) return;
  throw new Error(
    `A stack is an environment and has one cluster: ${stack.node.id} has ${first.node.path}, and ${cluster.node.path} ` +
      "would be a second one. Put it in a separate stack: new TerraformStack(app, 'another')",
  );
}

function standbyOf(other: string, environment: string): string {
  if (other !== environment) return other;
  throw new Error(`A standby waits for another environment, received its own name "${environment}"`);
}

function namesOf(names: readonly string[]): readonly string[] {
  const wrong = names.find((name) => !serverName.safeParse(name).success);
  if (wrong !== undefined) {
    throw new Error(
      `names expects DNS names in lower case or IPv4 addresses, without scheme and port, for example 'vault.example.com'; received '${wrong}'`,
    );
  }
  return [...new Set(names)];
}

function portOf(port: number): number {
  if (tcpPort.safeParse(port).success) return port;
  throw new Error(`port is a whole number from 1 to 65535, received ${port}`);
}

function entrySizeOf(bytes: number): number {
  if (entrySize.safeParse(bytes).success) return bytes;
  throw new Error(
    `maxEntrySize is a whole number of bytes from 1048576 (1 MiB) to 33554432 (32 MiB), received ${bytes}`,
  );
}

/** The zone of every slot. Voters are spread over the zones of the platform that the non-voters do not use. */
function zonesOf(props: HaClusterProps): Readonly<Record<string, string>> {
  const { nodes = 3, followers, platform } = props;
  const slots = nodes === 0 && followers ? [] : slotsFor(nodes);
  const following = nonVoterZonesOf(props);
  const first = platform.zones.filter((zone) => !followers?.zones.includes(zone));
  return { ...Object.fromEntries(slots.map((slot, index) => [slot, first[index % first.length] ?? ''])), ...following };
}

const SUPPORTED = [1, 3, 5, 7];

/**
 * Slots of a cluster with this many nodes: a, b, c …
 *
 * @throws Error on any number but 1, 3, 5 or 7, with the reason.
 */
export function slotsFor(nodes: number): readonly string[] {
  if (!SUPPORTED.includes(nodes))
    throw new Error(`A cluster has 1 (development), 3, 5 or 7 nodes, received ${nodes}. ${why(nodes)}`);
  return [...'abcdefg'].slice(0, nodes);
}

function why(nodes: number): string {
  if (!Number.isInteger(nodes) || nodes < 1) return 'Give a whole number.';
  if (nodes > 7) return 'More than 7 voters slow writes and add no useful safety.';
  return `${nodes} nodes tolerate no more failures than ${nodes - 1}, and add a machine that can fail: use ${nodes - 1} or ${nodes + 1}.`;
}
