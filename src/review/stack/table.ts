// What a change of each attribute of Quorate's resources means. A resource or attribute without a row does not compile.
import { DEFAULT_LIMITS, type IdentitySeed } from '../../schema/index.js';
import type * as resources from '../../schema/resources/index.js';
import { field } from '../value/json.js';
import { CLUSTER } from './cluster.js';
import { REFUSED } from './engine-options.js';
import { ARCHITECTURE, IMAGE } from './image.js';
import {
  always,
  block,
  breaks,
  DERIVED,
  derived,
  direction,
  type Effect,
  entries,
  type Group,
  HARMLESS,
  type Leaf,
  listOf,
  networks,
  otherCode,
  presence,
  type Rows,
  textOf,
  unjudged,
  unprotected,
  weaker,
  whoGainsAccess,
} from './row.js';

type Exported = typeof resources;
type Table = {
  readonly [Name in keyof Exported as Exported[Name] extends { attributes: unknown }
    ? Name
    : never]: Exported[Name] extends { attributes: infer A extends resources.Attributes }
    ? Rows<resources.StateOf<A>>
    : never;
};

const admitted = (name: string, narrower: Effect): Leaf => ({
  name: `platform.${name}`,
  judge: (difference) => {
    const wider: Effect = { code: 'QRV-NET-WIDENED', reason: 'more addresses reach the nodes' };
    const summary = `${difference.option}: ${whoGainsAccess(difference)}`;
    return networks({ wider, narrower })(difference)?.map((effect) => ({ ...effect, summary })) ?? null;
  },
});

/** Who may connect. */
export const ADMITTED = {
  clients: admitted('clients', breaks('clients outside these networks cannot connect')),
  operators: admitted('operators', {
    code: 'QRV-ACCESS-LOST',
    reason: 'operators outside these networks are locked out',
  }),
};

/** What machines are told when they boot. */
const SEED: Rows<IdentitySeed> = {
  ...derived('environment', 'role', 'slot', 'image', 'account', 'azure', 'google', 'balancer'),
  services: {
    name: 'platform',
    fields: {
      ...derived('port', 'named', 'listener'),
      audit_files: {
        judge: entries({
          added: weaker('root appends what the engine writes to this file of the server'),
          removed: weaker('this audit file gets no more lines'),
        }),
      },
      loopback_listener: {
        whole: block({
          added: weaker('every user of a server reaches the engine on this port'),
          removed: breaks('local clients of this port cannot connect'),
        }),
        fields: {
          port: { judge: always(breaks('local clients of the former port cannot connect')) },
          tls: { judge: always(breaks('local clients have to switch between HTTP and HTTPS')) },
        },
      },
    },
  },
  access: {
    fields: {
      operator_key: DERIVED,
      balancers: ADMITTED.clients,
      operators: ADMITTED.operators,
      members: admitted('members', { code: 'QRV-ACCESS-LOST', reason: 'nodes outside these networks may be cut off' }),
    },
  },
  virtual_ip: {
    name: 'platform.entry.virtualIp',
    whole: block({ removed: breaks('no node holds the address any more') }),
    fields: { ...derived('address', 'port', 'node_port'), router_id: HARMLESS },
  },
};
const NO_TLS = weaker('the clients’ port carries tokens and secrets without TLS');
const OTHER_SCHEME = breaks('the clients’ port changes between HTTP and HTTPS');
const OTHER_API = weaker('redirected clients send their tokens to another address');
const isUrl = (address: unknown) => typeof address === 'string' && address.includes('://');
const isPlain = (listener: unknown) => listener !== null && !field(listener, 'tls_cert_file');

const SEED_TEXT: Group = { name: 'platform', decode: JSON.parse, fields: SEED };

const RUNS = otherCode('the command runs with the credentials of whoever plans or deploys');
const MOVED = unjudged('the cluster moves, and its keys and storage may not');
const LOCATION: Leaf = { judge: presence({ changed: MOVED }) };
export const SMALLER: Effect = { code: 'QRV-CAPACITY', reason: 'the cluster’s data and load may no longer fit' };

