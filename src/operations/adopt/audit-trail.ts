// What becomes of a cluster's audit devices when nodes on the same servers take it over.
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { HostProblem, HostShell } from '../../drivers/index.js';
import {
  AUDIT_DEVICE,
  type AuditDevice as Device,
  declaredAuditDevices,
  engineCapabilities,
} from '../../engine/index.js';
import { quotedWord } from '../../lib/index.js';
import { auditFilePath, type EngineRelease, SERVICES_HOME } from '../../schema/index.js';
import type { Dependent } from './dependents/dependent.js';

/** What the stack specifies. */
interface AuditSettings {
  readonly engine: EngineRelease;
  readonly auditFiles: readonly string[];
  /** The engine option of this name. */
  readonly configuration: string | undefined;
  /** The Unix sockets that a node cannot connect to, from {@link closedSockets}. @default none */
  readonly closedSockets?: readonly string[];
}

const OWN_LOG = `${SERVICES_HOME}/*/home/${AUDIT_DEVICE.file}`;
/** Like that of a node's engine, this user ID has no name and no groups. */
const UNUSED_ID = 61_183;
const STDOUT = 'audit "file" "stdout" { options { file_path = "stdout" } }';

/**
 * What happens to each device, and what would keep a member from becoming the leader: an engine
 * needs one device that it can open. Vault gets such a device through its API; OpenBao only from a configuration.
 *
 * @param devices the answer of `sys/audit`
 */
export function auditTrail(
  devices: Readonly<Record<string, Device>>,
  settings: AuditSettings,
): { readonly dependents: readonly Dependent[]; readonly obstacles: readonly HostProblem[] } {
  const { engine, auditFiles, configuration } = settings;
  const declared = engineCapabilities(engine).auditByApi ? null : declaredAuditDevices(configuration ?? '');
  const theirs = Object.entries(devices).filter(([path]) => !path.startsWith('quorate-'));
  const dependents = theirs.map(([path, device]) => ({
    id: `audit:${path.replace(/\/$/, '')}`,
    name: `the audit device ${path}`,
    ...(declared === null || path in declared ? outcomeOf(device, settings) : UNDECLARED),
  }));
  return { dependents, obstacles: declared === null ? [] : declarationObstacles(theirs, declared, auditFiles) };
}

/** For the plan. */
export const OWN_AUDIT_LOG = `After the takeover, the leader also writes an audit log to ${OWN_LOG}.`;

const UNDECLARED = {
  outcome: `ends if the old configuration declares it, and its lines go to ${OWN_LOG}`,
  fix: 'Copy its stanza to the engine option `configuration`.',
};

function socketOf({ type, options }: Device): string | undefined {
  return type === 'socket' && options['socket_type']?.startsWith('unix') ? options['address'] : undefined;
}

/** Those of the devices' Unix sockets that a user without a name and with its own /tmp cannot write to on this server. */
export async function closedSockets(
  shell: Pick<HostShell, 'run'>,
  devices: Readonly<Record<string, Device>>,
): Promise<string[]> {
  // An abstract socket has no permissions.
  const paths = Object.values(devices).flatMap((device) => socketOf(device)?.match(/^[^@].*/) ?? []);
  if (paths.length === 0) return [];
  const script = `check() {
  case $(readlink -m -- "$1") in /tmp/* | /var/tmp/* | /home/* | /root/* | /run/user/*) return 1 ;; esac
  case $1 in /*) setpriv --reuid ${UNUSED_ID} --regid ${UNUSED_ID} --clear-groups test -w "$1" ;; *) return 1 ;; esac
}
${paths.map((path) => `check ${quotedWord(path)} && echo open || echo closed`).join('\n')}`;
  const answers = (await shell.run('check its audit sockets', script)).split('\n');
  return paths.filter((_, index) => answers[index] !== 'open');
}

function fileOf({ type, options }: Device): string | undefined {
  return type === 'file' ? (options['file_path'] ?? options['path']) : undefined;
}

function opensOnNodes(device: Device, auditFiles: readonly string[]): boolean {
  return [undefined, 'stdout', 'discard', '/dev/null', ...auditFiles].includes(fileOf(device));
}

