// What becomes of a cluster's audit devices when nodes on the same servers take it over.
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { HostShell } from '../../drivers/index.js';
import {
  AUDIT_DEVICE,
  type AuditDevice as Device,
  declaredAuditDevices,
  engineCapabilities,
} from '../../engine/index.js';
import { auditFilePath, type EngineRelease, SERVICES_HOME } from '../../schema/index.js';

/** What the stack specifies. */
interface AuditSettings {
  readonly engine: EngineRelease;
  readonly auditFiles: readonly string[];
  /** The engine option of this name. */
  readonly configuration: string | undefined;
}

interface Obstacle {
  readonly problem: string;
  readonly fix: string;
}

const OWN_LOG = `${SERVICES_HOME}/*/home/${AUDIT_DEVICE.file}`;
const STDOUT = 'audit "file" "stdout" { options { file_path = "stdout" } }';

/**
 * Lines for the plan, which the operator approves, and what would keep a member from becoming the leader: an engine
 * needs one device that it can open. Vault gets such a device through its API; OpenBao only from a configuration.
 *
 * @param devices the answer of `sys/audit`
 */
export function auditTrail(
  devices: Readonly<Record<string, Device>>,
  { engine, auditFiles, configuration }: AuditSettings,
): { readonly notes: readonly string[]; readonly obstacles: readonly Obstacle[] } {
  const declared = engineCapabilities(engine).auditByApi ? null : declaredAuditDevices(configuration ?? '');
  const theirs = Object.entries(devices).filter(([path]) => !path.startsWith('quorate-'));
  const notes = theirs.map(([path, device]) => {
    const isKept = declared === null || path in declared;
    const fate = isKept
      ? fateOf(device, auditFiles)
      : `ENDS if the old configuration declares it, and its lines go to ${OWN_LOG}. To continue it, copy its stanza to the engine option \`configuration\``;
    return `The audit device ${path} ${fate}.`;
  });
  return {
    notes: [...notes, `After the takeover, the leader also writes an audit log to ${OWN_LOG}.`],
    obstacles: declared === null ? [] : declarationObstacles(theirs, declared, auditFiles),
  };
}

function fileOf({ type, options }: Device): string | undefined {
  return type === 'file' ? (options['file_path'] ?? options['path']) : undefined;
}

function opensOnNodes(device: Device, auditFiles: readonly string[]): boolean {
  return [undefined, 'stdout', 'discard', '/dev/null', ...auditFiles].includes(fileOf(device));
}

function fateOf(device: Device, auditFiles: readonly string[]): string {
  const file = fileOf(device);
  if (file === 'stdout') return `MOVES from the old unit's journal to ${SERVICES_HOME}/*/home/logs/engine.log`;
  if (opensOnNodes(device, auditFiles))
    return `continues to write to ${file ?? device.options['address'] ?? device.type}`;
  const fix = auditFilePath.safeParse(file).success
    ? `. To continue it, add auditFiles: ['${file}'] to Platform.hosts`
    : '';
  return `STOPS writing to ${file}. The lines go to ${OWN_LOG}, and during the takeover to engine.log next to it${fix}`;
}

function declarationObstacles(
  theirs: readonly (readonly [string, Device])[],
  declared: Readonly<Record<string, Device>>,
  auditFiles: readonly string[],
): Obstacle[] {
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
): Promise<Obstacle[]> {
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
        lines[at + 1] === 'endscript' &&
        /vault|bao/.test(line) &&
        /systemctl|service|kill/.test(line) &&
        !line.includes('||'),
    );
    return failing.map((line) => ({
      problem: `${name} on ${shell.host.address} runs \`${line}\`, which can fail once the old unit is masked; logrotate would then overwrite rotated audit files`,
      fix: 'Append `|| true` to that line. The nodes need no signal.',
    }));
  });
}