const zones: Leaf = {
  name: 'platform.zones',
  // In a cloud the zone of a new machine may be unknown until the apply, so that the quorum's rules miss this.
  judge: ({ before, after, resource }) => {
    const needed = Math.min(3, new Set(listOf(before)).size, listOf(field(resource.after, 'slots')).length);
    return new Set(listOf(after)).size < needed
      ? [{ code: 'QRV-QUORUM-ZONE', reason: 'losing one zone would lose quorum' }]
      : [];
  },
};

const hostKey: Leaf = {
  format: 'hidden',
  judge: ({ before, after, resource }) =>
    before === null ||
    textOf(before).split(' ')[1] === textOf(after).split(' ')[1] ||
    field(resource.before, 'host') !== field(resource.after, 'host')
      ? []
      : [weaker('another server is trusted under this address')],
};

/** `setUpFindings` judges another address. */
const outsideHost = (name: string) =>
  ({
    name: `platform.${name}`,
    fields: {
      address: { judge: always({ related: ['QRV-ACCESS-GRANTED'] }) },
      user: HARMLESS,
      port: HARMLESS,
      identity_file: DERIVED,
      host_key: { format: 'hidden', judge: always(weaker('another server is trusted')) },
    },
  }) as const;

const recipient = (name: string, reason: string): Leaf => ({
  name: `platform.operationsHost.${name}`,
  judge: presence({ removed: { code: 'QRV-MONITORING-OFF', reason } }),
});

