// Installations that cannot be taken over while they serve, each with the route that works.
import type { ForeignEngine } from '../../../drivers/index.js';
import { releaseName, type SealStatus } from '../../../engine/index.js';
import {
  LAST_OF_VAULT_1,
  QuorateError,
  sealConfiguration,
  sealNamed,
  sealSecretId,
  visible,
} from '../../../schema/index.js';
import { firstObstacle, type Obstacle } from '../compatibility.js';
import { toShamir } from '../keys.js';
import { isEnterprise, isTooOld, OLDEST_VAULT, upstreamVersion } from '../version.js';
import type { Installation } from './installation.js';
import type { InstalledSeal } from './seal.js';
import { isTrue, type Settings } from './settings.js';

const AGAIN = 'Then run this command again.';
const RESTART = `and restart one server at a time. ${AGAIN}`;
const TO_SYSTEMD = `One server at a time, start it from the vendor's package and systemd unit instead, with the same data directory, node id and addresses. ${AGAIN} Or move it to other servers while it serves, with \`quorate adopt ENV --join\` (docs/guides/adopt.md).`;

export function processObstacle(engines: readonly ForeignEngine[]): Obstacle | null {
  const [{ inContainer = false, unit = null } = {}] = engines;
  return firstObstacle([
    [
      engines.length > 1,
      `the server runs ${engines.length} engines (processes ${engines.map(({ pid }) => pid).join(', ')})`,
      `Move the others to another server. ${AGAIN} Or move this one, with \`quorate adopt ENV --join\` (docs/guides/adopt.md).`,
    ],
    [
      inContainer,
      'it runs in a container, whose runtime (Docker, Podman or Kubernetes) owns its port and would restart it',
      TO_SYSTEMD,
    ],
    [unit === null, 'it has no systemd unit of its own, so nothing could keep it from coming back', TO_SYSTEMD],
  ]);
}

export function settingsObstacle(settings: Settings): Obstacle | null {
  const listener = (name: string) => settings.get(`listener.tcp.${name}`);
  return firstObstacle([
    [
      settings.storage === undefined,
      'its -config flags name no file with a storage stanza',
      'Restore the files that it was started with. A server in dev mode has no data to take over.',
    ],
    [
      settings.storage !== 'raft',
      `its storage is ${settings.storage}, and new nodes can only join Raft storage`,
      `Move the data to Raft with \`vault operator migrate\`, which needs a maintenance window (docs/guides/adopt.md). One Raft server is enough. If it is a Vault before ${OLDEST_VAULT}, upgrade it first. ${AGAIN}`,
    ],
    [
      isTrue(listener('tls_require_and_verify_client_cert')),
      "its listener requires client certificates, and Quorate's nodes would admit clients without one",
      `Require them at a proxy, or restrict clients by address. Remove tls_require_and_verify_client_cert, ${RESTART}`,
    ],
    [
      listener('x_forwarded_for_authorized_addrs') !== undefined &&
        isTrue(listener('x_forwarded_for_reject_not_present')),
      'its listener rejects requests without X-Forwarded-For, and a joining node sends none',
      `Set x_forwarded_for_reject_not_present = false, ${RESTART}`,
    ],
    [
      listener('proxy_protocol_behavior') === 'deny_unauthorized',
      'its listener accepts connections only from its proxy, so no node could join',
      `Set proxy_protocol_behavior = "allow_authorized", ${RESTART}`,
    ],
    [
      isTrue(listener('redact_version')) || isTrue(listener('redact_addresses')),
      'its listener hides its version or its addresses, which the takeover has to read',
      `Remove redact_version and redact_addresses, ${RESTART}`,
    ],
  ]);
}

export function engineObstacle(
  enterprise: boolean | undefined,
  { version, type, migration }: Pick<SealStatus, 'version' | 'type' | 'migration'>,
): Obstacle | null {
  return firstObstacle([
    [
      enterprise === true || isEnterprise(version),
      'it is Vault Enterprise, which Quorate does not run, and whose data a Community node may be unable to read',
      '`quorate rehearse --snapshot FILE` shows whether the Community edition opens a copy. If so, import it on other servers with `quorate adopt ENV --snapshot FILE` (docs/guides/adopt.md). Otherwise copy the secrets to a new cluster through the API.',
    ],
    [
      version === '',
      'it reports no version, like an old Vault that is not initialized',
      `If it has no data, stop and disable its unit. Otherwise join it to its cluster, and unseal it. ${AGAIN}`,
    ],
    [
      !/^\d+\.\d+\.\d+$/.test(upstreamVersion(version)),
      `its version ${visible(version)} is not a published release`,
      `Install a published release, ${RESTART}`,
    ],
    [
      isTooOld(version),
      `it is Vault ${visible(version)}, and Quorate needs APIs of Vault ${OLDEST_VAULT} or newer`,
      `Upgrade it first, one server at a time and the active node last: \`quorate rehearse --snapshot FILE --to ${releaseName(LAST_OF_VAULT_1)}\` tries that on a copy, and prints the steps. ${AGAIN} Or import a snapshot into a newer release on other servers, with \`quorate adopt ENV --snapshot FILE\` (docs/guides/adopt.md).`,
    ],
    [migration, 'it is in a seal migration', `Finish that migration. ${AGAIN}`],
    [sealNamed(type) === undefined, `it is sealed by ${type}, which a stack cannot name`, `${toShamir(type)} ${AGAIN}`],
  ]);
}

export function sealObstacle(type: string, { options }: InstalledSeal, settings: Settings): Obstacle | null {
  const missing = sealConfiguration.safeParse({ type, ...options }).error?.issues.map(({ path }) => path.join('.'));
  const has = (name: string) => settings.get(`seal.${type}.${name}`) !== undefined;
  return firstObstacle([
    [
      missing !== undefined,
      `its seal ${type} does not specify ${missing?.join(', ')}, which a stack needs`,
      `Write that into its seal stanza; no restart is needed. ${AGAIN}`,
    ],
    [
      type === 'transit' && (!/^https:\/\/[^/@\s?#]+\/?$/.test(options['address'] ?? '') || has('tls_client_cert')),
      'its transit seal uses plain HTTP, a URL with a path or login, or a client certificate, which a stack cannot name',
      `${toShamir(type)} ${AGAIN}`,
    ],
    [
      type === 'static' && !sealSecretId.safeParse(options['key_id']).success,
      'the id of its static key has other characters than letters, digits, . _ and -',
      `Rotate the key to one with such an id. ${AGAIN}`,
    ],
  ]);
}

/** @throws QuorateError `QRT-ADOPT` unless one stack can match them all */
export function assertAlike(all: readonly { readonly address: string; readonly installation: Installation }[]): void {
  const traits = all.map(
    ({ installation: { engine, seal, api } }) =>
      `${releaseName(engine)} with the seal ${seal} on port ${api.port}${api.tls ? '' : ' without TLS'}`,
  );
  if (new Set(traits).size <= 1) return;
  throw new QuorateError(
    'QRT-ADOPT',
    `the servers differ: ${all.map(({ address }, at) => `${address} runs ${traits[at]}`).join('; ')}`,
    `Finish that upgrade or change, or list only the servers of one cluster. ${AGAIN} Nothing was changed.`,
  );
}
