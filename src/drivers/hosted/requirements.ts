import { quotedWord } from '../../lib/index.js';
import {
  type Architecture,
  BLOCK_PORTS,
  hasPortBlock,
  ipOf,
  type KeyWrapping,
  PORTS,
  QuorateError,
  runOptions,
  SERVICES_HOME,
  TPM_DEVICE,
  WRAPPING_PACKAGES,
} from '../../schema/index.js';
import { diskProblems } from './disk.js';
import { foreignEngines, servedPort } from './foreign-engines.js';
import type { HostProblem } from './host-problem.js';
import type { HostShell } from './shell.js';
import { FIND_LINK, HOSTED } from './unit.js';

/** What a stack needs of a host. */
export interface HostRequirements {
  readonly architecture: Architecture;
  readonly addresses: readonly string[];
  /** The clients' port, for nodes on the host's own address. @default 8200 */
  readonly port?: number | undefined;
  /** The port of the stack's listener on loopback. @default none */
  readonly loopbackPort?: number | undefined;
  /** Whether the node will take that port over from an installation. @default during `adopt --in-place` */
  readonly adopts?: boolean;
  /** The hardware of the peer seal. @default none */
  readonly wrapping?: KeyWrapping | undefined;
}

/** Debian's package of each program that is run on a host. */
const PROGRAMS: Readonly<Record<string, string>> = {
  ip: 'iproute2',
  ss: 'iproute2',
  mount: 'mount',
  unshare: 'util-linux',
  nsenter: 'util-linux',
  flock: 'util-linux',
  setpriv: 'util-linux',
  bash: 'bash',
  gzip: 'gzip',
  '/bin/kill': 'procps',
  'ssh-keygen': 'openssh-client',
  tpm2_createprimary: WRAPPING_PACKAGES.tpm,
  'pkcs11-tool': WRAPPING_PACKAGES.hsm,
};
/** Those that have another name on RHEL and its relatives. */
const RPM_NAMES: Readonly<Record<string, string>> = {
  iproute2: 'iproute',
  mount: 'util-linux',
  procps: 'procps-ng',
  'openssh-client': 'openssh',
};
const PROCESSORS: Readonly<Record<Architecture, string>> = { amd64: 'x86_64', arm64: 'aarch64' };
/** The newest version of glibc's symbols that Node.js 24 links to. */
const MIN_GLIBC = '2.28';
/** What a node's table needs of nft and the kernel. */
const FILTER_FEATURES = `table inet quorate-check {
  flags owner
  chain closed { reject with tcp reset; }
  chain redirected { type nat hook output priority -101; fib daddr type local tcp dport 1 dnat ip to 127.0.0.1:1; }
}`;

/** Shell text with which this `nft` has the kernel validate a table, without loading it. 126: it is on a noexec mount. */
export function filterCheck(nft: string): string {
  return `said=$(${nft} --check '${FILTER_FEATURES}' 2>&1) || [ $? = 126 ] ||
  printf 'filter %s\\n' "$said" | head -n 1`;
}

/** What {@link filterCheck} has reported in this output. */
export function filterProblems(output: string): HostProblem[] {
  return [...output.matchAll(/^filter (.*)/gm)].map(([, reason]) => ({
    problem: `its nft or its kernel cannot load a node's packet filter: ${reason}`,
    fix: 'Use nftables 0.9.9 and Linux 5.12 or later, with the nftables modules for NAT, fib and reject: for example Debian 12.',
  }));
}

const programs = (names: string) => `for name in ${names}; do command -v $name > /dev/null || echo program $name; done`;

/** `modprobe -n` succeeds also where the module's `install` command was replaced to forbid it. */
const modules = (names: string) => `for name in ${names}; do
  grep -qw $name /proc/filesystems || modprobe -nv $name 2>/dev/null | tail -n 1 | grep -q ^insmod || echo module $name
done`;

function forContainers({ addresses }: HostRequirements): string {
  return `${programs('ip mount unshare nsenter flock ssh-keygen')}
${modules('squashfs overlay')}
[ -e /dev/loop-control ] || echo loop
command -v ip > /dev/null || exit 0
for address in ${addresses.join(' ')}; do
${FIND_LINK}
[ -n "$link" ] || echo network $address
[ -z "$(ip -4 -o address show to $address)" ] || echo own $address
done`;
}

