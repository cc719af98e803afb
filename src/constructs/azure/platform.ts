import { Fn, type TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';
import { SET_UP_USER } from '../../platforms/machines/recipe.js';
import { AZURE_HOST, PORTS, USUAL_DEBIAN } from '../../schema/index.js';
import { idOf } from '../cloud/blocks.js';
import { outboundHttpsOf } from '../cloud/outbound.js';
import { awaitingKey, CloudPlatform, labelsOf, namedSeal } from '../cloud/platform.js';
import type { MachineAnswer, MachineRequest } from '../machines/props.js';
import { stockMachines } from '../machines/stock.js';
import type { Placement, PlacementRequest } from '../placement.js';
import { storageDays } from '../storage-days.js';
import { type Group, groupOf } from './group.js';
import { keyUrlOf, protectFormerKey, protectFormerStorage, sealKeyOf, snapshotStorageOf } from './key-and-storage.js';
import { balancerOf, natOf, networkOf, securityGroupOf } from './network.js';
import type { AzurePlatformProps } from './props.js';

const SIZES = { amd64: 'Standard_D2s_v5', arm64: 'Standard_D2ps_v5' } as const;
const SKU_SUFFIX = { amd64: 'gen2', arm64: 'arm64' } as const;
const NETWORK = '/subscriptions/[^/]+/resourceGroups/[^/]+/providers/Microsoft.Network/virtualNetworks/[^/]+';

/** Ids of what all machines share. */
interface Shared {
  readonly subnet: string;
  readonly securityGroup: string;
  readonly pool: string;
  readonly identities: readonly string[];
}

/** A cluster in one region of Azure: virtual machines in zones, an internal load balancer, and a key in Key Vault. */
export class AzurePlatform extends CloudPlatform {
  readonly ownSeal = 'azurekeyvault';
  readonly #size: string;

  constructor(private readonly props: AzurePlatformProps) {
    super(props, props.zones ?? ['1', '2', '3']);
    const { subscription, region, subnet, peers = [] } = props;
    if (!/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(subscription)) {
      throw new Error(`subscription is the id that \`az account show --query id\` prints, received '${subscription}'`);
    }
    if (!/^[a-z][a-z0-9]+$/.test(region ?? ''))
      throw new Error(`region is a short name like 'westeurope', received '${region}'`);
    if (subnet !== undefined && !new RegExp(`^${NETWORK}/subnets/[^/]+$`).test(subnet)) {
      throw new Error(
        `subnet is the text that \`az network vnet subnet show --query id\` prints, received '${subnet}'`,
      );
    }
    const wrong = peers.find(
      (peer) =>
        !new RegExp(`^${NETWORK}$`).test(peer) || peer.split('/')[2]?.toLowerCase() !== subscription.toLowerCase(),
    );
    if (wrong !== undefined) {
      throw new Error(
        `peers has virtual networks of the same subscription, as \`az network vnet show --query id\` prints them; received '${wrong}'. For one of another subscription, connect your own subnet and specify that`,
      );
    }
    this.#size = props.size ?? SIZES[this.architecture];
  }

  /** @internal */
  place(scope: Construct, request: PlacementRequest): Placement {
    const { environment, snapshots, deletionProtection: isProtected } = request;
    const { subscription, region, resourceGroup = `quorate-${environment}` } = this.props;
    const named = namedSeal(request);
    const vault = this.uniqueName(environment, [subscription.toLowerCase(), resourceGroup, region]);
    const account = vault.replaceAll('-', '');
    const keepsCopies = snapshots?.storage === null;
    const site = { type: 'azure', subscription, resourceGroup, region } as const;
    const names = { ...(!named && { key: vault }), ...(keepsCopies && { storage: account }) };
    const group = groupOf(
      scope,
      this.props,
      request,
      site,
      this.preflight(scope, request, { site, instanceType: this.#size, names }),
    );

    const network = networkOf(group, this.props, this.cidr);
    const security = securityGroupOf(group, this.access, this.props);
    const outbound = outboundHttpsOf(this.props, () => [
      ...(this.props.subnet === undefined ? natOf(group, network) : []),
      security.allowHttps(),
    ]);
    const balancer = balancerOf(group, network, this.zones, {
      port: request.port,
      nodePort: request.isNamed ? PORTS.named : PORTS.api,
    });
    const identity = (who: string) =>
      group.blocks.resource('user_assigned_identity', who, { ...group.located, name: `${group.prefix}-${who}` });
    const [agent, engine] = [identity('agent'), identity('engine')];
    const keeping = { group, network, isProtected };
    const key = named
      ? { seal: named, made: [], holder: undefined }
      : sealKeyOf({ ...keeping, name: vault, user: engine });
    const copies = keepsCopies
      ? snapshotStorageOf({ ...keeping, name: account, user: agent }, storageDays(snapshots, this.props), key.holder)
      : undefined;
    if (isProtected && named) protectFormerKey(group);
    if (isProtected && !keepsCopies) protectFormerStorage(group);

    const shared = {
      subnet: network.subnet,
      securityGroup: security.id,
      pool: balancer.pool,
      identities: [agent, engine].map(idOf),
    };
    const clientOf = (one: TerraformResource) => one.getStringAttribute('client_id');
    stockMachines(scope, request, {
      site,
      address: balancer.address,
      identity: {
        access: this.access,
        azure: { agent: clientOf(agent), engine: clientOf(engine) },
        balancer: { checks: [`${AZURE_HOST}/32`] },
      },
      ...(!named && { steps: [awaitingKey(keyUrlOf(vault))] }),
      machine: (own, asked, sshKey) =>
        this.#machine(own, group, shared, {
          ...asked,
          sshKey,
          labels: labelsOf(request, asked),
          debian: request.image.debian ?? USUAL_DEBIAN,
        }),
      dependsOn: [
        ...network.made,
        ...security.rules,
        ...outbound.made,
        balancer.rule,
        ...key.made,
        ...(copies?.made ?? []),
      ],
    });
    const storage = copies?.storage ?? snapshots?.storage ?? null;
    const { blocks, within } = group;
    const azure = {
      resourceGroupName: within.resource_group_name,
      virtualNetworkId: network.id,
      subnetId: network.subnet,
      securityGroup: blocks.first('network_security_group'),
      nodeIdentity: agent,
      engineIdentity: engine,
      loadBalancer: blocks.first('lb'),
      keyVault: named ? undefined : blocks.first('key_vault'),
      snapshotStorage: copies && blocks.first('storage_account'),
    };
    return {
      address: balancer.address,
      seal: key.seal,
      storage,
      dependsOn: [],
      egress: outbound,
      handles: { azure },
    };
  }

  #machine(
    scope: Construct,
    { blocks, located }: Group,
    shared: Shared,
    asked: MachineRequest & { sshKey: string; labels: object; debian: number },
  ): MachineAnswer {
    const { slot, name, zone, userData, sshKey, labels } = asked;
    const { image, diskSize = 128 } = this.props;
    const address = { name: 'own', subnet_id: shared.subnet, private_ip_address_allocation: 'Dynamic' };
    const card = blocks.resource('network_interface', slot, { ...located, name, ip_configuration: address }, { scope });
    const of = { network_interface_id: idOf(card) };
    const dependsOn = [
      blocks.resource(
        'network_interface_security_group_association',
        slot,
        { ...of, network_security_group_id: shared.securityGroup },
        { scope },
      ),
      blocks.resource(
        'network_interface_backend_address_pool_association',
        slot,
        { ...of, ip_configuration_name: address.name, backend_address_pool_id: shared.pool },
        { scope },
      ),
    ];
    const debian = {
      publisher: 'Debian',
      offer: `debian-${asked.debian}`,
      sku: `${asked.debian}-${SKU_SUFFIX[this.architecture]}`,
      version: 'latest',
    };
    const machine = {
      ...{ ...located, tags: { ...located.tags, ...labels }, name, zone, size: this.#size },
      network_interface_ids: [idOf(card)],
      identity: { type: 'UserAssigned', identity_ids: shared.identities },
      ...(image === undefined ? { source_image_reference: debian } : { source_image_id: image }),
      // A cache for writes would acknowledge what a host's crash loses.
      os_disk: { name, caching: 'ReadOnly', storage_account_type: 'Premium_LRS', disk_size_gb: diskSize },
      ...{ admin_username: SET_UP_USER, admin_ssh_key: { username: SET_UP_USER, public_key: sshKey } },
      custom_data: Fn.base64encode(userData),
      ...{ provision_vm_agent: false, allow_extension_operations: false },
      // Keeps the serial log, in which the machine shows its host key.
      boot_diagnostics: {},
    };
    const resource = blocks.resource('linux_virtual_machine', slot, machine, { scope, dependsOn });
    return {
      resource,
      id: resource.getStringAttribute('virtual_machine_id'),
      address: card.getStringAttribute('private_ip_address'),
    };
  }
}
