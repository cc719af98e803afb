// What a team has around its Vault: firewalls, a backup timer, a local client and a unit that is bound to it.
import { expect } from 'vitest';
import { fileScript } from './existing-cluster.js';
import type { Server } from './servers.js';
import type { Takeover } from './takeover.js';

export type FirewallTool = 'nftables' | 'ufw' | 'iptables' | 'firewalld';

const INSTALL = 'apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq -y install --no-install-recommends';

/** Each admits SSH, everything from the servers, and one client to port 8200. Only iptables leaves other ports open. */
const RULES: Record<FirewallTool, (servers: readonly string[], client: string) => string> = {
  nftables: (servers, client) => `nft -f - <<END
table inet team {
  set servers { type ipv4_addr; elements = { ${servers.join(', ')} } }
  chain input {
    type filter hook input priority filter; policy drop;
    ct state vmap { established : accept, related : accept, invalid : drop }
    iif lo accept
    meta l4proto { icmp, udp } accept
    ip saddr @servers accept
    tcp dport 22 accept
    ip saddr ${client} tcp dport 8200 accept
  }
}
END`,
  ufw: (
    servers,
    client,
  ) => `printf '[Vault]\\ntitle=Vault\\ndescription=API\\nports=8200/tcp\\n' > /etc/ufw/applications.d/vault
ufw allow ssh
${servers.map((server) => `ufw allow from ${server}`).join('\n')}
ufw allow from ${client} to any app Vault
ufw --force enable`,
  iptables: (servers, client) => `iptables -A INPUT -i lo -j ACCEPT
iptables -A INPUT -s ${[...servers, client].join(',')} -j ACCEPT
iptables -A INPUT -p tcp --dport 8200 -j REJECT`,
  firewalld: (servers, client) => `systemctl enable --now firewalld
${servers.map((server) => `firewall-cmd --permanent --zone=trusted --add-source=${server}`).join('\n')}
firewall-cmd --permanent --zone=internal --add-source=${client}
firewall-cmd --permanent --zone=internal --add-port=8200/tcp
firewall-cmd --reload`,
};

/** Gives each server one of these firewalls, which admits the test's process and refuses the jump host. */
export async function addFirewalls({ rig, servers }: Takeover, tools: readonly FirewallTool[]): Promise<void> {
  const addresses = servers.map(({ address }) => address);
  const add = (tool: FirewallTool, index: number) =>
    rig.run(
      servers[index]?.name ?? '',
      `set -e\n${INSTALL} ${tool} > /dev/null\n${RULES[tool](addresses, rig.operator)}`,
    );
  await Promise.all(tools.map(add));
}

/** Runs the commands with which a refused plan or `doctor` asks to open the firewalls. */
export async function followFirewallAdvice({ rig, servers }: Takeover, printed: string): Promise<void> {
  for (const { name, address } of servers) {
    const advice = new RegExp(`As root on ${address}\\b.*:\\n((?:\\s*(?:nft|ufw|iptables|firewall-cmd) .*\\n)+)`).exec(
      printed,
    );
    if (advice) await rig.run(name, `set -e\n${advice[1]}`);
  }
}

/** The ports for clients, the old one and those of nodes, to which the jump host can connect. */
export async function openToStranger({ rig, jump }: Takeover, { address }: Server, ports = [8200, 8210, 8214, 8215]) {
  const script = `for port in ${ports.join(' ')}; do
  timeout 2 bash -c ": <> /dev/tcp/${address}/$port" 2>/dev/null && echo $port &
done; wait`;
  return await rig.run(jump.name, script);
}

/** Adds the backup timer and a bound unit to a server. The backup uses the listener on loopback, without TLS. */
export async function addDependents({ rig }: Takeover, { name }: Server, token: string): Promise<void> {
  const units = {
    'backup.service': `[Unit]\nRequires=vault.service\nAfter=vault.service\n[Service]\nType=oneshot\nExecStart=/usr/local/bin/backup\n`,
    'backup.timer': '[Timer]\nOnCalendar=yearly\n',
    'sidecar.service': '[Unit]\nRequires=vault.service\nAfter=vault.service\n[Service]\nExecStart=/bin/sleep 3600\n',
    'bound.service': '[Unit]\nBindsTo=vault.service\nAfter=vault.service\n[Service]\nExecStart=/bin/sleep 3600\n',
  };
  const backup = `#!/bin/sh
exec curl -fsSL --cacert /opt/vault/tls/vault-ca.pem -H 'X-Vault-Token: ${token}' -o /var/backups/vault.snap http://127.0.0.1:8200/v1/sys/storage/raft/snapshot
`;
  const files = Object.entries(units).map(([unit, text]) => fileScript(`/etc/systemd/system/${unit}`, text));
  const script = `set -e\n${files.join('\n')}\n${fileScript('/usr/local/bin/backup', backup)}
chmod 700 /usr/local/bin/backup; mkdir -p /var/backups; systemctl daemon-reload; systemctl start backup.timer sidecar bound`;
  await rig.run(name, script);
}

/** Expects that the backup succeeds, and that the other units run. Returns the process ID of the one that must not restart. */
export async function expectDependentsWork({ rig }: Takeover, { name }: Server): Promise<string> {
  const script = `rm -f /var/backups/vault.snap; systemctl start backup.service 2>&1; gzip -t /var/backups/vault.snap 2>&1
echo $(systemctl is-active backup.timer sidecar bound)`;
  expect(await rig.run(name, script)).toBe('active active active');
  return await rig.run(name, 'systemctl show --value -p MainPID sidecar');
}
