// The service's options and its resource, for every platform that has a machine for it (decision 080).
import { Annotations } from 'cdktf';
import type { Construct } from 'constructs';
import { sealSecretId } from '../schema/index.js';
import { timeWindow } from '../schema/resources/index.js';
import { checked } from './checked.js';
import { QuorateService } from './l1/index.js';
import type { SnapshotStorage } from './object-storage.js';
import { pinned } from './pinned.js';
import type { PlacementRequest } from './placement.js';

/** What the service does, and whom it tells. */
export interface ServiceProps {
  /** Name under which `quorate keys credentials` has stored the URL for problems. @default they are only logged */
  readonly webhookId?: string;
  /** `slack` also fits Mattermost. @default json, or slack for Slack's URLs */
  readonly webhookFormat?: 'json' | 'slack';
  /** Name of the stored URL that is requested after every check. @default none */
  readonly heartbeatId?: string;
  /** When servers are rebooted if an update needs it, in UTC: `'02:00-05:00'`. @default never */
  readonly rebootWindow?: string;
  /** Days between restore drills, up to 366; 0 for none. @default 7, or 0 with Shamir or PKCS#11 */
  readonly drillDays?: number;
  /** Whether the service unseals the cluster after all servers have lost power. Needs `Seal.peers()`. @default false */
  readonly unseal?: boolean;
}

/** @internal */
type MachineAttributes = Pick<
  ConstructorParameters<typeof QuorateService>[2],
  'host' | 'sourceAddress' | 'servers' | 'ec2'
>;

/**
 * @throws Error when an option is wrong, or does not fit the cluster
 * @internal
 */
export function declareService(
  scope: Construct,
  { environment, image, seal, certificate, snapshots, network }: PlacementRequest,
  props: ServiceProps,
  machine: MachineAttributes,
  storage: SnapshotStorage | null,
): void {
  const option = machine.ec2 ? 'service' : 'operationsHost';
  if (props.unseal && seal !== undefined && seal.type !== 'peers')
    throw new Error(`operationsHost.unseal needs Seal.peers(), and the seal is ${seal.type}`);
  if (certificate?.source) {
    Annotations.of(scope).addWarning(
      "The service does not have the project's files, so it may be unable to renew the certificate for `names`. It reports that, and a deploy renews it.",
    );
  }
  const location = storage && [
    storage.sftp?.host ?? storage.endpoint,
    storage.sftp?.folder ?? storage.bucket,
    storage.prefix,
  ];
  const service = new QuorateService(scope, 'service', {
    environment,
    ...machine,
    ...network,
    image: image.digest,
    bake: machine.ec2 ? null : '${jsonencode(quorate_image.image)}',
    copies: location?.filter(Boolean).join(' ') ?? null,
    webhookId: secretName(`${option}.webhookId`, props.webhookId),
    webhookFormat: props.webhookFormat ?? null,
    heartbeatId: secretName(`${option}.heartbeatId`, props.heartbeatId),
    rebootWindow: checked('operationsHost.rebootWindow', timeWindow.nullable(), props.rebootWindow ?? null),
    drillDays: props.drillDays ?? (snapshots && seal?.type !== 'shamir' && seal?.type !== 'pkcs11' ? 7 : 0),
    unseal: props.unseal ?? false,
  });
  pinned(service, 'service').addOverride('depends_on', ['quorate_cluster.cluster']);
}

/** The error does not show the value, which may be the URL itself. */
function secretName(option: string, id: string | undefined): string | null {
  if (id === undefined || sealSecretId.safeParse(id).success) return id ?? null;
  throw new Error(
    `${option} is the name of a stored URL, and not the URL. Pass the URL to \`quorate keys credentials ENV --id NAME\` on standard input`,
  );
}
