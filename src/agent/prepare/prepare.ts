import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { writeDurably } from '../../lib/atomic-file.js';
import {
  ENGINE_VARIABLES,
  HOST_KEY_ON_CONSOLE,
  type IdentityDocument,
  identityDocument,
  MACHINE_RUN,
  reasonOf,
} from '../../protocol/index.js';
import { cloudOf } from '../cloud.js';
import { balancerRules, virtualIpRules } from '../entry/packet-filter.js';
import { machineHome } from '../home.js';
import { awaitKeyAccess } from './key-access.js';
import { identityFromPlatform } from './metadata.js';
import { networkRules, PUBLIC, ROOT_ENVIRONMENT } from './networks.js';

const HOST_KEY = '/etc/ssh/ssh_host_ed25519_key';
const CONSOLE = '/dev/console';
const PUBLIC_DIR = 0o755;

/**
 * Prepares a machine, as root, before its services start: creates its SSH host key and its identity at the first boot,
 * opens the packet filter to the networks that may connect, and starts keepalived if the cluster has a virtual IP address.
 */
export async function prepareMachine(): Promise<void> {
  if (!existsSync(HOST_KEY)) run('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', '', '-f', HOST_KEY]);
  showHostKey();
  const identity = await identityKeptIn(machineHome().identity);
  filter(identity.access ? networkRules(identity.access) : []);
  shareVirtualIp(identity);
  filter([...balancerRules(identity), ...(cloudOf(identity)?.rules ?? [])]);
  tellEngine(identity);
}

/** A step of a server's set-up: waits until the cloud lets the engine use this key. */
export async function awaitKey(key: string): Promise<void> {
  const check = cloudOf(await identityKeptIn(machineHome().identity))?.mayUseKey;
  if (check) process.stdout.write(`${await awaitKeyAccess(check, key)}\n`);
}

/**
 * The machine's identity. It is read from the platform once and then kept in this file.
 *
 * @param file in a directory where only root can write, because its content opens the packet filter
 */
export async function identityKeptIn(
  file: string,
  ask: () => Promise<IdentityDocument> = identityFromPlatform,
): Promise<IdentityDocument> {
  mkdirSync(dirname(file), { recursive: true, mode: PUBLIC_DIR });
  if (!existsSync(file)) writeDurably(file, JSON.stringify(await ask()), PUBLIC);
  return identityDocument.parse(JSON.parse(readFileSync(file, 'utf8')));
}

/** In a cloud, makes the engine get its credentials from the agent, through variables that the cloud's libraries know. */
function tellEngine(identity: IdentityDocument): void {
  const variables = cloudOf(identity)?.variables;
  if (!variables) return;
  const lines = Object.entries(variables).map(([name, value]) => `${name}=${value}\n`);
  writeFileSync(join(MACHINE_RUN, ENGINE_VARIABLES), lines.join(''), { mode: PUBLIC });
}

/**
 * Writes the public host key to the console, where a deploy reads it. Only the machine can write there and only its
 * owner can read it, so the key tells this machine from a stranger's.
 */
function showHostKey(): void {
  const line = `${HOST_KEY_ON_CONSOLE}${readFileSync(`${HOST_KEY}.pub`, 'utf8').trim()}\n`;
  try {
    writeFileSync(CONSOLE, line);
  } catch (error) {
    // The local platform needs no console: its driver reads the key from the machine's root file system.
    process.stderr.write(`no console: ${reasonOf(error)}\n`);
  }
}

function shareVirtualIp({ virtual_ip: virtualIp, address }: IdentityDocument): void {
  // For the machine's own address the rules would shut its operators out.
  if (!virtualIp || virtualIp.address === address) return;
  filter(virtualIpRules(virtualIp, address));
  // The service starts after this one, so waiting for it would never end.
  run('systemctl', ['start', '--no-block', 'quorate-entry.service']);
}

/** As an argument: the `nft` of Ubuntu 24.04 refuses a socket as its input, which the pipes of Node.js are. */
function filter(commands: readonly string[]): void {
  if (commands.length > 0) run('nft', [commands.join('\n')]);
}

function run(program: string, args: readonly string[]): void {
  execFileSync(program, args, {
    env: ROOT_ENVIRONMENT,
    stdio: ['ignore', 'inherit', 'inherit'],
  });
}
