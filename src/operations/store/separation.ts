// The keys in a store open the cluster's snapshots and operate it. So they are kept apart from its data and its state.
import { lookup } from 'node:dns/promises';
import { destinationOf } from '../../channel/index.js';
import { QuorateError } from '../../schema/index.js';
import {
  type BucketLocation,
  directoryAt,
  isOnServer,
  type SshLocation,
  type StoreLocation,
} from '../../state/index.js';
import type { DataLocations, Server } from './stack.js';

/** Where an environment's store and state are, or are to be. */
interface Locations {
  readonly name: string;
  readonly projectDir: string;
  readonly store: StoreLocation;
  readonly state: StoreLocation | undefined;
}

/** Prints the server's public host keys, and the units of its nodes. */
const DESCRIBE = `cat /etc/ssh/ssh_host_*_key.pub 2>/dev/null
ls /etc/systemd/system 2>/dev/null | grep ^quorate-; true`;

/**
 * Why the store must not be at this location; null when it may. Servers are compared by name, SSH alias, address and
 * host key, and the store's server is asked whether it runs a node.
 *
 * @throws QuorateError `QRT-STORE` when the store's server cannot be asked
 */
export async function separationProblem(at: Locations, uses: DataLocations): Promise<QuorateError | null> {
  const { name, store, state } = at;
  if (state !== undefined && isReadWith(store, state)) return besideState(name, store);
  // Secrets Manager has the keys.
  if (!isOnServer(store) && store.secrets_prefix !== null) return null;
  const { hosts, copies } = uses;
  if (!isOnServer(store) && copies?.bucket === store.bucket && hostIn(copies.endpoint) === hostIn(store.endpoint)) {
    return exposed(name, `the bucket ${store.bucket} receives the copies of its snapshots`);
  }
  const address = isOnServer(store) ? store.ssh : hostIn(store.endpoint);
  if (address === undefined || (!isOnServer(store) && store.service)) return null;
  const said = isOnServer(store) ? await describe(store) : [];
  const own = new Set([...(await namesOf({ address }, at.projectDir)), ...said.map(keyIn)]);
  const isSame = async (server: Server) => (await namesOf(server, at.projectDir)).some((one) => own.has(one));

  const node = nodeAmong(name, said);
  if (node) return exposed(name, `${address} runs its node ${node}`);
  for (const host of hosts) if (await isSame(host)) return exposed(name, `${address} is its host ${host.address}`);
  // Another bucket of the same storage has its own permissions. A server's root reads all its directories.
  const receiver = copies?.sftp?.host ?? (isOnServer(store) ? hostIn(copies?.endpoint) : undefined);
  if (receiver === undefined || !(await isSame({ address: receiver, hostKey: copies?.sftp?.host_key }))) return null;
  return exposed(name, `${address} receives the copies of its snapshots`);
}

/** The node of this environment that one of these systemd units runs. */
export function nodeAmong(name: string, units: readonly string[]): string | undefined {
  return new RegExp(`^quorate-${name}-([a-z]{1,2}-[a-z0-9]{8})\\.service$`, 'm').exec(units.join('\n'))?.[1];
}

/** Whether whoever may read the state can read the keys as well. */
function isReadWith(store: StoreLocation, state: StoreLocation): boolean {
  if (isOnServer(store) && isOnServer(state)) {
    const isWithin = (inner: SshLocation, outer: SshLocation) =>
      `${inner.directory}/`.startsWith(`${outer.directory}/`);
    return store.ssh === state.ssh && (isWithin(store, state) || isWithin(state, store));
  }
  if (isOnServer(store) || isOnServer(state)) return false;
  return store.secrets_prefix === null && isSameBucket(store, state);
}

function isSameBucket(one: BucketLocation, other: BucketLocation): boolean {
  return one.bucket === other.bucket && hostIn(one.endpoint) === hostIn(other.endpoint);
}

async function describe(store: SshLocation): Promise<readonly string[]> {
  const directory = directoryAt(store);
  try {
    return await directory.inspect(DESCRIBE);
  } finally {
    await directory.close();
  }
}

/** All that identifies a server. Loopback addresses do not: behind a jump host or a tunnel they are other servers. */
async function namesOf({ address, hostKey }: Server, project: string): Promise<readonly string[]> {
  const host = { address, user: null, port: null, host_key: null, identity_file: null };
  const configured = await destinationOf(host, project).catch(() => undefined);
  const name = configured?.settings.get('hostname') ?? address;
  const resolved = await lookup(name, { all: true }).catch(() => []);
  const others = [name, ...resolved.map((one) => one.address)].filter((one) => !/^(127\.|::1$|localhost$)/.test(one));
  return [address.toLowerCase(), ...others, ...(hostKey ? [keyIn(hostKey)] : [])];
}

/** A public key without its comment. */
export function keyIn(line: string): string {
  return line.split(' ', 2).join(' ');
}

function hostIn(url: string | null | undefined): string | undefined {
  return url && URL.canParse(url) ? new URL(url).hostname : undefined;
}

function exposed(name: string, evidence: string): QuorateError {
  return new QuorateError(
    'QRT-STORE-EXPOSED',
    `the store of ${name} must be apart from the cluster's data, and ${evidence}: whoever has both can read every secret, and one failure would lose both`,
    `Use a server or a bucket that has neither nodes nor snapshots of ${name}: change the stack, or give \`quorate store move ${name}\` another destination.`,
  );
}

function besideState(name: string, store: StoreLocation): QuorateError {
  return new QuorateError(
    'QRT-KEYS-BESIDE-STATE',
    `the keys of ${name} and its Terraform state must not share ${isOnServer(store) ? store.directory : `the bucket ${store.bucket}`}: whoever reads the state could operate the cluster`,
    isOnServer(store) ? 'Give each its own directory.' : 'Specify another bucket with --state-bucket.',
  );
}
