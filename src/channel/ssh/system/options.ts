import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { homedir, userInfo } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { hexSha256, runtimeDirectory, socketPath, writeFileAtomically } from '../../../lib/index.js';
import { type Host, isService, reasonOf } from '../../../schema/index.js';
import { cannotLogIn } from './failure.js';

/** The files that OpenSSH tries, below `~/.ssh`. */
const DEFAULT_KEYS = ['id_rsa', 'id_ecdsa', 'id_ecdsa_sk', 'id_ed25519', 'id_ed25519_sk'];
const PINNED_NAME = 'quorate-pinned';

/** What no configuration may change. A silent server is given up after 10 s. */
const FIXED = [
  'ForwardAgent=no',
  'ForwardX11=no',
  'ClearAllForwardings=yes',
  'Tunnel=no',
  'RequestTTY=no',
  'EscapeChar=none',
  'RemoteCommand=none',
  'PermitLocalCommand=no',
  'ServerAliveInterval=2',
  'ServerAliveCountMax=4',
];

/** Not every release knows these, so each is set only if `ssh -G` prints it. */
const FIXED_IF_KNOWN = ['SessionType=default', 'StdinNull=no', 'ForkAfterAuthentication=no'];
const PINNED_IF_KNOWN = ['KnownHostsCommand=none', 'GSSAPIKeyExchange=no'];

/** How the system's `ssh` is called for one server. */
export interface Destination {
  readonly host: Host;
  /** Absolute path of the host's `identity_file`. */
  readonly identityFile: string | null;
  /** The control socket. Its name is a hash of everything that determines the login. */
  readonly socket: string;
  /** Working directory of `ssh`. Our own files are given relative to it, which leaves nothing in them to expand. */
  readonly directory: string;
  /** The arguments, which end with the server. `ssh` uses the first value of an option, so additions go in front. */
  readonly args: readonly string[];
  /** The operator's configuration for this server, as `ssh -G` prints it. */
  readonly settings: ReadonlyMap<string, string>;
}

/**
 * Reads the operator's configuration for a server, and writes the files that `ssh` needs. Connects to nothing.
 *
 * @throws QuorateError `QRT-HOST-LOGIN` when `ssh` is missing or rejects its configuration; `QRT-RUNTIME-DIR`
 */
export async function destinationOf(host: Host, project: string, signal?: AbortSignal): Promise<Destination> {
  const { address, host_key: pinned } = host;
  // The service has its own login, which is in its SSH configuration.
  const {
    user,
    port,
    identity_file: named,
  } = isService(process.env) ? { user: null, port: null, identity_file: null } : host;
  const directory = await runtimeDirectory();
  const identityFile = named && (named.startsWith('~/') ? join(homedir(), named.slice(2)) : resolve(project, named));
  if (identityFile !== null && /\$\{|[\n\r\0]/.test(identityFile)) {
    const fix = 'Rename the file or its directory.';
    throw cannotLogIn(host, `ssh cannot read a key whose path contains "\${" or a line break: ${identityFile}`, fix);
  }
  const server = [
    ...(homedir() === homeOfAccount(host) ? [] : ['-F', await runtimeFile(directory, 'conf', homeConfiguration())]),
    ...flags(identityFile === null ? [] : [`IdentityFile=${pathValue(identityFile)}`]),
    ...(user === null ? [] : ['-l', user]),
    ...(port === null ? [] : ['-p', String(port)]),
    '--',
    address,
  ];
  const printed = await promisify(execFile)('ssh', ['-G', '-T', ...server], { cwd: directory, signal }).catch(
    (error: NodeJS.ErrnoException & { stderr?: string }) => {
      signal?.throwIfAborted();
      if (error.code === 'ENOENT') throw cannotLogIn(host, 'ssh is not installed', 'Install the OpenSSH client.');
      throw cannotLogIn(host, error.stderr?.trim() || reasonOf(error), 'Correct your SSH configuration.');
    },
  );
  const settings = new Map(printed.stdout.split('\n').map((line) => [line.split(' ', 1)[0] ?? '', valueIn(line)]));
  const known = (option: string) => settings.has(option.split('=', 1)[0]?.toLowerCase() ?? '');
  const login = [server, printed.stdout, pinned, homedir(), process.env['SSH_AUTH_SOCK']];
  const socket = await socketPath(`ssh-${shortHash(JSON.stringify(login))}`);
  const options = [
    `ControlPath=${basename(socket)}`,
    ...FIXED,
    ...FIXED_IF_KNOWN.filter(known),
    ...(pinned === null ? [] : [...(await pinning(directory, pinned)), ...PINNED_IF_KNOWN.filter(known)]),
  ];
  return { host, identityFile, socket, directory, args: [...flags(options), ...server], settings };
}

/** Options as arguments. Unlike a configuration file, these do not apply to a jump host. */
export function flags(options: readonly string[]): string[] {
  return options.flatMap((option) => ['-o', option]);
}

/** A path as the value of an option that expands %-tokens. */
export function pathValue(path: string): string {
  return quoted(path.replaceAll('%', '%%'));
}

/** The private keys that `ssh` tries if none is configured. */
export function defaultKeys(): string[] {
  return DEFAULT_KEYS.map((name) => join(homedir(), '.ssh', name));
}

/** Writes a file that is named after its content, so that processes can share it. Returns its name. */
export async function runtimeFile(directory: string, extension: string, text: string): Promise<string> {
  const name = `ssh-${shortHash(text)}.${extension}`;
  if (!existsSync(join(directory, name))) await writeFileAtomically(join(directory, name), text);
  return name;
}

async function pinning(directory: string, hostKey: string): Promise<string[]> {
  const [type, key] = hostKey.split(' ');
  return [
    `HostKeyAlias=${PINNED_NAME}`,
    `UserKnownHostsFile=${await runtimeFile(directory, 'hosts', `${PINNED_NAME} ${type} ${key}\n`)}`,
    'GlobalKnownHostsFile=/dev/null',
    `HostKeyAlgorithms=${type === 'ssh-rsa' ? 'rsa-sha2-512,rsa-sha2-256' : type}`,
    'StrictHostKeyChecking=yes',
    'NoHostAuthenticationForLocalhost=no',
    'VerifyHostKeyDNS=no',
    'CheckHostIP=no',
    'UpdateHostKeys=no',
  ];
}

/** OpenSSH ignores `$HOME` and uses the home directory of the account. This file also applies to jump hosts. */
function homeConfiguration(): string {
  const file = (name: string) => join(homedir(), '.ssh', name);
  return [
    `Include ${quoted(file('config').replace(/[\\*?[]/g, '\\$&'))}`,
    'Include /etc/ssh/ssh_config',
    `UserKnownHostsFile ${pathValue(file('known_hosts'))}`,
    ...defaultKeys().map((key) => `IdentityFile ${pathValue(key)}`),
    '',
  ].join('\n');
}

function quoted(text: string): string {
  return `"${text.replace(/["\\]/g, '\\$&')}"`;
}

function valueIn(line: string): string {
  return line.slice(line.indexOf(' ') + 1);
}

function shortHash(text: string): string {
  return hexSha256(text).slice(0, 20);
}

/** Where `ssh` looks for its configuration, whatever `HOME` says. */
function homeOfAccount(host: Host): string {
  try {
    return userInfo().homedir;
  } catch {
    const why = `ssh does not run as uid ${process.getuid?.()}, which has no entry in /etc/passwd`;
    throw cannotLogIn(host, why, 'Add an entry for it. In Docker, `--volume /etc/passwd:/etc/passwd:ro` passes yours.');
  }
}
