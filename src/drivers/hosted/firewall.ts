import { BLOCK_PORTS, blocksOn, listenerOf, type PortName } from '../../schema/index.js';
import type { HostShell } from './shell.js';

const MEMBER_PORTS: readonly PortName[] = ['api', 'cluster', 'probe', 'redirected', 'peers'];
const { first, last } = BLOCK_PORTS;
const ANSWER_SECONDS = 3;

/** The commands with which each firewall lets a network connect, and how it lists them. */
const FIREWALLS = {
  ufw: {
    rules: "ufw status 2>/dev/null | grep -q '^Status: active' && ufw show added",
    allow: (source: string) => `ufw allow proto tcp from ${source} to any port ${first}:${last}`,
    after: [],
  },
  firewalld: {
    rules: 'firewall-cmd --state >/dev/null 2>&1 && firewall-cmd --list-all-zones',
    allow: (source: string) =>
      `firewall-cmd --permanent --add-rich-rule='rule family=ipv4 source address=${source} port port=${first}-${last} protocol=tcp accept'`,
    after: ['firewall-cmd --reload'],
  },
} as const;

/**
 * The commands that let these sources through the host's active firewall; null without a known one. They open both blocks
 * of ports: a firewall sees a connection to the client port after it was redirected, and the node's own table decides who
 * may use which port.
 *
 * @param sources IP addresses and networks (CIDR). Those that have a rule for these ports are left out
 */
export async function firewallCommands(
  shell: HostShell,
  sources: readonly string[],
): Promise<{ readonly firewall: string; readonly commands: readonly string[] } | null> {
  const script = Object.entries(FIREWALLS).map(([name, { rules }]) => `if ${rules}; then echo ${name}; exit 0; fi`);
  const lines = (await shell.run('list its firewall rules', script.join('\n'))).trim().split('\n');
  const firewall = lines.at(-1);
  if (firewall !== 'ufw' && firewall !== 'firewalld') return null;
  const allowed = lines.filter((line) => new RegExp(`\\b${first}[:-]${last}\\b`).test(line)).flatMap(wordsOf);
  const missing = [...new Set(sources.flatMap(wordsOf))].filter((source) => !allowed.includes(source));
  const { allow, after } = FIREWALLS[firewall];
  return { firewall, commands: missing.length === 0 ? [] : [...missing.map(allow), ...after] };
}

/** ufw lists a single address without its prefix length. */
function wordsOf(line: string): string[] {
  return line.split(/[\s"]+/).map((word) => word.replace(/\/32$/, ''));
}

/** What to do about a host that these sources cannot reach. */
export async function firewallFix(shell: HostShell, sources: readonly string[]): Promise<string> {
  const { commands = [] } = (await firewallCommands(shell, sources)) ?? {};
  if (commands.length > 0) return `As root on ${shell.host.address}:\n${commands.join('\n')}`;
  return `Allow TCP ports ${first} to ${last} between the servers, also in your provider's firewall, and check each host's \`privateAddress\`.`;
}

/**
 * Those of the other servers at which something drops or rejects this host's connections to a member's ports. No node has
 * to run: a closed port answers at once.
 *
 * @param others their IP addresses
 */
export async function unreachedFrom(shell: HostShell, others: readonly string[]): Promise<readonly string[]> {
  const listeners = others
    .flatMap(blocksOn)
    .flatMap((address) => MEMBER_PORTS.map((name) => listenerOf(address, name)));
  const script = `try() {
  said=$(timeout ${ANSWER_SECONDS} bash -c "exec 3<> /dev/tcp/$1/$2" 2>&1) || case $said in *refused*) ;; *) echo $1 ;; esac
}
${listeners.map(({ host, port }) => `try ${host} ${port} &`).join('\n')}
wait`;
  const unreached = (await shell.run('connect to the other servers', script)).split('\n');
  return others.filter((ip) => unreached.includes(ip));
}
