// Whether servers can connect to each other's nodes. A firewall that rejects answers like a closed port, so a refused
// connection counts only where something listens. Ports that no node owns get a temporary listener.
import { blocksOn, hostPortOf, type PortName, servicesLayout } from '../../schema/index.js';
import { LOCK } from './node.js';
import type { HostShell } from './shell.js';

const MEMBER_PORTS: readonly PortName[] = ['api', 'cluster', 'probe', 'redirected', 'peers'];
const ANSWER_SECONDS = 3;
/** The listener exits by itself if the SSH connection is lost. */
const LISTEN_SECONDS = 30;
const LISTENER = 'systemd-socket-activate';
const LIST_LISTENERS = "ss -Hltn | awk '{ print $4 }'";

/** A server, and the IP address of its nodes. */
interface Server {
  readonly ip: string;
  readonly shell: Pick<HostShell, 'run'>;
}

const portsOf = (block: string) => MEMBER_PORTS.map((name) => hostPortOf(block, name));

/**
 * The IP addresses of the sources whose connections to the target's member ports are dropped or rejected. No node has
 * to run. Check one target at most once at a time, and add no node to it meanwhile.
 *
 * @param unstarted the address of a node on the target that will not start before this returns
 */
export async function blockedSources(
  target: Server,
  sources: readonly Server[],
  unstarted?: string,
): Promise<string[]> {
  const blocks = blocksOn(target.ip);
  const run = async (what: string, script: string) => (await target.shell.run(what, script)).trim().split('\n');
  const [pid = '', ...before] = await run('listen on the ports of nodes', listenScript(blocks, unstarted));
  const attempts = sources.map(({ shell }) => shell.run(`connect to ${target.ip}`, connectScript(blocks)));
  await Promise.allSettled(attempts);
  const after = await run('stop listening', stopScript(pid));
  const failures = await Promise.all(attempts);
  // A node's own table rejects a server that it has not admitted yet.
  const admits = (block: string, ip: string) =>
    before.every((line) => !line.startsWith(`node ${block} `) || line.split(/[ ,]+/).includes(ip));
  const isBlocked = ({ ip }: Server, index: number) => {
    const lines = failures[index]?.split('\n') ?? [];
    const isRejected = (port: string) => [before, after, lines].every((ports) => ports.includes(port));
    return lines.includes('blocked') || blocks.some((block) => admits(block, ip) && portsOf(block).some(isRejected));
  };
  return sources.filter(isBlocked).map(({ ip }) => ip);
}

/** Prints the listener's process ID, the members that each node's table has loaded, and all listening sockets. */
function listenScript(blocks: readonly string[], unstarted: string | undefined): string {
  const { identity } = servicesLayout('*');
  const free = blocks.map((block) => {
    const add = `set -- "$@" ${portsOf(block)
      .map((port) => `--listen=${port}`)
      .join(' ')}; last=${portsOf(block).at(-1)}`;
    return block === unstarted ? add : `grep -qsF '"${block}"' ${identity} || { ${add}; }`;
  });
  return `set --
${free.join('\n')}
if [ $# = 0 ]; then echo none; else
  timeout ${LISTEN_SECONDS} ${LISTENER} --accept "$@" true < /dev/null > /dev/null 2>&1 &
  echo $!
  while kill -0 $! 2>/dev/null && [ -z "$(ss -Hltn src $last)" ]; do sleep 0.05; done
fi
${LIST_LISTENERS}
(
${LOCK}
for block in ${blocks.filter((block) => block !== unstarted).join(' ')}; do
  for file in $(grep -lsF "\\"$block\\"" ${identity}); do echo "node $block $(cat "\${file%/*}/members" 2>/dev/null) ."; done
done
)`;
}

/** Prints the ports that refuse, and `blocked` for any other failure. */
function connectScript(blocks: readonly string[]): string {
  return `try() {
  error=$(timeout ${ANSWER_SECONDS} bash -c "exec 3<> /dev/tcp/\${1%:*}/\${1#*:}" 2>&1) ||
    case $error in *refused*) echo $1 ;; *) echo blocked ;; esac
}
for port in ${blocks.flatMap(portsOf).join(' ')}; do try $port & done
wait`;
}

/** Prints the listening sockets once more: a node may have stopped meanwhile, or the listener's time may have run out. */
function stopScript(pid: string): string {
  const runs = `grep -qs ${LISTENER} /proc/${pid}/cmdline`;
  return `${LIST_LISTENERS}
if ${runs}; then kill ${pid} || true; fi
while ${runs}; do sleep 0.05; done`;
}
