import { BASE_PACKAGES } from '../../image/index.js';
import { digestOf } from '../../schema/index.js';

/** Account through which a server is set up. The last step removes it. */
export const SET_UP_USER = 'quorate-set-up';
/** File with the one-time word, which only root can read. */
export const WORD_FILE = '/root/quorate-word';

/** `ID` and `VERSION_ID` in `/etc/os-release` of the systems that can be set up. */
export const SYSTEMS = ['debian 12', 'debian 13', 'ubuntu 24.04'] as const;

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

/**
 * Switches off what a machine must not have; the system's network service stays. cloud-init would run again, and make
 * new host keys, whenever the provider gives the server another instance id.
 */
export const QUIET = `
for unit in ${UNWANTED.join(' ')}; do systemctl --quiet mask --now "$unit" 2>/dev/null || true; done
[ "$(wc -l < /proc/swaps)" -le 1 ] || systemd-detect-virt --quiet --container || swapoff --all
sed -i -E '/^[^#]\\S*\\s+\\S+\\s+swap\\s/d' /etc/fstab 2>/dev/null || true
touch /etc/cloud/cloud-init.disabled
passwd --quiet --lock root`;

/** Starts what a baked machine starts when it boots, and closes the way by which the server was set up. */
export const START = `
rm -rf ${WORD_FILE} /var/lib/cloud/instance /var/lib/cloud/instances /var/lib/cloud/seed /run/cloud-init/*sensitive* /run/cloud-init/combined-cloud-config.json
systemd-tmpfiles --create quorate.conf
systemctl restart systemd-sysctl.service 2>/dev/null || true
systemctl restart nftables.service
systemctl start quorate-prepare.service quorate-verbs.socket quorate-agent.service
systemctl restart ssh.service
rm -f /etc/sudoers.d/90-cloud-init-users
userdel --force --remove ${SET_UP_USER} 2>/dev/null || ! id ${SET_UP_USER} 2>/dev/null
sync`;

/** Digest of what is done to a stock system beside the steps of a bake; part of each image's own digest. */
export const STOCK_RECIPE = digestOf({ packages: BASE_PACKAGES, quiet: QUIET, start: START });
