import { createInterface } from 'node:readline';
import { maskSecrets, promptly, quotedWord } from '../../lib/index.js';
import { IN_CONTAINER, REBOOT_REQUIRED, visible } from '../../schema/index.js';
import { lockOn } from './lock.js';
import type { HostShell } from './shell.js';

const BOOT_ID = 'cat /proc/sys/kernel/random/boot_id';
/** Held while the user's command runs, which outlasts a broken connection. */
const LOCK = '/run/quorate-command.lock';
/** How long the command of an interrupted run is waited for. */
const EARLIER_SECONDS = 900;
const EXITED = 'quorate-exit-code';

/** Debian marks a new kernel only if unattended-upgrades is installed, and other distributions never do. */
const PENDING = `[ ! -e ${REBOOT_REQUIRED} ] || echo marked
[ -e ${IN_CONTAINER} ] || [ ! -d /boot ] || find /boot/ -maxdepth 1 -name 'vmlinuz-*' -newerct "@$(awk '/^btime/ { print $2 }' /proc/stat)"`;

const AUTOMATIC_REBOOT = `command -v unattended-upgrade > /dev/null || exit 0
reboot=false time=now
eval "$(apt-config shell reboot Unattended-Upgrade::Automatic-Reboot/b time Unattended-Upgrade::Automatic-Reboot-Time)"
[ "$reboot" != true ] || echo "$time $(date +%z)"`;

/** The operating system of an existing server. Its methods throw the errors of {@link HostShell.run}. */
export class ServerSystem {
  constructor(private readonly shell: HostShell) {}

  /** Differs after every boot. */
  async bootId(): Promise<string> {
    return (await this.shell.run('report its boot', BOOT_ID)).trim();
  }

  async needsReboot(): Promise<boolean> {
    return (await this.shell.run('check for a pending reboot', PENDING)).trim() !== '';
  }

  /** When unattended-upgrades reboots it, in local time with the offset, such as `02:00 +0100`; null if it does not. */
  async automaticReboot(): Promise<string | null> {
    return (await this.shell.run('read its settings for updates', AUTOMATIC_REBOOT)).trim() || null;
  }

  /** Waits for a command of an earlier {@link run}, and fails after 15 minutes. */
  async awaitCommand(): Promise<void> {
    await this.shell.run('wait for an earlier command', lockOn(LOCK, EARLIER_SECONDS));
  }

  /** Ends this boot, unless it is over. The connection may break before this returns. */
  async reboot(bootId: string): Promise<void> {
    const script = `[ "$(${BOOT_ID})" = ${quotedWord(bootId)} ] || exit 0
[ "$(systemctl is-system-running)" = stopping ] || systemctl reboot`;
    await this.shell.run('reboot', script);
  }

  /**
   * Runs a shell command as root, without input. It continues if the connection breaks, because a package manager must
   * not be interrupted. The server's log gets its text, with known secrets masked.
   *
   * @returns its exit code; null if the connection broke
   */
  async run(command: string, onLine: (line: string) => void, signal: AbortSignal): Promise<number | null> {
    // The unmasked text is sent as input, which sudo does not log.
    const child = this.shell.spawn(`command=$(cat)
printf '%s runs as root: %s\\n' "\${SUDO_USER:-root}" ${quotedWord(maskSecrets(command))} | logger -t quorate -p authpriv.notice || true
export DEBIAN_FRONTEND=noninteractive
{ code=0; ( ${lockOn(LOCK, EARLIER_SECONDS)}
sh -c "$command" 9<&-; exit $?) || code=$?; printf '\\n${EXITED} %s\\n' $code; } < /dev/null 2>&1 | { cat || cat > /dev/null; } 2> /dev/null`);
    child.stdin.end(command);
    child.stderr.resume();
    const read = async () => {
      for await (const line of createInterface({ input: child.stdout })) {
        if (line.startsWith(`${EXITED} `)) return Number(line.slice(EXITED.length));
        if (line.trim() !== '') onLine(visible(maskSecrets(line)));
      }
      return null;
    };
    try {
      return await promptly(signal, read);
    } finally {
      child.kill();
      // The shared SSH connection keeps these open.
      for (const stream of [child.stdout, child.stderr]) stream.destroy();
    }
  }
}
