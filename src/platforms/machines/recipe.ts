import { BASE_PACKAGES } from '../../image/index.js';
import { digestOf, MACHINE_USERS } from '../../schema/index.js';

/** Account through which a server is set up. The last step removes it. */
export const SET_UP_USER = 'quorate-set-up';
/** File with the one-time word, which only root can read. */
export const BOOTSTRAP_TOKEN_FILE = '/root/quorate-word';

/** Labels of a machine in a cloud. Reviews count a machine with its slot as a label, so that it has none. */
export const LABELS = {
  environment: 'quorate-environment',
  name: 'quorate-name',
  zone: 'quorate-zone',
  image: 'quorate-image',
} as const;

/** An image's digest, short enough for a label. */
export function imageLabel(digest: string): string {
  return digest.slice(-32);
}

/** `ID` and `VERSION_ID` in `/etc/os-release` of the systems that can be set up. */
export const SYSTEMS = ['debian 12', 'debian 13', 'ubuntu 24.04', 'ubuntu 26.04'] as const;

/** Services that change a system while it runs, write its memory to a disk, or let somebody in. Not all exist everywhere. */
const UNWANTED = [
  'apt-daily.timer',
  'apt-daily-upgrade.timer',
  'unattended-upgrades.service',
  'snapd.service',
  'snapd.socket',
  'apport.service',
  'ufw.service',
  'swap.target',
];

/** Agents of Azure and Google Cloud, by which whoever may change a machine's settings could run commands on it. */
const AGENTS = ['walinuxagent.service', 'google-*.service', 'google-*.timer', 'gce-*.timer'];

const SSH_SETTINGS = '/etc/ssh/sshd_config.d/quorate.conf';

/**
 * Switches off what a machine must not have; the system's network service stays. cloud-init would run again, and make
 * new host keys, whenever the provider gives the server another instance id.
 *
 * sshd takes the first value that it reads, and both Google's OS Login and cloud-init put theirs before the directory's.
 */
export const QUIET = `
for unit in ${UNWANTED.join(' ')}; do systemctl --quiet mask --now "$unit" 2>/dev/null || true; done
for unit in $(cd /lib/systemd/system && ls -d ${AGENTS.join(' ')} 2>/dev/null); do systemctl --quiet mask --now "$unit"; done
[ "$(wc -l < /proc/swaps)" -le 1 ] || systemd-detect-virt --quiet --container || swapoff --all
sed -i -E '/^[^#]\\S*\\s+\\S+\\s+swap\\s/d' /etc/fstab 2>/dev/null || true
[ ! -d /etc/cloud ] || touch /etc/cloud/cloud-init.disabled
sed -i '1i Include ${SSH_SETTINGS}' /etc/ssh/sshd_config
passwd --quiet --lock root`;

/** Prints each of Quorate's SSH settings that would not apply to an operator who connects from `$caller`. */
export const OVERRIDDEN_SSH_SETTINGS = `
operator="user=${MACHINE_USERS.operator},host=$caller,addr=$caller"
effective=$(sshd -T -C "$operator")
wanted=$(sshd -T -C "$operator" -f ${SSH_SETTINGS})
for name in $(sed -n 's/^\\([A-Za-z0-9]*\\) .*/\\1/p' ${SSH_SETTINGS}); do
  printf '%s\\n' "$wanted" | grep -i "^$name " | grep -vxF "$effective" || true
done`;

/** Starts what a baked machine starts when it boots, and closes the way by which the server was set up. */
export const START = `
rm -rf ${BOOTSTRAP_TOKEN_FILE} /var/lib/cloud/instance /var/lib/cloud/instances /var/lib/cloud/seed /run/cloud-init/*sensitive* /run/cloud-init/combined-cloud-config.json
systemd-tmpfiles --create quorate.conf
systemctl restart systemd-sysctl.service 2>/dev/null || true
systemctl restart nftables.service
systemctl start quorate-prepare.service quorate-verbs.socket quorate-agent.service
systemctl restart ssh.service
rm -f /etc/sudoers.d/90-cloud-init-users /etc/sudoers.d/${SET_UP_USER}
userdel --force --remove ${SET_UP_USER} 2>/dev/null || ! id ${SET_UP_USER} 2>/dev/null
sync`;

/**
 * What the user data does, as a shell script for a system without cloud-init: the login, and a new host key on the console.
 * It runs at every boot until the server is set up.
 */
export function startupScript(operatorKey: string): string {
  return `#!/bin/sh -eu
! command -v cloud-init >/dev/null || exit 0
key=/etc/ssh/ssh_host_ed25519_key
if [ ! -e /etc/sudoers.d/${SET_UP_USER} ]; then
  rm -f $key $key.pub
  ssh-keygen -q -t ed25519 -N '' -C '' -f $key
  id ${SET_UP_USER} >/dev/null 2>&1 || useradd --create-home --password '*' ${SET_UP_USER}
  mkdir -p /home/${SET_UP_USER}/.ssh
  echo '${operatorKey}' > /home/${SET_UP_USER}/.ssh/authorized_keys
  echo '${SET_UP_USER} ALL=(ALL) NOPASSWD:ALL' > /etc/sudoers.d/${SET_UP_USER}
  systemctl reset-failed ssh.service || true
  systemctl restart ssh.service
fi
line="-----BEGIN SSH HOST KEY KEYS----- $(cut -d ' ' -f 1,2 $key.pub) -----END SSH HOST KEY KEYS-----"
echo "$line"
echo "$line" > /dev/console || true
`;
}

/** Digest of what is done to a stock system beside the steps of a bake; part of each image's own digest. */
export const STOCK_RECIPE = digestOf({ packages: BASE_PACKAGES, quiet: QUIET, start: START });
