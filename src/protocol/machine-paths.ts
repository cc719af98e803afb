/** Where the programs are in a baked image: engine, agent, Node. */
export const MACHINE_PROGRAM = '/usr/lib/quorate';
/** Where a machine keeps its own data: keys, storage, runtime configuration. */
export const MACHINE_HOME = '/var/lib/quorate';
/**
 * A machine's identity. Everybody can read it, but only root can write it, because the packet filter is opened by it.
 */
export const MACHINE_IDENTITY = '/etc/quorate/identity.json';
/** Where a machine keeps files until its next boot. To an operator's SSH session this is the root directory. */
export const MACHINE_RUN = '/run/quorate';
/** A ramfs with the keys of a peer seal. It is outside of {@link MACHINE_RUN}, which the engine cannot see. */
export const MACHINE_KEYS = '/run/quorate-keys';
/** Directory of the nodes that run as services of an existing server. It is removed with the last one. */
export const SERVICES_HOME = '/var/lib/quorate-services';

/** Where a node that systemd runs has its files. */
export interface MachineLayout {
  readonly program: string;
  readonly home: string;
  readonly identity: string;
  readonly run: string;
  readonly keys: string;
  /** The socket through which the agent has a few fixed things done as root. */
  readonly verbs: string;
}

/** The layout on a machine that runs nothing but its node. */
export const MACHINE_LAYOUT: MachineLayout = {
  program: MACHINE_PROGRAM,
  home: MACHINE_HOME,
  identity: MACHINE_IDENTITY,
  run: MACHINE_RUN,
  keys: MACHINE_KEYS,
  verbs: '/run/quorate-verbs.sock',
};

/** The layout of a node that runs as services of an existing server. @param name `ENVIRONMENT-ID` */
export function servicesLayout(name: string): MachineLayout & { readonly root: string; readonly runtime: string } {
  const [root, runtime] = [`${SERVICES_HOME}/${name}`, `/run/quorate-${name}`];
  return {
    root,
    runtime,
    program: `${root}/image`,
    home: `${root}/home`,
    identity: `${root}/identity.json`,
    run: `${runtime}/run`,
    keys: `${runtime}/keys`,
    verbs: `${runtime}/verbs/verbs.sock`,
  };
}

/** The agent writes 0 to this file while its node takes traffic, else 1. keepalived or the packet filter follows it. */
export function asideFile({ run }: MachineLayout): string {
  return `${run}/agent/aside`;
}

/** The first line that the tunnel of a server writes. Whatever comes before it is from the login. */
export const TUNNEL_GREETING = 'quorate-tunnel 1\n';
/** The tunnel's program, in an image. */
export const TUNNEL_PROGRAM = 'agent/tunnel.cjs';
/**
 * Redirected clients reach the engine from this address. Only the machine itself can use it, and on a server that
 * runs more than the node, only the agent's user. So the engine believes who they are.
 */
export const REDIRECTED_FROM = '127.0.0.2';
/** Memory that every user of a Linux computer may write files to. */
export const SHARED_MEMORY = '/dev/shm';
/** The agent's socket, below {@link MACHINE_RUN}: the only thing that an operator's session can reach. */
export const AGENT_SOCKET = '/agent/agent.sock';
/** The target of a CONNECT request that asks an agent for a connection to its engine. */
export const ENGINE_RELAY = 'engine:8200';
/** What a machine writes on its console before its public SSH host key, so that a deploy finds the key and pins it. */
export const HOST_KEY_ON_CONSOLE = 'quorate host key: ';
/**
 * Loopback port on which the agent gives the engine its AWS credentials. The packet filter lets nobody else connect.
 */
export const CREDENTIALS_PORT = 8203;
/** File with the engine's environment variables, below {@link MACHINE_RUN}. */
export const ENGINE_VARIABLES = 'engine.variables';
/** Address of the metadata service, the same on every cloud. A machine also gets its credentials there. */
export const METADATA_ADDRESS = '169.254.169.254';
/** On Azure, the address of a machine's host: its DHCP and DNS server, and the source of health probes. */
export const AZURE_HOST = '168.63.129.16';
/** Header of `/ready`: for how many milliseconds the load balancer of a cloud has found the node ready. */
export const BALANCER_HEADER = 'x-quorate-balancer-ms';
/** Header of `/ready` on the active node, unless the stack wants clients at standbys. */
export const PREFERRED_HEADER = 'x-quorate-preferred';
/** Users on a machine: one runs the engine, one runs the agent, and operators log in as the third. */
export const MACHINE_USERS = {
  engine: 'quorate-engine',
  agent: 'quorate-agent',
  operator: 'quorate-operator',
} as const;