export const TABLE: Table = {
  quorateBackupServer: {
    ...derived('environment', 'credentials_id', 'every', 'keep', 'id', 'converged'),
    host: outsideHost('backupServer'),
  },
  quorateBackupSite: {
    ...derived('environment', 'source_account', 'source_region', 'id', 'key_arn', 'converged'),
    ...derived('account', 'region', 'snapshot_days', 'audit_days', 'lock_days'),
    profile: { ...HARMLESS, name: 'platform.backup.profile' },
  },
  quorateService: {
    ...derived('environment', 'servers', 'image', 'bake', 'copies', 'id', 'converged'),
    ...derived('proxy', 'ca_certificates'),
    host: outsideHost('operationsHost'),
    ec2: {
      name: 'platform.service',
      fields: derived('region', 'architecture', 'bucket', 'store', 'topic_arn', 'launch_template'),
    },
    source_address: {
      name: 'platform.operationsHost.privateAddress',
      judge: always(weaker('the servers accept the service’s key from another address')),
    },
    webhook_id: recipient('webhookId', 'problems are only logged'),
    webhook_format: { ...HARMLESS, name: 'platform.operationsHost.webhookFormat' },
    heartbeat_id: recipient('heartbeatId', 'nobody is told if the service stops'),
    reboot_window: { ...HARMLESS, name: 'platform.operationsHost.rebootWindow' },
    drill_days: {
      name: 'platform.operationsHost.drillDays',
      judge: ({ after }) => (after ? [] : [{ code: 'QRV-CHECK-REMOVED', reason: 'backups are no longer tested' }]),
    },
    unseal: {
      name: 'platform.operationsHost.unseal',
      default: false,
      judge: direction({ up: { related: ['QRV-ACCESS-GRANTED'] } }),
    },
  },
  quorateCluster: CLUSTER,
  quorateImage: IMAGE,
  quorateMachine: {
    ...derived('environment', 'role', 'slot', 'zone', 'image', 'id', 'address', 'status'),
    limits: {
      name: 'platform.limits',
      fields: {
        memory: { default: DEFAULT_LIMITS.memory, judge: direction({ down: SMALLER }) },
        cpus: { default: DEFAULT_LIMITS.cpus, judge: direction({ down: SMALLER }) },
      },
    },
  },
  quorateHostedMachine: {
    ...derived('environment', 'slot', 'zone', 'image', 'bake', 'architecture', 'host', 'id', 'address', 'status'),
    seed: SEED_TEXT,
    login: { name: 'hosts', fields: { user: HARMLESS, port: HARMLESS, identity_file: HARMLESS, host_key: hostKey } },
    node_addresses: { ...HARMLESS, name: 'hosts.nodeAddresses' },
    client_tls: DERIVED,
    listener: {
      name: 'hosts.listener',
      whole: ({ before, after }) => {
        if (isPlain(before) !== isPlain(after)) return [OTHER_SCHEME, ...(isPlain(after) ? [NO_TLS] : [])];
        return before !== null && after !== null ? null : [];
      },
      fields: {
        // The deploy verifies these against the roots.
        tls_cert_file: HARMLESS,
        tls_key_file: HARMLESS,
        api_address: {
          judge: ({ before, after }) => (isUrl(after) && !isUrl(before) ? [OTHER_API, REFUSED] : [OTHER_API]),
        },
        // It follows from the `apiAddress` of another host.
        refuse_redirects: DERIVED,
        loopback: { judge: direction({ up: breaks('proxies on other machines cannot connect'), down: NO_TLS }) },
      },
    },
    gateway: { name: 'hosts.gateway', judge: always(unjudged('the node’s traffic takes another route')) },
  },
  quorateStockMachine: {
    ...derived('environment', 'generation', 'server_id', 'address', 'slot', 'zone', 'image', 'architecture'),
    ...derived('packages', 'provision', 'id'),
    identity: SEED_TEXT,
  },
  quorateOperator: {
    ...derived('environment', 'id', 'public_key'),
    site: {
      name: 'platform',
      fields: {
        ...derived('zones', 'services'),
        type: LOCATION,
        region: LOCATION,
        subscription: LOCATION,
        resource_group: LOCATION,
        project: LOCATION,
        instance_connect: {
          whole: block({
            added: { code: 'QRV-NET-WIDENED', reason: 'an IAM permission is enough to reach the nodes’ SSH port' },
            removed: { code: 'QRV-ACCESS-LOST', reason: 'operators without a route to the nodes are locked out' },
          }),
          fields: derived('id', 'dns_name'),
        },
        state_command: {
          format: 'hidden',
          judge: presence({
            added: RUNS,
            changed: RUNS,
            removed: { code: 'QRV-CHECK-REMOVED', reason: 'stopped servers are no longer replaced' },
          }),
        },
        console_command: {
          format: 'hidden',
          judge: presence({
            added: RUNS,
            changed: RUNS,
            removed: weaker('host keys are no longer verified on the console'),
          }),
        },
      },
    },
  },
  quoratePreflight: {
    ...derived('environment', 'region', 'site', 'image', 'base_image_id', 'slots', 'subnet_ids', 'interfaces'),
    ...derived('elastic_ips', 'seal_key', 'names', 'taken_addresses', 'disk', 'id', 'refused'),
    ...derived('moved_subnet_ids', 'access_subnet_id'),
    zones,
    architecture: ARCHITECTURE,
    instance_type: { ...HARMLESS, name: 'platform.instanceType' },
    own_network: {
      name: 'platform.network',
      format: 'hidden',
      judge: always(breaks('the cluster moves to another network')),
    },
    tags: { ...HARMLESS, name: 'platform.tags' },
    disk_size: {
      name: 'platform.diskSize',
      judge: (one) => (one.before === null ? null : direction({ down: SMALLER })(one)),
    },
  },
  quorateLoadBalancer: {
    ...derived('environment', 'port', 'named', 'id', 'status', 'address'),
    bind_address: { name: 'platform.balancerAddress', judge: always(breaks('every client of the old address fails')) },
  },
  quorateStorageLock: {
    ...derived('environment', 'site', 'container', 'id'),
    days: {
      name: 'platform.snapshotLockDays',
      judge: direction({
        up: { irreversible: 'the lock cannot be shortened' },
        down: unprotected('copies can be deleted sooner'),
      }),
    },
  },
  quorateGeneration: {
    ...derived('environment', 'slot', 'zone', 'image', 'settings', 'resources'),
    ...derived('id', 'name', 'user_data', 'ssh_key', 'status'),
  },
  quorateMember: {
    ...derived('environment', 'machine_id', 'address', 'slot', 'zone', 'image', 'engine_version', 'cluster_name'),
    ...derived('balancer_address', 'names', 'networks', 'id', 'enrolled'),
  },
  quorateAttachment: derived('environment', 'load_balancer_id', 'machine_id', 'address', 'id'),
  quorateSeal: derived('environment', 'kind', 'image', 'id', 'status', 'address', 'key_name', 'mount_path'),
  quorateSlots: derived('environment', 'hosts', 'id', 'by_address'),
};
