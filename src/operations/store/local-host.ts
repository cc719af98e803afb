// Whether the host that runs the command is one of the stack's servers.
import { lookup } from 'node:dns/promises';
import { readdir, readFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { destinationOf } from '../../channel/index.js';
import { keyIn, nodeAmong } from './separation.js';
import type { Server } from './stack.js';

/** What identifies the local host. */
export interface LocalHost {
  readonly addresses: readonly string[];
  /** Public keys of its SSH server. */
  readonly hostKeys: readonly string[];
  /** Names of its systemd units. */
  readonly units: readonly string[];
}

export async function localHost(etc = '/etc'): Promise<LocalHost> {
  const names = (directory: string) => readdir(join(etc, directory)).catch((): string[] => []);
  const files = (await names('ssh')).filter((name) => /^ssh_host_.+_key\.pub$/.test(name));
  const keys = await Promise.all(files.map((name) => readFile(join(etc, 'ssh', name), 'utf8').catch(() => '')));
  return {
    addresses: Object.values(networkInterfaces()).flatMap((card) => card?.map(({ address }) => address) ?? []),
    hostKeys: keys.map((key) => keyIn(key.trim())),
    units: await names('systemd/system'),
  };
}

/** A clause that shows that the local host is one of the environment's; undefined if it is not. Contacts no server. */
export async function asClusterHost(local: LocalHost, name: string, hosts: readonly Server[], projectDir: string) {
  const node = hosts.length > 0 && nodeAmong(name, local.units);
  if (node) return `runs its node ${node}`;
  const matches = await Promise.all(hosts.map((host) => isLocal(local, host, projectDir)));
  const host = hosts[matches.indexOf(true)];
  return host && `is its host ${host.address}`;
}

/** Behind a jump host, or on a forwarded port, an address of the local host may lead to another server. */
export async function isLocal(
  local: LocalHost,
  { address, hostKey, port }: Server,
  projectDir: string,
): Promise<boolean> {
  if (hostKey) return local.hostKeys.includes(keyIn(hostKey));
  const host = { address, user: null, port: port ?? null, host_key: null, identity_file: null };
  const settings = (await destinationOf(host, projectDir).catch(() => undefined))?.settings;
  if (settings?.has('proxyjump') || settings?.has('proxycommand')) return false;
  if (Number(settings?.get('port') ?? port ?? 22) !== 22) return false;
  const resolved = await lookup(settings?.get('hostname') ?? address, { all: true }).catch(() => []);
  // Debian resolves a host's own name to 127.0.1.1.
  return resolved.some((one) => [...local.addresses, '127.0.1.1'].includes(one.address));
}
