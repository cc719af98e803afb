// What root can read of an environment's nodes on their servers, without its store.
import * as z from 'zod';
import { type HostShell, nodesOnHost } from '../../../drivers/index.js';
import {
  certificatesIn,
  digestOf,
  type Host,
  hasPortBlock,
  type IdentityDocument,
  identityDocument,
  type RuntimeConfiguration,
  runtimeConfiguration,
  servicesLayout,
} from '../../../schema/index.js';

/** A node on its server's own address. Nothing in it is secret. */
export interface FoundNode {
  readonly host: Host;
  readonly identity: IdentityDocument;
  /** ID of its environment; null until a deploy has finished. */
  readonly mark: string | null;
  /** Seconds since the epoch. */
  readonly created: number;
  /** Null for a node that no deploy has configured. */
  readonly configuration: RuntimeConfiguration | null;
  /** How many failovers to non-voters its data has been through. */
  readonly takeovers: number;
  /** Its certificate, and the CAs of nodes that it trusts (PEM); empty before it is enrolled. */
  readonly certificate: string;
  readonly authorities: string;
}

const agentState = z.object({
  configuration: runtimeConfiguration.nullable().default(null),
  takeovers: z.number().default(0),
});

/** The nodes of this environment on a server. Changes nothing. */
export async function findNodes(shell: HostShell, environment: string): Promise<FoundNode[]> {
  const own = (await nodesOnHost(shell)).filter((one) => one.environment === environment && hasPortBlock(one.address));
  const found = own.map(async ({ id, identity: mark }) => {
    const { identity: file } = servicesLayout(`${environment}-${id}`);
    const [created, json = ''] = (await shell.run(`read ${id}`, `stat -c %Y ${file}; cat ${file}`)).split('\n');
    const identity = identityDocument.parse(JSON.parse(json));
    const read = (name: string) => readNodeFile(shell, identity, name);
    return {
      ...{ host: shell.host, identity, mark, created: Number(created) },
      ...agentState.parse(JSON.parse((await read('config/agent.json')) || '{}')),
      certificate: await read('engine/node.crt'),
      authorities: await read('engine/server-ca.pem'),
    };
  });
  return await Promise.all(found);
}

/** A file of the node's agent; empty if there is none. The agent owns the directory, so a link is not followed. */
export async function readNodeFile(shell: HostShell, node: IdentityDocument, name: string): Promise<string> {
  const file = `${servicesLayout(`${node.environment}-${node.machine_id}`).home}/${name}`;
  return await shell.run(`read ${file}`, `[ ! -e ${file} ] || dd if=${file} iflag=nofollow,nonblock status=none`);
}

/** The node with the configuration of the last deploy. During an upgrade, older ones have another release. */
export function newestConfigured(nodes: readonly FoundNode[]) {
  const configured = nodes.flatMap(({ configuration, ...node }) => (configuration ? { ...node, configuration } : []));
  return configured.toSorted((a, b) => a.created - b.created).at(-1);
}

/** The CAs (PEM) that all enrolled nodes trust. Clients will get them, so one node must not be able to add another. */
export function commonAuthorities(nodes: readonly FoundNode[]): string[] {
  const enrolled = nodes.filter(({ certificate }) => certificate !== '');
  const [first = [], ...others] = enrolled.map(({ authorities }) => certificatesIn(authorities).map(String));
  return first.filter((one) => others.every((trusted) => trusted.includes(one)));
}

/** Equal for two nodes that a stack declares alike. The operators' key is new in a rebuilt store, and no node uses it. */
export function digestOfIdentity({ access, ...identity }: IdentityDocument): string {
  return digestOf({ ...identity, access: { ...access, operator_key: '' } });
}

/** Whether these are all members of a cluster. */
export function isWholeCluster(nodes: readonly FoundNode[]): boolean {
  const members = newestConfigured(nodes)?.configuration.peers ?? [];
  return members.length > 0 && members.every(({ id }) => nodes.some(({ identity }) => identity.machine_id === id));
}

const withKeys = z.array(z.object({ certificate: z.string() })).min(1);

/** Whether these are exactly the trusted CAs. @param authorities as `FileSigner.serverAuthorities` returns them */
export function areKeysOf(authorities: unknown, trusted: readonly string[]): boolean {
  const own = withKeys.safeParse(authorities).data?.flatMap(({ certificate }) => certificatesIn(certificate)[0] ?? []);
  return own?.length === trusted.length && own.every((one) => trusted.includes(String(one)));
}