/** Nothing listens on the endpoint's ports, whose connections are redirected: they would be taken from whatever does. */
function forServices({
  addresses,
  port = PORTS.api,
  loopbackPort = port,
  adopts = runOptions(process.env).inPlace,
}: HostRequirements): string {
  const taken = adopts ? [] : [...new Set([port, loopbackPort])];
  const ip = ipOf(addresses[0] ?? '');
  return `${programs('ip ss mount flock setpriv /bin/kill bash gzip')}
if command -v nft > /dev/null; then ${filterCheck('nft')}
else command -v apt-get > /dev/null || echo nft; fi
glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null | cut -d ' ' -f 2)
[ "$(printf '%s\\n' ${MIN_GLIBC} "$glibc" | sort -V | head -n 1)" = ${MIN_GLIBC} ] || echo glibc $glibc
[ ! -d /run/systemd/system ] || systemctl show -p ProtectProc systemd-journald.service | grep -q = || echo isolation
! findmnt -n -o OPTIONS -T /var/lib | grep -qw noexec || echo noexec
command -v ss > /dev/null || exit 0
[ -n "$(ip -4 -o address show to ${ip})" ] || echo foreign ${ip}
blocks=$(seq ${BLOCK_PORTS.first} ${BLOCK_PORTS.last})
[ ! -d ${SERVICES_HOME} ] || blocks=
for port in ${taken.join(' ')} ${PORTS.probe} $blocks; do [ -z "$(ss -Hltn sport = :$port)" ] || echo port $port; done`;
}

/** Sends no PIN, and stores nothing in a TPM. A container has the tools and the HSM's library in its image. */
function forWrapping({ wrapping, addresses }: HostRequirements): string {
  if (wrapping === undefined) return '';
  const device = wrapping.wrap === 'tpm' ? `[ -e ${TPM_DEVICE} ] || { echo tpm; exit 0; }\n` : '';
  if (!addresses.some(hasPortBlock)) return device;
  const [tool, args] =
    wrapping.wrap === 'tpm'
      ? ['tpm2_createprimary', `--tcti=device:${TPM_DEVICE} -C o -G ecc256`]
      : ['pkcs11-tool', `--module=${quotedWord(wrapping.lib)} --token-label=${quotedWord(wrapping.token_label)} -M`];
  return `${device}command -v ${tool} > /dev/null || { echo program ${tool}; exit 0; }
said=$(TSS2_LOG=all+none timeout 10 ${tool} ${args} 2>&1 > /dev/null < /dev/null) ||
  printf '%s\\n' "hardware ${wrapping.wrap} $(printf %s "\${said:-no answer}" | head -n 1)"`;
}

/** Finds what a host lacks, and changes nothing on it. */
export async function hostProblems(shell: HostShell, needs: HostRequirements): Promise<readonly HostProblem[]> {
  const script = `[ -d /run/systemd/system ] || echo systemd
command -v apt-get > /dev/null || ! command -v dnf > /dev/null || echo dnf
echo processor $(uname -m)
(
:
${forWrapping(needs)}
)
${needs.addresses.some(hasPortBlock) ? forServices(needs) : forContainers(needs)}`;
  const [output, ofDisk] = await Promise.all([
    shell.run('be examined', script),
    diskProblems(shell, needs.addresses.some(hasPortBlock)),
  ]);
  const { port = PORTS.api } = needs;
  const lines = output.split('\n');
  const isServed = lines.includes(`port ${port}`) && (await foreignEngines(shell)).length > 0;
  const problemIn = (line: string) =>
    isServed && line === `port ${port}` ? servedPort(port) : problemOf(line.split(' '), needs, lines.includes('dnf'));
  return [...lines.flatMap((line) => problemIn(line) ?? []), ...ofDisk, ...filterProblems(output)];
}

function installCommand(debianPackage: string, hasDnf: boolean): string {
  return hasDnf ? `dnf install ${RPM_NAMES[debianPackage] ?? debianPackage}` : `apt-get install ${debianPackage}`;
}

