import { PORTS, QuorateError } from '../../schema/index.js';
import type { HostShell } from './shell.js';

/** A Vault or OpenBao server process on a host that is not one of Quorate's nodes. */
export interface ForeignEngine {
  readonly pid: number;
  readonly inContainer: boolean;
  /** The systemd service that exists to run it; null if there is none. */
  readonly unit: string | null;
}

/** Prints a line for each: its id, whether it has the host's PID namespace, its unit's main process, and its cgroup. */
const FOREIGN_ENGINES = `for dir in $(grep -lsE '^(vault|bao|openbao)' /proc/[0-9]*/comm | sed 's,/comm,,'); do
  grep -qszx server $dir/cmdline && ! grep -qs quorate $dir/cgroup $dir/cmdline || continue
  group=$(sed -nE 's/^(0:|[0-9]+:name=systemd)://p' $dir/cgroup | grep -vx / | tail -n 1)
  [ $dir/ns/pid -ef /proc/1/ns/pid ] && where=host || where=container
  main=$(systemctl show -p MainPID --value -- "\${group##*/}" 2>/dev/null || true)
  printf '%s\\n' "\${dir#/proc/} $where \${main:-0} $group"
done`;

/**
 * Finds them, and changes nothing on the host. One that neither systemd, Docker nor Podman runs counts only while the
 * usual port is in use: it may be somebody's experiment, or belong to a guest system.
 */
export async function foreignEngines(shell: HostShell): Promise<readonly ForeignEngine[]> {
  const output = await shell.run('list its processes', `${FOREIGN_ENGINES}\nss -Hltn sport = :${PORTS.api} || true`);
  const isPortUsed = /^LISTEN +\d+ +\d+ +(127\.0\.0\.1:|(?!127\.)\S)/m.test(output);
  return [...output.matchAll(/^(\d+) (\w+) (\d+) (.*)$/gm)].flatMap(([, pid, where, main, group = '']) => {
    const [, service = ''] = /^(?:\/[^/]+\.slice)+\/([\w@.:-]+\.service)$/.exec(group) ?? [];
    // A shell may stand between a unit and its engine. The unit of cron, Nomad or supervisord must never be replaced.
    const unit = service !== '' && (main === pid || /vault|bao/.test(service)) ? service : null;
    const inContainer = where === 'container';
    const counts = unit !== null || isPortUsed || (inContainer && /\/(docker|libpod)-\w+\.scope/.test(group));
    return counts ? { pid: Number(pid), inContainer, unit } : [];
  });
}

/** A port that a node needs is in use on a host that runs such an engine. Stopping that would be an outage. */
export function servedPort(port: number | string, environment = 'ENV') {
  return {
    problem: `it runs a Vault or OpenBao that Quorate does not manage, and port ${port} is in use`,
    fix: `Leave it running: \`quorate adopt ${environment} --in-place\` takes it over without downtime. For a separate cluster, set another \`port\`.`,
  };
}

/** @throws QuorateError `QRT-ADOPT` when a new cluster would take this port from such an engine */
export async function assertNotServed(shell: HostShell, port: number, environment: string): Promise<void> {
  const listeners = await shell.run('list its ports', `ss -Hltn sport = :${port}`);
  if (listeners === '' || (await foreignEngines(shell)).length === 0) return;
  const { problem, fix } = servedPort(port, environment);
  throw new QuorateError('QRT-ADOPT', `${shell.host.address} cannot get a new cluster: ${problem}`, fix);
}