function outcomeOf(
  device: Device,
  { auditFiles, closedSockets = [] }: AuditSettings,
): Pick<Dependent, 'outcome' | 'fix'> {
  const [file, socket] = [fileOf(device), socketOf(device)];
  if (socket !== undefined && closedSockets.includes(socket)) {
    return {
      outcome: `cannot connect to ${socket}: a node has another user, its own /tmp, and no home directories`,
      fix: 'On every server, put the socket below /run, and make it writable for all users.',
    };
  }
  if (file === 'stdout')
    return { outcome: `moves from the old unit's journal to ${SERVICES_HOME}/*/home/logs/engine.log` };
  if (opensOnNodes(device, auditFiles))
    return { outcome: `continues to write to ${file ?? device.options['address'] ?? device.type}` };
  return {
    outcome: `no longer writes to ${file}. The lines go to ${OWN_LOG}, and during the takeover to engine.log next to it`,
    fix: auditFilePath.safeParse(file).success
      ? `Add auditFiles: ['${file}'] to Platform.hosts.`
      : 'Move the file to a directory for logs, such as /var/log/vault, and list it in auditFiles of Platform.hosts.',
  };
}

function declarationObstacles(
  theirs: readonly (readonly [string, Device])[],
  declared: Readonly<Record<string, Device>>,
  auditFiles: readonly string[],
): HostProblem[] {
  const differing = theirs.filter(([path, device]) => path in declared && !isDeepStrictEqual(declared[path], device));
  const obstacles = differing.map(([path]) => ({
    problem: `the stack declares the audit device ${path} differently, so that no node could become the leader`,
    fix: 'Copy its stanza unchanged to the engine option `configuration`.',
  }));
  const closed = Object.values(declared).filter((device) => !opensOnNodes(device, auditFiles));
  const isNoneOpen = theirs.every(([, device]) => !opensOnNodes(device, auditFiles));
  const files = new Set([...closed, ...(isNoneOpen ? theirs.map(([, device]) => device) : [])].map(fileOf));
  if (files.size > 0) {
    obstacles.push({
      problem: `the nodes cannot write the audit file ${[...files].join(', ')}, and so could not become the leader`,
      fix: `List it in auditFiles of Platform.hosts. Or declare \`${STDOUT}\` in its place in the stack, and in addition on each server, followed by SIGHUP.`,
    });
  }
  if (Object.keys(declared).length === 0) {
    obstacles.push({
      problem:
        'once a node has been the leader, the old installation could open no audit device, and so not take over again',
      fix: `Copy its audit stanzas to the engine option \`configuration\`; if it has none, add \`${STDOUT}\` there.`,
    });
  }
  return obstacles;
}

/**
 * Rules of logrotate for these files whose `postrotate` would fail without the old process. logrotate then leaves the
 * rotated file uncompressed, and overwrites it at the next rotation.
 */
export async function rotationObstacles(
  shell: Pick<HostShell, 'host' | 'run'>,
  auditFiles: readonly string[],
): Promise<HostProblem[]> {
  const script = `for file in /etc/logrotate.conf /etc/logrotate.d/*; do [ ! -f "$file" ] || { printf '\\f%s\\n' "$file"; cat "$file"; }; done`;
  const patterns = auditFiles.flatMap((file) => [file, `${dirname(file)}/*`, `${file.replace(/\.\w+$/, '')}*`]);
  return (await shell.run('read the rules of logrotate', script)).split('\f').flatMap((text) => {
    const [name, ...lines] = text
      .split('\n')
      .map((line) => line.trim())
      .filter((line) => /^[^#]/.test(line));
    if (!lines.some((line) => patterns.some((pattern) => line.includes(pattern)))) return [];
    const failing = lines.filter(
      (line, at) =>
        lines[at + 1] === 'endscript' && /vault|bao/.test(line) && /kill/.test(line) && !line.includes('||'),
    );
    return failing.map((line) => ({
      problem: `${name} on ${shell.host.address} runs \`${line}\`, which can fail without the old process; logrotate would then overwrite rotated audit files`,
      fix: 'Append `|| true` to that line. The nodes need no signal.',
    }));
  });
}
