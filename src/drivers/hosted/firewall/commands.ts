import { BLOCK_PORTS, PORTS } from '../../../schema/index.js';
import type { HostShell } from '../shell.js';

const { first, last } = BLOCK_PORTS;

/** The commands with which each firewall lets a network connect, and how it lists them. */
export const FIREWALLS = {
  ufw: {
    rules: "ufw status 2>/dev/null | grep -q '^Status: active' && ufw show added",
    allow: (source: string) => [`ufw allow proto tcp from ${source} to any port ${first}:${last}`],
  },
  firewalld: {
    rules: 'firewall-cmd --state >/dev/null 2>&1 && firewall-cmd --list-all-zones',
    // A reload would drop the rules that are not permanent, and with them their clients.
    allow: (source: string, zone?: string) =>
      ['', ' --permanent'].map(
        (when) =>
          `firewall-cmd${when}${zone ? ` --zone=${zone}` : ''} --add-rich-rule='rule family=ipv4 source address=${source} port port=${first}-${last} protocol=tcp accept'`,
      ),
  },
} as const;

/**
 * The commands that let these sources through the host's active firewall; null without a known one. They open both blocks
 * of ports, and the node's own table decides who may use which. ufw sees a connection to the client port after it was
 * redirected there; firewalld accepts redirected connections without a rule.
 *
 * @param sources IP addresses and networks (CIDR). Loopback, and those that have a rule for these ports, are left out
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
  const missing = [...new Set(sources.flatMap(wordsOf))].filter(
    (source) => !allowed.includes(source) && !source.startsWith('127.'),
  );
  return { firewall, commands: missing.flatMap((source) => FIREWALLS[firewall].allow(source)) };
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
 * Whether firewalld rejects the redirect of the client port, which no rule for a port or source overrides. It admits
 * only ports that it forwards itself.
 */
export async function rejectedRedirect(
  shell: HostShell,
  port: number = PORTS.api,
): Promise<{ readonly problem: string; readonly fix: string } | null> {
  const file = '/etc/firewalld/firewalld.conf';
  const script = `grep -Eqis '^\\s*StrictForwardPorts\\s*=\\s*(yes|true)' ${file} || exit 0
rules=$(${FIREWALLS.firewalld.rules} && firewall-cmd --list-all-policies) || exit 0
echo "$rules" | grep -Eq '\\sport=${port}:|forward-port port="${port}"' || echo rejected`;
  if ((await shell.run('read the settings of firewalld', script)) === '') return null;
  return {
    problem: `firewalld on ${shell.host.address} has StrictForwardPorts=yes, and rejects clients on port ${port}`,
    fix: `Turn that off, which also opens ports that Docker or Podman publish there. As root:
sed -i 's/^\\s*StrictForwardPorts.*/StrictForwardPorts=no/' ${file}
firewall-cmd --reload`,
  };
}
