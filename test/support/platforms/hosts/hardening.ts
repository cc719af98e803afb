import type { Server } from './servers.js';
import type { Team } from './team.js';

/**
 * The settings of the CIS benchmarks for Debian and Ubuntu, and of the dev-sec roles, that restrict logins, sudo and file
 * systems, with the modes that the openssh-server package of the RHEL family gives its files.
 */
const HARDENING = `cat > /etc/ssh/sshd_config.d/00-hardening.conf <<'END'
AllowUsers admin
AllowGroups admin
DisableForwarding yes
PermitRootLogin no
PermitUserEnvironment no
MaxAuthTries 2
LoginGraceTime 30
ClientAliveInterval 15
Banner /etc/issue.net
Ciphers aes256-gcm@openssh.com,aes128-gcm@openssh.com,aes256-ctr
MACs hmac-sha2-512-etm@openssh.com,hmac-sha2-256-etm@openssh.com
END
echo 'Authorized users only.' > /etc/issue.net
chmod 600 /etc/ssh/sshd_config /etc/ssh/sshd_config.d/*; chmod 700 /etc/ssh/sshd_config.d
systemctl try-reload-or-restart ssh
printf 'Defaults use_pty\\nDefaults umask=0077\\nDefaults logfile=/var/log/sudo.log\\n' > /etc/sudoers.d/hardening
sed -i /^UMASK/d /etc/login.defs; echo 'UMASK 027' >> /etc/login.defs; echo 'umask 027' > /etc/profile.d/umask.sh
useradd -D -f 30
for dir in /tmp /var/tmp /dev/shm /home; do mount --bind $dir $dir; mount -o remount,bind,noexec,nosuid,nodev $dir; done`;

export async function harden(team: Team, server: Server): Promise<void> {
  await team.run(server, HARDENING);
  await team.noteFootprint(server);
}

/** What the server applies to other accounts than Quorate's. */
export function settingsForOthers(team: Team, server: Server): Promise<string> {
  return team.run(
    server,
    'mkdir -p /run/sshd; sshd -T -C user=nobody,host=a,addr=192.0.2.1; for dir in /tmp /var/tmp /dev/shm; do findmnt -no OPTIONS $dir; done',
  );
}