function problemOf(
  [kind, value = '', ...rest]: readonly string[],
  { architecture }: HostRequirements,
  hasDnf: boolean,
): HostProblem | null {
  switch (kind) {
    case 'systemd':
      return { problem: 'it does not run systemd', fix: 'Use a server with systemd, for example Debian 12.' };
    case 'program':
      return {
        problem: `${value} is not installed`,
        fix: `As root: ${installCommand(PROGRAMS[value] ?? value, hasDnf)}`,
      };
    case 'module':
      return { problem: `its kernel has no ${value}`, fix: `Install or allow the kernel module ${value}.` };
    case 'loop':
      return { problem: 'it has no loop devices', fix: 'Use a server or a virtual machine, not a container.' };
    case 'processor':
      if (value === PROCESSORS[architecture]) return null;
      return {
        problem: `its processor is ${value}, and the image is for ${architecture}`,
        fix: 'Set `architecture` in the properties of Platform.hosts.',
      };
    case 'network':
      return {
        problem: `${value} is in none of its networks`,
        fix: 'Choose `nodeAddresses` from the subnet of one of its interfaces.',
      };
    case 'own':
      return { problem: `${value} is its own address`, fix: 'Choose `nodeAddresses` that nothing else uses.' };
    case 'nft':
      return { problem: 'nft is not installed', fix: 'Install the package nftables; its service can stay disabled.' };
    case 'isolation':
      return {
        problem: "its systemd cannot isolate a node's services: it does not know ProtectProc",
        fix: 'Use systemd 247 or later, for example Debian 12.',
      };
    case 'glibc':
      return {
        problem: `it needs glibc ${MIN_GLIBC} or later, and has ${value || 'none'}`,
        fix: 'Use a newer distribution, for example Debian 12.',
      };
    case 'noexec':
      return {
        problem: '/var/lib is mounted with noexec',
        fix: 'Mount it without noexec: the binaries of nodes are stored there.',
      };
    case 'foreign':
      return {
        problem: `${value} is not the address of any of its interfaces`,
        fix: 'Set `privateAddress` to the address that `ip -4 address` shows on it, at which the other servers reach it.',
      };
    case 'port':
      return {
        problem: `another program listens on port ${value}`,
        fix: `Move that listener to another port: \`ss -ltnp sport = :${value}\` shows it. For clients, the cluster's \`port\` selects another port.`,
      };
    case 'tpm':
      return {
        problem: `it has no TPM 2.0: ${TPM_DEVICE} does not exist`,
        fix: 'Enable the TPM in its firmware, or add one to the virtual machine.',
      };
    case 'hardware':
      return {
        problem: `it cannot use the ${value.toUpperCase()}: ${rest.join(' ')}`,
        fix:
          value === 'tpm'
            ? 'The TPM needs an enabled owner hierarchy without a password.'
            : 'Check `lib` and `tokenLabel`: as root, `pkcs11-tool --module LIB --list-token-slots` must show that label.',
      };
    default:
      return null;
  }
}

/** @throws QuorateError `QRT-HOST-UNFIT` with all problems and their fixes */
export function assertNoProblems({ host }: HostShell, problems: readonly HostProblem[]): void {
  if (problems.length === 0) return;
  const message = `the host ${host.address} cannot run a node: ${problems.map(({ problem }) => problem).join('; ')}`;
  throw new QuorateError('QRT-HOST-UNFIT', message, [...new Set(problems.map(({ fix }) => fix))].join(' '));
}

/** Checks only its disk. @throws QuorateError `QRT-HOST-UNFIT` */
export async function assertDiskReady(shell: HostShell, runsServices: boolean): Promise<void> {
  assertNoProblems(shell, await diskProblems(shell, runsServices));
}

/**
 * Checks a host before a machine is made on it.
 *
 * @param taken an address that the machine takes at once: no neighbour of the host may answer for it
 * @throws QuorateError `QRT-HOST-UNFIT` or `QRT-ADDRESS-IN-USE`
 */
export async function assertHostReady(shell: HostShell, needs: HostRequirements, taken: string | null): Promise<void> {
  const { address } = shell.host;
  assertNoProblems(shell, await hostProblems(shell, needs));
  if (taken === null || hasPortBlock(taken)) return;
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

/** The architecture that `uname -m` names; undefined for one without engines. */
export function architectureOfProcessor(processor: string): Architecture | undefined {
  return (Object.keys(PROCESSORS) as Architecture[]).find((one) => PROCESSORS[one] === processor);
}
