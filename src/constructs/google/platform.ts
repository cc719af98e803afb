import type { TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';
import { LABELS, startupScript } from '../../platforms/machines/recipe.js';
import { PORTS, USUAL_DEBIAN } from '../../schema/index.js';
import { Blocks } from '../cloud/blocks.js';
import { awaitingKey, CloudPlatform, labelsOf, namedSeal } from '../cloud/platform.js';
import type { MachineAnswer, MachineRequest } from '../machines/props.js';
import { stockMachines } from '../machines/stock.js';
import type { Placement, PlacementRequest } from '../placement.js';
import { storageDays } from '../storage-days.js';
import { egressOf } from './egress.js';
import { keyNameOf, protectFormerKey, protectFormerStorage, sealKeyOf, snapshotStorageOf } from './key-and-storage.js';
import { balancerOf, firewallOf, HEALTH_CHECKS, networkOf, type Project } from './network.js';
import type { GooglePlatformProps } from './props.js';

const TYPES = { amd64: 'n2-standard-2', arm64: 't2a-standard-2' } as const;
const FAMILY_SUFFIX = { amd64: '', arm64: '-arm64' } as const;
/** Ten of them, five nodes in an upgrade, fit the 500 GB of SSD that new projects commonly get. */
const DEFAULT_DISK = { size: 40, formerDefault: 128 };
const WITHOUT_ZONE_A = ['europe-west1', 'us-east1'];
const NETWORK = /^projects\/[^/]+\/global\/networks\/[^/]+$/;

/** What all machines share. */
interface Shared {
  readonly subnetwork: string;
  /** Address of their service account. */
  readonly email: string;
  /** In GiB; may be a token. */
  readonly diskSize: number;
  /** Instance groups by zone. */
  readonly groups: ReadonlyMap<string, TerraformResource>;
}

/** A cluster in one region of Google Cloud: instances in zones, an internal load balancer, and a key in Cloud KMS. */
export class GooglePlatform extends CloudPlatform {
  readonly ownSeal = 'gcpckms';
  readonly #type: string;

  constructor(private readonly props: GooglePlatformProps) {
    const { project, region, subnet, peers = [] } = props;
    super(
      props,
      props.zones ?? [...(WITHOUT_ZONE_A.includes(region) ? 'bcd' : 'abc')].map((letter) => `${region}-${letter}`),
    );
    if (!/^[a-z][a-z0-9-]{4,28}[a-z0-9]$/.test(project ?? '')) {
      throw new Error(
        `project is the id that \`gcloud config get project\` prints, not its name or number; received '${project}'`,
      );
    }
    if (!/^[a-z]+-[a-z]+\d+$/.test(region))
      throw new Error(`region is written like 'europe-west1', received '${region}'`);
    const far = this.zones.find((zone) => !zone.startsWith(`${region}-`));
    if (far !== undefined) throw new Error(`zones are written like '${region}-b', received '${far}'`);
    const wrong = [...peers, ...(subnet ? [String(subnet.network)] : [])].find((network) => !NETWORK.test(network));
    if (wrong !== undefined)
      throw new Error(`A network is written projects/PROJECT/global/networks/NAME, received '${wrong}'`);
    if (subnet && !new RegExp(`^projects/[^/]+/regions/${region}/subnetworks/[^/]+$`).test(subnet.id)) {
      throw new Error(
        `The id of a subnet is written projects/PROJECT/regions/${region}/subnetworks/NAME, received '${subnet.id}'`,
      );
    }
    this.#type = props.machineType ?? TYPES[this.architecture];
  }

  /** @internal */
  place(scope: Construct, request: PlacementRequest): Placement {
    const { environment, snapshots, port, deletionProtection: isProtected } = request;
    const { project, region, diskSize } = this.props;
    const named = namedSeal(request);
    const name = this.uniqueName(environment, [project, region]);
    const bucket = `${name}-snapshots`;
    const keepsCopies = snapshots?.storage === null;
    const site = { type: 'google', project, region, zones: [...this.zones] } as const;
    const names = { ...(!named && { key: keyNameOf(this.props, name) }), ...(keepsCopies && { storage: bucket }) };
    const disk = diskSize === undefined ? DEFAULT_DISK : { size: diskSize };
    const preflight = this.preflight(scope, request, { site, instanceType: this.#type, names, disk });
    const dependsOn = [preflight];
    const blocks = new Blocks(scope, { name: 'google', version: '7.33.0', settings: { project, region }, dependsOn });
    const own = {
      blocks,
      prefix: `quorate-${environment}`,
      labels: { ...this.props.labels, [LABELS.environment]: environment },
    };

    const account = (who: string) =>
      blocks.resource('service_account', who, {
        account_id: `${name}-${who}`,
        display_name: `Quorate ${environment}: ${who}`,
      });
    const [agent, engine] = [account('agent'), account('engine')];
    const email = agent.getStringAttribute('email');
    const impersonation = blocks.resource('service_account_iam_member', 'engine', {
      service_account_id: engine.getStringAttribute('name'),
      role: 'roles/iam.serviceAccountTokenCreator',
      member: `serviceAccount:${email}`,
    });
    const network = networkOf(own, this.props, this.cidr);
    const egress = egressOf(own, network, email, this.props, this.cidr);
    const firewall = [...firewallOf(own, network, email, this.access, port), ...egress.made];
    const { address, groups, rule } = balancerOf(own, network, this.zones, port);
    const keeping = { ...own, project, region, isProtected };
    const key = named ? { seal: named, made: [], holder: undefined } : sealKeyOf({ ...keeping, name, user: engine });
    const copies = keepsCopies
      ? snapshotStorageOf({ ...keeping, name: bucket, user: agent }, storageDays(snapshots, this.props), key.holder)
      : undefined;
    if (isProtected && named) protectFormerKey(own);
    if (isProtected && !keepsCopies) protectFormerStorage(own);

    const shared = {
      subnetwork: network.subnetwork,
      email,
      groups,
      diskSize: diskSize ?? preflight.getNumberAttribute('disk_size'),
    };
    const passes = { address, port, node_port: request.isNamed ? PORTS.named : PORTS.api };
    stockMachines(scope, request, {
      site,
      address,
      identity: {
        access: this.access,
        google: { project, engine: engine.getStringAttribute('email') },
        balancer: { checks: HEALTH_CHECKS, passes },
      },
      ...(!named && { steps: [awaitingKey(keyNameOf(this.props, name))] }),
      machine: (within, asked, sshKey) =>
        this.#machine(within, own, shared, {
          ...asked,
          sshKey,
          labels: labelsOf(request, asked),
          debian: request.image.debian ?? USUAL_DEBIAN,
        }),
      dependsOn: [...network.made, ...firewall, rule, impersonation, ...key.made, ...(copies?.made ?? [])],
    });
    const google = {
      networkId: network.network,
      subnetworkId: network.subnetwork,
      nodeServiceAccount: agent,
      engineServiceAccount: engine,
      loadBalancer: rule,
      sealKey: named ? undefined : blocks.first('kms_crypto_key'),
      snapshotBucket: copies && blocks.first('storage_bucket'),
    };
    const storage = copies?.storage ?? snapshots?.storage ?? null;
    return {
      address,
      seal: key.seal,
      storage,
      dependsOn: [],
      egress,
      handles: { google },
    };
  }

  #machine(
    scope: Construct,
    { blocks, labels }: Project,
    { subnetwork, email, groups, diskSize }: Shared,
    asked: MachineRequest & { sshKey: string; labels: object; debian: number },
  ): MachineAnswer {
    const { slot, name, zone, userData, sshKey } = asked;
    const {
      image = `projects/debian-cloud/global/images/family/debian-${asked.debian}${FAMILY_SUFFIX[this.architecture]}`,
    } = this.props;
    const machine = {
      ...{ name, zone, machine_type: this.#type, labels: { ...labels, ...asked.labels } },
      boot_disk: { initialize_params: { image, size: diskSize, type: 'pd-ssd' } },
      // Without `access_config` it has no public address.
      network_interface: { subnetwork },
      service_account: { email, scopes: ['cloud-platform'] },
      // Google's own Debian has no cloud-init, and other images run no startup script.
      metadata: {
        ...{ 'user-data': userData, 'startup-script': startupScript(sshKey), 'block-project-ssh-keys': 'true' },
        // OS Login itself stays as the project has it: a policy may require it. A second factor would stop the set-up.
        'enable-oslogin-2fa': 'false',
      },
      ...(this.architecture === 'amd64' && { shielded_instance_config: { enable_secure_boot: true } }),
    };
    const resource = blocks.resource('compute_instance', slot, machine, { scope });
    const membership = {
      zone,
      instance_group: groups.get(zone)?.getStringAttribute('name'),
      instance: resource.getStringAttribute('self_link'),
    };
    blocks.resource('compute_instance_group_membership', slot, membership, { scope });
    return {
      resource,
      id: resource.getStringAttribute('instance_id'),
      address: resource.getStringAttribute('network_interface[0].network_ip'),
    };
  }
}
