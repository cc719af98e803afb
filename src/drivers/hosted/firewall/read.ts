import { reasonOf, SERVICES_HOME } from '../../../schema/index.js';
import type { HostShell } from '../shell.js';
import { readIptables } from './iptables.js';
import { readNftables } from './nftables.js';
import { Routes } from './routes.js';
import { type BaseChain, unreadable } from './ruleset.js';

/** The rules that a server's kernel has loaded, other than those of its nodes. */
export interface Firewall {
  readonly ruleset: readonly BaseChain[];
  /** The server's IPv4 addresses, without loopback. */
  readonly addresses: readonly string[];
}

/** Of each tool's output. A larger ruleset counts as one that cannot be translated. */
const LIMIT_MIB = 4;

/** Does what `nft` does, with the library that firewalld uses. Debian installs that without `nft`. */
const NFT_IN_PYTHON = `import nftables, sys
nft = nftables.Nftables()
nft.set_json_output("--json" in sys.argv)
nft.set_handle_output(True)
nft.set_stateless_output(True)
code, output, _ = nft.cmd(" ".join(word for word in sys.argv[1:] if word[0] != "-"))
sys.stdout.write(output)
sys.exit(code)`;

/** Each part ends with a form feed. A part is empty without its tool, and `failed` if that fails. */
const SCRIPT = `PATH=$PATH:/usr/sbin:/sbin
for own in ${SERVICES_HOME}/*/nft; do PATH=$PATH:$own; done
if ! command -v nft > /dev/null && firewall-cmd --state 2>/dev/null | grep -qx running; then
  nft() { /usr/bin/python3 -I -c '${NFT_IN_PYTHON}' "$@"; }
fi
part() {
  if command -v $1 > /dev/null; then { "$@" 2>/dev/null || echo failed; } | head -c ${LIMIT_MIB}M; fi
  printf '\\f'
}
part ip -4 -json route show table all
# nft 1.0.6 can crash when it prints a node's table as JSON.
tables() {
  listed=$(nft list tables) || return
  echo "$listed" | while read -r _ family name; do
    case $family/$name in */quorate-*) ;; ip/* | inet/* | netdev/*) nft "$@" list table "$family" "$name" || exit ;; esac
  done
}
if command -v nft > /dev/null; then part tables --json; part tables --handle --terse --stateless
else part true; part true; fi
part iptables-nft-save
if grep -qs . /proc/net/ip_tables_names; then part iptables-legacy-save; else part true; fi`;

/** Changes nothing on the server. @throws QuorateError of {@link HostShell.run} */
export async function readFirewall(shell: Pick<HostShell, 'run'>): Promise<Firewall> {
  const parts = (await shell.run('list its firewall rules', SCRIPT)).split('\f');
  const [routed = '', json = '', listed = '', viaNft = '', legacy = ''] = parts;
  try {
    if (parts.some((part) => Buffer.byteLength(part) >= LIMIT_MIB * 1024 ** 2))
      throw new Error(`it is larger than ${LIMIT_MIB} MiB`);
    if ([routed, json, legacy].some((part) => part.endsWith('failed\n'))) throw new Error('nft, iptables or ip fails');
    const routes = new Routes(routed);
    const native = readNftables(json, listed, routes);
    const ruleset = [
      ...withIptables(native, readIptables(viaNft, 'iptables', routes)),
      ...[...readIptables(legacy, 'iptables-legacy', routes).values()].flat(),
    ];
    if (json === '' && /incompatible|failed\n$/.test(viaNft)) throw new Error('the package nftables is not installed');
    return { ruleset, addresses: routes.addresses };
  } catch (error) {
    return { ruleset: [unreadable(`the ruleset cannot be read: ${reasonOf(error).split('\n')[0]}`)], addresses: [] };
  }
}

/** Both tools list the tables of iptables, but only iptables knows its own extensions, and only nft other chains. */
function withIptables(native: Map<string, BaseChain[]>, saved: Map<string, BaseChain[]>): BaseChain[] {
  const isOfIptables = ({ name }: BaseChain) => / (INPUT|PREROUTING)$/.test(name);
  const tables = new Map(native);
  for (const [table, chains] of saved)
    if (native.get(`ip ${table}`)?.every(isOfIptables) ?? true) tables.set(`ip ${table}`, chains);
  return [...tables.values()].flat();
}
