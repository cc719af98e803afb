// A server that the stack lists under another name keeps its node.
import type { Hosting } from '../platforms/index.js';
import { type Host, hasPortBlock, QuorateError } from '../schema/index.js';
import type { ConfigOf, quorateHostedMachine, StateOf } from '../schema/resources/index.js';

type Attributes = (typeof quorateHostedMachine)['attributes'];
type Prior = Pick<StateOf<Attributes>, 'id' | 'environment' | 'host' | 'login' | 'address'>;

/** Without its comment. */
const keyOf = ({ host_key }: Prior['login']) => host_key?.split(' ')[1];

/**
 * Whether the stack still means the machine's server. A server is identified by its own address and its host key; that
 * of a container by its host key alone, because another server can take over the container's address.
 */
export function isSameServer(
  prior: Prior,
  { host, login, node_addresses }: Pick<ConfigOf<Attributes>, 'host' | 'login' | 'node_addresses'>,
): boolean {
  if (host === prior.host) return true;
  if (!node_addresses.includes(prior.address)) return false;
  const [before, after] = [keyOf(prior.login), keyOf(login)];
  return before !== undefined && after !== undefined ? before === after : hasPortBlock(prior.address);
}

/**
 * Checks that a new name leads to the machine's server. On any other, the machine would count as gone while it runs.
 *
 * @throws QuorateError `QRT-HOST-RENAMED`; also those of the login
 */
export async function assertRenamed(hosting: Hosting, prior: Prior, host: Host, signal: AbortSignal): Promise<void> {
  if (host.address === prior.host || (await hosting.isOn(prior.id, host, signal))) return;
  throw new QuorateError(
    'QRT-HOST-RENAMED',
    `${host.address} has the node address of ${prior.host} in the stack, but is another server: it has no node ${prior.id}`,
    `Correct its \`address\` or \`privateAddress\`. If it replaces a dead server, first run \`quorate node remove ${prior.environment} ${prior.id} --lost\`.`,
  );
}
