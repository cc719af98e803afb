import type { SshSession } from '../../../channel/index.js';
import { CLEAN_SCRIPT, FINDINGS_SCRIPT, runOn } from '../../../image/index.js';
import { MACHINE_PROGRAM, QuorateError } from '../../../schema/index.js';

/** Amazon's resolver, which answers in every VPC at the same address, whatever security groups say. */
const AMAZON_RESOLVER = '169.254.169.253';

/**
 * Shell script that writes a `resolv.conf` (second argument) from the state of systemd-networkd (first argument).
 * Programs ask three resolvers at most: the first two that DHCP names, then Amazon's, so that a node still finds its
 * seal key when they are unreachable. systemd-resolved has no such last resort.
 */
export const WRITE_RESOLVERS = `set -euf
{
  for server in $(sed -n 's/^DNS=//p' "$1" | cut -d ' ' -f 1,2) ${AMAZON_RESOLVER}; do echo "nameserver $server"; done
  sed -n 's/^DOMAINS=/search /p' "$1"
  echo 'options timeout:1'
} > "$2.new"
if cmp -s "$2.new" "$2"; then rm "$2.new"; else mv "$2.new" "$2"; fi`;

const SCRIPT = `${MACHINE_PROGRAM}/resolvers`;
const STATE = '/run/systemd/netif/state';

/** Files by path that run the script at boot, and then regularly: the DHCP options of a VPC can change. */
const RESOLVER_FILES = {
  [SCRIPT]: WRITE_RESOLVERS,
  '/etc/systemd/system/quorate-resolvers.service': `[Unit]
Description=Resolvers that DHCP names
Wants=network-online.target
After=network-online.target
Before=quorate-prepare.service
ConditionPathExists=${STATE}
[Service]
Type=oneshot
ExecStart=/bin/sh ${SCRIPT} ${STATE} /etc/resolv.conf
[Install]
WantedBy=multi-user.target
Also=quorate-resolvers.timer`,
  '/etc/systemd/system/quorate-resolvers.timer': `[Timer]
OnCalendar=*:0/10
[Install]
WantedBy=timers.target`,
};

// The stock image's cloud-init stays only to make the file system as large as the volume. It fetches no data, runs
// nothing from user data, and leaves the host name to DHCP.
const CLOUD_INIT = `datasource_list: [None]
network: {config: disabled}
preserve_hostname: true
cloud_init_modules: [growpart, resizefs]
cloud_config_modules: []
cloud_final_modules: []`;

const NETWORK = `[Match]
Name=en*
[Network]
DHCP=ipv4
[DHCPv4]
UseDomains=yes`;

const FILES = {
  '/etc/cloud/cloud.cfg.d/99-quorate.cfg': CLOUD_INIT,
  '/etc/systemd/network/05-quorate.network': NETWORK,
  ...RESOLVER_FILES,
};

/**
 * Shell script of {@link prepareForAmazon}. The file of netplan describes the builder's own network card. A login prompt
 * would reset the serial console at the moment in which the machine writes its host key there.
 */
export const AMAZON_SET_UP = `
mkdir -p /etc/cloud/cloud.cfg.d /etc/systemd/network
${Object.entries(FILES)
  .map(([path, content]) => `cat > ${path} <<'END'\n${content}\nEND`)
  .join('\n')}
rm -f /etc/netplan/50-cloud-init.yaml
systemctl --quiet mask serial-getty@ttyS0.service
systemctl --quiet unmask systemd-networkd.service
systemctl --quiet enable systemd-networkd.service quorate-resolvers.service`;

/** Sets up what a machine only needs on EC2: its network, and a file system as large as its disk. */
export async function prepareForAmazon(session: SshSession, signal: AbortSignal): Promise<void> {
  await runOn(session, 'prepare for Amazon', AMAZON_SET_UP, signal);
}

/** Cleans the builder and checks the result. Has to be the last step on it. @throws QuorateError `QRT-IMAGE-UNCLEAN` */
export async function cleanAndVerify(session: SshSession, signal: AbortSignal): Promise<void> {
  await runOn(session, 'clean it', CLEAN_SCRIPT, signal);
  const found = (await runOn(session, 'look for what is left', FINDINGS_SCRIPT, signal)).trim();
  if (found !== '') {
    throw new QuorateError(
      'QRT-IMAGE-UNCLEAN',
      `the image contains files that no image may hold: ${found.split('\n').join(', ')}`,
      'One of your provisioning steps wrote them: make it delete its temporary files.',
    );
  }
  await runOn(
    session,
    'configure its resolver',
    `echo 'nameserver ${AMAZON_RESOLVER}' > /etc/resolv.conf\nsync`,
    signal,
  );
}
