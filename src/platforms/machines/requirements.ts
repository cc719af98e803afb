import { isIPv4 } from 'node:net';
import { type Runner, runOn } from '../../image/index.js';
import { type Architecture, isWithin, QuorateError } from '../../schema/index.js';
import { SYSTEMS } from './recipe.js';

/** What a server says of itself. */
export interface Found {
  /** For example `debian 12`. */
  readonly system: string;
  /** As `dpkg` names it. */
  readonly architecture: string;
  /** The address from which it sees this host. */
  readonly caller: string;
  /** Its own IPv4 addresses. */
  readonly addresses: readonly string[];
}

const INSPECT = `. /etc/os-release
echo "$ID \${VERSION_ID:-}"
dpkg --print-architecture 2>/dev/null || uname -m
echo "\${SSH_CONNECTION%% *}"
hostname --all-ip-addresses`;

/** @param login not root's, because sudo drops the variable with the caller's address */
export async function inspectServer(login: Runner, signal: AbortSignal): Promise<Found> {
  const lines = (await runOn(login, 'report its system', INSPECT, signal)).split('\n');
  const [system = '', architecture = '', caller = '', own = ''] = lines.map((line) => line.trim());
  return { system, architecture, caller, addresses: own.split(' ').filter((address) => isIPv4(address)) };
}

/** What the stack expects of a server. */
interface Expected {
  readonly name: string;
  readonly address: string;
  readonly architecture: Architecture;
  readonly operators: readonly string[];
}

/**
 * Refuses a server that could not become a machine, or whose packet filter would shut this host out forever.
 *
 * @throws QuorateError `QRT-SERVER-UNFIT`
 */
export function assertFit(found: Found, { name, address, architecture, operators }: Expected): void {
  if (!SYSTEMS.some((system) => system === found.system)) {
    throw unfit(`${name} runs ${found.system}; expected ${SYSTEMS.join(', ')}`, 'Give the server one of these images.');
  }
  if (found.architecture !== architecture) {
    throw unfit(
      `${name} has the architecture ${found.architecture}, and the image is for ${architecture}`,
      'Set `architecture` of Platform.machines, or use another type of server.',
    );
  }
  if (!found.addresses.includes(address)) {
    throw unfit(
      `${name} is reached on ${address}, and its own addresses are ${found.addresses.join(', ')}: its engine could not listen there`,
      'Return one of its own as `address`, not a floating or translated one, and deploy from a computer that reaches it.',
    );
  }
  if (!isWithin(found.caller, operators)) {
    throw unfit(
      `${name} sees this host as ${found.caller}, and would only admit operators from ${operators.join(', ')}`,
      `Specify the network in Platform.machines: operators: ['${found.caller}/32'].`,
    );
  }
}

/** @throws QuorateError `QRT-SERVER-UNFIT` unless other members can reach a machine on this address */
export function assertAddress(name: string, address: string, members: readonly string[]): void {
  if (!isIPv4(address)) {
    throw unfit(
      `the address of ${name} is "${address}"; expected an IPv4 address, without a prefix length`,
      "Return the provider's attribute with the server's address as `address`. Some providers only know it with a guest agent.",
    );
  }
  if (isWithin(address, members)) return;
  throw unfit(
    `${name} has the address ${address}, and machines would only admit members from ${members.join(', ')}`,
    "Return the server's address in a private network as `address`, or list its network in Platform.machines: members: ['…'].",
  );
}

function unfit(message: string, fix: string): QuorateError {
  return new QuorateError('QRT-SERVER-UNFIT', message, `Nothing on it was changed. ${fix}`);
}
