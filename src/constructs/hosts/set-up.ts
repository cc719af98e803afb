// The operations host and the backup server of a cluster on existing servers (decision 069).
import type { TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';
import { accountName, BACKUP_FOLDER, BACKUP_KEY_PREFIX, type Host, ipOf, sealSecretId } from '../../schema/index.js';
import { checked } from '../checked.js';
import { QuorateBackupServer } from '../l1/index.js';
import { type SnapshotStorage, storageOf } from '../object-storage.js';
import { pinned } from '../pinned.js';
import type { PlacementRequest } from '../placement.js';
import { declareService } from '../service.js';
import { type CheckedHost, checkedLogin } from './checks.js';
import type { BackupServerProps, OperationsHostProps, OutsideServerProps } from './props.js';

export interface SetUpProps {
  readonly operationsHost: OperationsHostProps | undefined;
  readonly backupServer: BackupServerProps | undefined;
}

/** @throws Error unless each of these servers is valid, and apart from the cluster and from the other */
export function assertApart(setUp: SetUpProps, hosts: readonly CheckedHost[]): void {
  const namesOf = ({ address, host_key }: Host, more: readonly (string | undefined)[]) =>
    [address, host_key?.split(' ')[1], ...more].filter((name) => name !== undefined);
  const taken = hosts.map((one) => ({
    role: `the host ${one.address}`,
    names: namesOf(one, one.nodeAddresses.map(ipOf)),
  }));
  for (const role of ['operationsHost', 'backupServer'] as const) {
    const props = setUp[role];
    if (props === undefined) continue;
    if (!props.hostKey) throw new Error(`${role} needs a hostKey: the line in its /etc/ssh/ssh_host_ed25519_key.pub`);
    const names = namesOf(checkedLogin(props), [props.privateAddress]);
    const same = taken.find((other) => other.names.some((name) => names.includes(name)));
    if (same) {
      throw new Error(
        `${role} has the address or the host key of ${same.role}. Use a separate server: the store's keys open disks and snapshots, and one failure must not lose two of them`,
      );
    }
    taken.push({ role, names });
  }
}

/** Declares both. Returns where snapshots are copied to, and what the machines need until they are destroyed. */
export function declareSetUp(
  scope: Construct,
  request: PlacementRequest,
  { operationsHost, backupServer }: SetUpProps,
  hosts: readonly CheckedHost[],
): { readonly storage: SnapshotStorage | null; readonly dependsOn: readonly TerraformResource[] } {
  const backup = backupServer && declareBackupServer(scope, request, backupServer);
  const storage = backup?.storage ?? request.snapshots?.storage ?? null;
  if (operationsHost) declareService(scope, request, operationsHost, serviceMachine(operationsHost, hosts), storage);
  return { storage, dependsOn: backup ? [backup.resource] : [] };
}

function declareBackupServer(scope: Construct, { environment, snapshots }: PlacementRequest, props: BackupServerProps) {
  if (!snapshots) throw new Error("backupServer needs a schedule, for example snapshots: Snapshots.every('1h')");
  if (snapshots.storage) throw new Error('Snapshots have one destination: remove backupServer or copyTo');
  const credentialsId = `${BACKUP_KEY_PREFIX}${checked('backupServer.keyId', sealSecretId.max(32), props.keyId ?? '1')}`;
  const storage = storageOf({
    host: props.privateAddress ?? props.address,
    port: props.privatePort ?? props.port ?? 22,
    user: accountName('backup', environment),
    folder: BACKUP_FOLDER,
    hostKey: props.hostKey,
    credentialsId,
  });
  const { period: every, retention: keep } = snapshots;
  const resource = new QuorateBackupServer(scope, 'backup', {
    environment,
    host: hostOf(props),
    credentialsId,
    every,
    keep,
  });
  return { storage: { ...storage, thinnedBy: 'storage' as const }, resource: pinned(resource, 'backup') };
}

function serviceMachine(props: OperationsHostProps, hosts: readonly CheckedHost[]) {
  const servers = hosts.map((one) => ({ ...attributesOf(one), ip: ipOf(one.nodeAddresses[0] ?? '') }));
  return {
    host: hostOf(props),
    sourceAddress: props.privateAddress ?? null,
    servers: servers.toSorted((a, b) => a.ip.localeCompare(b.ip, 'en')),
  };
}

const hostOf = (props: OutsideServerProps) => ({ ...attributesOf(checkedLogin(props)), hostKey: props.hostKey.trim() });

function attributesOf({ address, user, port, host_key: hostKey, identity_file: identityFile }: Host) {
  return { address, user, port, hostKey, identityFile };
}
