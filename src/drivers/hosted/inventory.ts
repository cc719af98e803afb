// What a server really has of an environment, whatever the store records.
import { MACHINE_HOME, SERVICES_HOME } from '../../schema/index.js';
import type { HostProblem } from './host-problem.js';
import { LIST_NODES, type NodeOnHost, nodesIn } from './node.js';
import type { HostShell } from './shell.js';
import { HOSTED } from './unit.js';
import { accountCommands, findMisowned, findUsers } from './users.js';

/** The result of one look at a server. All ids are those of nodes. */
export interface Inventory {
  readonly bootId: string;
  /** Its IPv4 addresses. */
  readonly addresses: readonly string[];
  /** The nodes whose files it has. */
  readonly nodes: readonly NodeOnHost[];
  /** The nodes whose main unit it has. */
  readonly units: readonly string[];
  /** The nodes that have a database. */
  readonly withData: readonly string[];
  /** The nodes whose files belong to other users. */
  readonly misowned: readonly string[];
  /** User IDs without an account or without a group. */
  readonly unnamed: readonly { readonly id: string; readonly user: string }[];
  /** Configuration files of nftables that contain the table of a node. */
  readonly savedTables: readonly string[];
  /** Whether fapolicyd enforces rules of which none mentions Quorate's directories. */
  readonly isAllowlisted: boolean;
  /** Whether its processes have waited for memory for a tenth of the last ten seconds, or it has less than 2 % left. */
  readonly lacksMemory: boolean;
}

const TABLE = '^table inet quorate-';

function scriptFor(environment: string): string {
  return `echo "boot $(cat /proc/sys/kernel/random/boot_id)"
ip -4 -o address | sed -n 's,.* inet \\([0-9.]*\\).*,address \\1,p'
grep -Eqs '^some avg10=[0-9]{2}' /proc/pressure/memory && echo memory stalls
awk '/^MemTotal:/ { total = $2 } /^MemAvailable:/ && $2 < total / 50 { print "memory low" }' /proc/meminfo
${LIST_NODES}
for file in /etc/systemd/system/quorate-${environment}-*.service; do
  file=\${file#*/quorate-${environment}-}
  echo "unit \${file%.service}"
done
for root in ${SERVICES_HOME}/${environment}-* ${HOSTED}/${environment}-*; do
  # A pattern without a match would stand for the units of all nodes.
  [ -e "$root" ] || continue
  id=\${root##*/}
  id=\${id#${environment}-}
  if [ -e "$root/home/data/vault.db" ] || [ -e "$root/upper${MACHINE_HOME}/data/vault.db" ]; then echo "data $id"; fi
  ${findUsers(`quorate-${environment}-$id`)}
  [ -n "$agent" ] || continue
  [ -z "$(${findMisowned('$root/home')})" ] || echo "misowned $id"
  for user in $agent $engine; do
    { getent passwd $user && getent group $user; } > /dev/null || echo "unnamed $id $user"
  done
done
grep -Rls '${TABLE}' /etc/nftables.conf /etc/sysconfig/nftables.conf /etc/nftables /etc/nftables.d | sed 's/^/saved /'
if [ -d /etc/fapolicyd ] && systemctl --quiet is-active fapolicyd.service; then
  grep -Eqs '^ *permissive *= *1' /etc/fapolicyd/fapolicyd.conf || grep -rqsF /var/lib/quorate- /etc/fapolicyd || echo fapolicyd enforces
fi`;
}

/** Changes nothing on the server. @throws QuorateError of {@link HostShell.run} */
export async function readInventory(shell: Pick<HostShell, 'run'>, environment: string): Promise<Inventory> {
  const output = await shell.run('list its nodes', scriptFor(environment));
  const all = (kind: string) => [...output.matchAll(new RegExp(`^${kind} (.+)$`, 'gm'))].map(([, rest = '']) => rest);
  return {
    bootId: all('boot').join(),
    addresses: all('address'),
    nodes: nodesIn(output).filter((node) => node.environment === environment),
    units: all('unit'),
    withData: all('data'),
    misowned: all('misowned'),
    unnamed: all('unnamed').map((line) => {
      const [id = '', user = ''] = line.split(' ');
      return { id, user };
    }),
    savedTables: all('saved'),
    isAllowlisted: all('fapolicyd').length > 0,
    lacksMemory: all('memory').length > 0,
  };
}

/** A node's table belongs to its own `nft` process, and the kernel rejects a whole file that touches it. */
export function savedTableRisks({ savedTables }: Inventory): HostProblem[] {
  return savedTables.map((file) => ({
    problem: `${file} contains the table of a node: nftables cannot load that file while the node runs, and a restart of nftables leaves the server without its own firewall`,
    fix: `Remove the table, and load the file again if nftables has failed. As root: sed -i '/${TABLE}/,/^}/d' ${file}`,
  }));
}

/** Null unless fapolicyd would deny the binaries of a node. */
export function allowlistRisk({ isAllowlisted }: Inventory): HostProblem | null {
  if (!isAllowlisted) return null;
  return {
    problem: 'fapolicyd has no rule for the binaries of nodes, which belong to no package',
    fix: `As root: echo 'allow perm=any all : dir=${SERVICES_HOME}/' > /etc/fapolicyd/rules.d/35-quorate.rules && fagenrules --load`,
  };
}

/** Null if the users of all nodes have accounts. */
export function unnamedUsersRisk({ unnamed }: Inventory, environment: string): HostProblem | null {
  if (unnamed.length === 0) return null;
  const commands = unnamed.flatMap(({ id, user }) => accountCommands(`quorate-${environment}-${id}`, user));
  return {
    problem: `the user IDs ${unnamed.map(({ user }) => user).join(', ')} of its nodes have no accounts, so a hardening run may give their files to root`,
    fix: `Add the accounts, and exempt them from whatever removes unknown ones. As root:\n${commands.join('\n')}`,
  };
}
