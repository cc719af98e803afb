// Installations that cannot be taken over while they serve, each with the route that works.
import type { ForeignEngine } from '../../../drivers/index.js';
import type { SealStatus } from '../../../engine/index.js';
import { sealNamed } from '../../../schema/index.js';
import { firstObstacle, type Obstacle } from '../compatibility.js';
import { toShamir } from '../keys.js';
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
      `Move the data to Raft with \`vault operator migrate\`, which needs a maintenance window (docs/guides/adopt.md). One Raft server is enough. ${AGAIN}`,
    ],
    [
      isTrue(listener('tls_require_and_verify_client_cert')),
      "its listener requires client certificates, and Quorate's nodes would admit clients without one",
      `Require them at a proxy, or restrict clients by address. Remove tls_require_and_verify_client_cert, ${RESTART}`,
    ],
    [
      listener('x_forwarded_for_authorized_addrs') !== undefined &&
        isTrue(listener('x_forwarded_for_reject_not_present') ?? 'true'),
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
      enterprise === true || /\+(ent|prem|pro)/.test(version),
      'it is Vault Enterprise, and joining running Enterprise clusters is untested',
      'Deploy a stack on other servers, and import a snapshot there: `quorate adopt ENV --snapshot FILE` (docs/guides/adopt.md).',
    ],
    [migration, 'it is in a seal migration', `Finish that migration. ${AGAIN}`],
    [sealNamed(type) === undefined, `it is sealed by ${type}, which a stack cannot name`, `${toShamir(type)} ${AGAIN}`],
  ]);
}
