import { TPM_DEVICE } from '../../schema/index.js';

/** Directory of all machines on a host. It goes with the last one. */
export const HOSTED = '/var/lib/quorate-nodes';

/** What names a machine on its host. */
export interface HostedName {
  readonly environment: string;
  readonly id: string;
}

/** Where a machine's unit and files are on its host. */
export function pathsOf({ environment, id }: HostedName) {
  const name = `quorate-${environment}-${id}`;
  const unit = `${name}.service`;
  const home = `${HOSTED}/${environment}-${id}`;
  return { name, unit, unitFile: `/etc/systemd/system/${unit}`, home, net: `/run/${name}/net` };
}

/**
 * Shell text that sets `$network` (CIDR) and `$link` to the host's own network in which `$address` lies. Both are empty
 * when the host reaches the address only through a router.
 */
export const FIND_LINK = `found=$(ip -4 -o route show match "$address" scope link proto kernel | sort -t/ -k2 -rn | head -n 1)
network=\${found%% *}
link=$(echo "$found" | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p')`;

/**
 * The unit of a machine. Its mounts are its own, so none is left on the host when it stops. Its link has to be deleted:
 * connections that are still closing keep its network alive for minutes, with the addresses that the next start needs.
 * nspawn exits with 133 when the machine reboots.
 */
export function unitOf(machine: HostedName): string {
  const { name, home, net } = pathsOf(machine);
  return `[Unit]
Description=Node ${machine.id} of the Quorate environment ${machine.environment}
Wants=network-online.target
After=network-online.target
RequiresMountsFor=${home}
StartLimitIntervalSec=0

[Service]
ExecStartPre=/bin/sh -ec 'touch ${net}; unshare --net=${net} true'
ExecStart=/bin/sh -c 'exec unshare --mount --propagation slave /bin/sh -eu ${home}/boot'
ExecStopPost=/bin/sh -c 'nsenter --net=${net} ip link delete node0; umount ${net}; true'
SyslogIdentifier=${name}
RuntimeDirectory=${name}
Delegate=yes
KillMode=mixed
TimeoutStopSec=30
Restart=always
RestartSec=2
SuccessExitStatus=133
MemorySwapMax=0
LimitCORE=0
TasksMax=16384

[Install]
WantedBy=multi-user.target
`;
}

/** The script with which the host boots a machine: root file system, network, and the nspawn of the read-only image. */
export function bootScriptOf(machine: HostedName, address: string, gateway: string | null): string {
  const { name, home, net } = pathsOf(machine);
  return `export PATH=/usr/sbin:/usr/bin:/sbin:/bin
cd ${home}
address=${address} gateway=${gateway ?? ''} net=${net}
${FIND_LINK}
[ -n "$link" ] || { echo "no interface is in the network of $address" >&2; exit 1; }
[ -n "$gateway" ] || gateway=$(ip -4 -o route show default dev "$link" | sed -n '1s/.*via \\([^ ]*\\).*/\\1/p')
mount -t squashfs -o loop,ro root.squashfs image
mount -t overlay -o lowerdir=image,upperdir=upper,workdir=work overlay root
ip link add link "$link" name node0 address ${hardwareAddressOf(address)} netns "$net" type macvlan mode bridge
nsenter --net="$net" ip -batch - <<END
link set dev lo up
address add $address/\${network#*/} dev node0
link set dev node0 up
\${gateway:+route add default via $gateway dev node0 onlink}
END
# A resolver on the host's loopback is out of the machine's reach.
cat /run/systemd/resolve/resolv.conf /etc/resolv.conf 2>/dev/null | grep -v '^nameserver *127\\.' > /run/${name}/resolv.conf || true
libraries=$PWD/image/usr/lib/$(uname -m)-linux-gnu
export SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1
exec "$libraries"/ld-linux-*.so.? --inhibit-cache --library-path "$libraries:$libraries/systemd" \\
  image/usr/bin/systemd-nspawn --quiet --register=no --keep-unit --settings=no --boot --directory="$PWD/root" \\
  --machine=${machine.id} --network-namespace-path="$net" --capability=CAP_NET_ADMIN --resolv-conf=off \\
  --bind-ro=/run/${name}/resolv.conf:/etc/resolv.conf --timezone=off --link-journal=no --console=pipe \\
  $([ ! -e ${TPM_DEVICE} ] || echo --bind=${TPM_DEVICE})
`;
}

/** Follows from the address, so that no neighbour remembers a wrong one when the next machine takes the address. */
function hardwareAddressOf(address: string): string {
  return ['02', '71', ...address.split('.').map((part) => Number(part).toString(16).padStart(2, '0'))].join(':');
}
