import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { writeDurably } from '../../lib/atomic-file.js';
import { trustCas } from '../../lib/trusted-cas.js';
import { openBucket } from '../../object-storage/open.js';
import {
  ENGINE_VARIABLES,
  HOST_KEY_ON_CONSOLE,
  type IdentityDocument,
  identityDocument,
  MACHINE_RUN,
  MACHINE_USERS,
  reasonOf,
  SERVICE_HOME,
  SERVICE_UNIT_FILE,
  type ServiceSeed,
  serviceSeed,
  variablesOfProxy,
} from '../../protocol/index.js';
import { cloudOf } from '../cloud.js';
import { balancerRules, virtualIpRules } from '../entry/packet-filter.js';
import { machineHome } from '../home.js';
import { awaitKeyAccess } from './key-access.js';
import { identityFromPlatform } from './metadata.js';
import { networkRules, PUBLIC, ROOT_ENVIRONMENT } from './networks.js';
import { downloadService } from './service.js';

const HOST_KEY = '/etc/ssh/ssh_host_ed25519_key';
const CONSOLE = '/dev/console';
const PUBLIC_DIR = 0o755;
const ATTEMPTS = 4;

/**
 * Prepares a machine, as root, before its services start: creates its SSH host key and its identity at the first boot,
 * opens the packet filter to the networks that may connect, and starts keepalived if the cluster has a virtual IP address.
 * The service's machine installs the service instead.
 */
export async function prepareMachine(): Promise<void> {
  if (!existsSync(HOST_KEY)) run('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', '', '-f', HOST_KEY]);
  showHostKey();
  if (existsSync(SERVICE_UNIT_FILE)) return;
  const identity = await identityKeptIn(machineHome().identity);
  if (identity.role === 'service') return await installService(identity);
  filter(identity.access ? networkRules(identity.access) : []);
  shareVirtualIp(identity);
  filter([...balancerRules(identity), ...(cloudOf(identity)?.rules ?? [])]);
  tellEngine(identity);
}

/** A step of a server's set-up: waits until the cloud lets the engine use this key. */
export async function awaitKey(key: string): Promise<void> {
  const identity = await identityKeptIn(machineHome().identity);
  const check = identity.role !== 'service' && cloudOf(identity)?.mayUseKey;
  if (check) process.stdout.write(`${await awaitKeyAccess(check, key)}\n`);
}

/**
 * The machine's identity. It is read from the platform once and then kept in this file.
 *
 * @param file in a directory where only root can write, because its content opens the packet filter
 */
export async function identityKeptIn(
  file: string,
  ask: typeof identityFromPlatform = identityFromPlatform,
): ReturnType<typeof identityFromPlatform> {
  mkdirSync(dirname(file), { recursive: true, mode: PUBLIC_DIR });
  if (!existsSync(file)) writeDurably(file, JSON.stringify(await ask()), PUBLIC);
  return identityDocument.or(serviceSeed).parse(JSON.parse(readFileSync(file, 'utf8')));
}

/** The unit comes last, because it marks the installation as complete. The packet filter stays closed. */
async function installService({ bucket, region, proxy, ca_certificates }: ServiceSeed): Promise<void> {
  if (proxy) Object.assign(process.env, variablesOfProxy(proxy));
  trustCas(ca_certificates ?? undefined);
  const files = openBucket({ bucket, region, endpoint: null, credentials_file: null }, ATTEMPTS);
  const unit = await downloadService(files, SERVICE_HOME).finally(() => files.close());
  run('chown', ['-R', MACHINE_USERS.agent, SERVICE_HOME]);
  run('sync', []);
  writeDurably(SERVICE_UNIT_FILE, unit, PUBLIC);
  run('systemctl', ['enable', '--now', '--no-block', SERVICE_UNIT_FILE]);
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
