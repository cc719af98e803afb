import { type Architecture, QuorateError } from '../../schema/index.js';
import type { HostShell } from './shell.js';
import { FIND_LINK, HOSTED } from './unit.js';

/** Something that keeps a host from running a node. */
export interface HostLack {
  readonly lacks: string;
  readonly cure: string;
}

/** What a stack needs of a host. */
export interface HostNeeds {
  readonly architecture: Architecture;
  readonly addresses: readonly string[];
}

/** Debian's package of each program that is run on a host. */
const PROGRAMS: Readonly<Record<string, string>> = {
  ip: 'iproute2',
  mount: 'mount',
  unshare: 'util-linux',
  nsenter: 'util-linux',
  flock: 'util-linux',
  'ssh-keygen': 'openssh-client',
};
const PROCESSORS: Readonly<Record<Architecture, string>> = { amd64: 'x86_64', arm64: 'aarch64' };
/** Two images of 150 MB, and room for the data of two nodes. */
const LEAST_MIB = 1024;

/** Finds what a host lacks, and changes nothing on it. */
export async function lackedByHost(shell: HostShell, needs: HostNeeds): Promise<readonly HostLack[]> {
  const script = `[ -d /run/systemd/system ] || echo systemd
for name in ${Object.keys(PROGRAMS).join(' ')}; do command -v $name > /dev/null || echo program $name; done
for name in squashfs overlay; do grep -qw $name /proc/filesystems || modprobe -qn $name 2>/dev/null || echo module $name; done
[ -e /dev/loop-control ] || echo loop
echo processor $(uname -m)
echo disk $(df -Pm /var/lib | tail -n 1 | tr -s ' ' | cut -d ' ' -f 4)
command -v ip > /dev/null || exit 0
for address in ${needs.addresses.join(' ')}; do
${FIND_LINK}
[ -n "$link" ] || echo network $address
[ -z "$(ip -4 -o address show to $address)" ] || echo own $address
done`;
  const lines = (await shell.run('be examined', script)).trim().split('\n');
  return lines.flatMap((line) => lackOf(line.split(' '), needs) ?? []);
}

function lackOf([kind, value = '']: readonly string[], { architecture }: HostNeeds): HostLack | null {
  switch (kind) {
    case 'systemd':
      return { lacks: 'it does not run systemd', cure: 'Use a server with systemd, for example Debian 12.' };
    case 'program':
      return { lacks: `${value} is not installed`, cure: `As root: apt-get install ${PROGRAMS[value]}` };
    case 'module':
      return { lacks: `its kernel has no ${value}`, cure: `Install or allow the kernel module ${value}.` };
    case 'loop':
      return { lacks: 'it has no loop devices', cure: 'Use a server or a virtual machine, not a container.' };
    case 'processor':
      if (value === PROCESSORS[architecture]) return null;
      return {
        lacks: `its processor is ${value}, and the image is for ${architecture}`,
        cure: 'Set `architecture` in the properties of Platform.hosts.',
      };
    case 'disk':
      if (Number(value) >= LEAST_MIB) return null;
      return { lacks: `/var/lib has ${value} MiB free, expected ${LEAST_MIB}`, cure: 'Free disk space.' };
    case 'network':
      return {
        lacks: `${value} is in none of its networks`,
        cure: 'Choose `nodeAddresses` from the subnet of one of its interfaces.',
      };
    case 'own':
      return { lacks: `${value} is its own address`, cure: 'Choose `nodeAddresses` that nothing else uses.' };
    default:
      return null;
  }
}

/**
 * Checks a host before a machine is made on it.
 *
 * @param taken an address that the machine takes at once: no neighbour of the host may answer for it
 * @throws QuorateError `QRT-HOST-UNFIT` or `QRT-ADDRESS-IN-USE`
 */
export async function assertHostFit(shell: HostShell, needs: HostNeeds, taken: string | null): Promise<void> {
  const { address } = shell.host;
  const lacked = await lackedByHost(shell, needs);
  if (lacked.length > 0) {
    const message = `the host ${address} cannot run a node: ${lacked.map(({ lacks }) => lacks).join('; ')}`;
    throw new QuorateError('QRT-HOST-UNFIT', message, [...new Set(lacked.map(({ cure }) => cure))].join(' '));
  }
  if (taken === null) return;
  // A packet to the discard port makes the kernel ask who has the address. A host does not hear its own machines.
  const script = `bash -c 'echo > /dev/udp/${taken}/9' 2>/dev/null || true
sleep 0.5
ip -4 neighbour show to ${taken} nud reachable
grep -ls '^address=${taken} ' ${HOSTED}/*/boot || true`;
  const user = (await shell.run(`ask who has ${taken}`, script)).trim();
  if (user === '') return;
  throw new QuorateError(
    'QRT-ADDRESS-IN-USE',
    `${taken} is in use, as ${address} sees it: ${user}`,
    'Choose `nodeAddresses` that nothing else uses, and that no DHCP server gives out.',
  );
}
