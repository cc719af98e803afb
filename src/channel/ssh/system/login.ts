import { execFile, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { hexSha256 } from '../../../lib/index.js';
import { browserPrompt, type FailedLogin, isAuthenticating, isRefusal, loginName } from './failure.js';
import { type Destination, defaultKeys, flags, pathValue, runtimeFile } from './options.js';

/** How long a control master stays without a user. */
const PERSIST_S = 60;
/** How long `ssh` may be silent while it waits for the network, a ProxyCommand, or the operator. */
const SILENCE_MS = { network: 8_000, proxy: 30_000, operator: 120_000 };
const POLL_MS = 100;
/** How long a server is silent after a banner with a link before that counts as a prompt. */
const PROMPT_AFTER_MS = 1_500;
/** `ssh` applies its keepalive limit to the authentication too, and would give up on a browser login after 8 s. */
const AWAIT_BROWSER = `ServerAliveInterval=${SILENCE_MS.operator / 1000 / 4}`;

/** What `ssh` may ask on the terminal. */
export interface Prompts {
  /**
   * What to do with a host key that is neither pinned nor in `known_hosts`.
   * @default never ask: it is rejected unless the operator's configuration accepts it
   */
  readonly unknownKey?: 'reject' | 'ask' | 'accept' | undefined;
  /** Whether `ssh` may ask for a passphrase, PIN or password. @default false */
  readonly interactive?: boolean | undefined;
}

/** Whether `ssh` needs the terminal. */
export function mayPrompt({ interactive, unknownKey }: Prompts): boolean {
  return interactive === true || unknownKey === 'ask';
}

/**
 * Logs in and leaves a control master in the background. Returns why it failed, or null.
 *
 * A server disconnects after a few keys (`MaxAuthTries`), and `ssh` offers those of the agent first. So the host's
 * identity file is tried alone first, and keys that did not get their turn are offered in further connections.
 */
export async function logIn(to: Destination, prompts: Prompts, signal: AbortSignal): Promise<FailedLogin | null> {
  const offered = new Set<string>();
  const attempt = async (options: readonly string[]) => {
    const failed = await startMaster(to, [...options, ...promptOptions(to, prompts)], mayPrompt(prompts), signal);
    const own = failed?.output.slice(failed.output.lastIndexOf('Authenticating to ')) ?? '';
    for (const [, key = ''] of own.matchAll(/Offering public key: .* SHA256:(\S+)/g)) {
      offered.add(Buffer.from(key, 'base64').toString('hex'));
    }
    return failed;
  };
  let failed: FailedLogin | null = null;
  if (to.identityFile !== null) {
    failed = await attempt(['IdentitiesOnly=yes', 'PasswordAuthentication=no']);
    if (failed === null || !isRefusal(failed.output)) return failed;
  }
  failed = await attempt([]);
  for (let before = 0; failed && isCutShort(failed) && offered.size > before; ) {
    before = offered.size;
    const files = [...(await agentKeys(to, offered)), ...defaultKeys().map(pathValue)];
    failed = await attempt(['IdentitiesOnly=yes', ...files.map((file) => `IdentityFile=${file}`)]);
  }
  return failed;
}

function isCutShort({ output }: FailedLogin): boolean {
  return isRefusal(output) && output.includes('Too many authentication failures');
}

/** Files with the agent's public keys, except those with one of these SHA-256 fingerprints (in hex). */
async function agentKeys({ directory, settings }: Destination, except: ReadonlySet<string>): Promise<string[]> {
  const configured = settings.get('identityagent');
  const env = configured?.startsWith('/') ? { ...process.env, SSH_AUTH_SOCK: configured } : process.env;
  const listed = promisify(execFile)('ssh-add', ['-L'], { env, timeout: SILENCE_MS.network });
  const { stdout } = await listed.catch(() => ({ stdout: '' }));
  const isLeft = (line: string) => !except.has(hexSha256(Buffer.from(line.split(' ')[1] ?? '', 'base64')));
  const lines = stdout.split('\n').filter((line) => line !== '' && isLeft(line));
  return await Promise.all(lines.map((line) => runtimeFile(directory, 'pub', `${line}\n`)));
}

function promptOptions({ host, settings }: Destination, prompts: Prompts): string[] {
  const batch = mayPrompt(prompts) ? [] : ['BatchMode=yes'];
  const { unknownKey } = prompts;
  if (host.host_key !== null || unknownKey === 'ask') return batch;
  if (unknownKey === 'accept') return [...batch, 'StrictHostKeyChecking=accept-new'];
  const rejects = unknownKey === 'reject' || settings.get('stricthostkeychecking') === 'ask';
  return rejects ? [...batch, 'StrictHostKeyChecking=yes'] : batch;
}

/**
 * One run of `ssh`. Its output goes to a file, since the master and its proxy keep it open. Without `-v` it would
 * discard the errors of a jump host, and would not show whether it waits for the network or for the operator:
 * `ConnectTimeout` includes the authentication at a jump host.
 */
async function startMaster(
  to: Destination,
  options: readonly string[],
  onTerminal: boolean,
  signal: AbortSignal,
): Promise<FailedLogin | null> {
  signal.throwIfAborted();
  const file = join(to.directory, `ssh-${randomUUID()}.log`);
  const log = await open(file, 'ax+', 0o600);
  try {
    await rm(file);
    const master = [
      'ControlMaster=auto',
      `ControlPersist=${PERSIST_S}`,
      `ConnectTimeout=${SILENCE_MS.operator / 1000}`,
    ];
    const ssh = spawn('ssh', ['-v', ...flags([...master, ...options]), ...to.args, 'exit 0'], {
      cwd: to.directory,
      stdio: ['ignore', log.fd, log.fd],
      // BatchMode does not reach a jump host's ssh. Without a terminal and an askpass program, it cannot prompt.
      detached: !onTerminal,
      env: onTerminal ? process.env : { ...process.env, SSH_ASKPASS_REQUIRE: 'never' },
    });
    const exit = once(ssh, 'exit');
    let output = '';
    let heard = performance.now();
    let shown: string | null = null;
    const stop = () => {
      if (ssh.pid === undefined || ssh.exitCode !== null || ssh.signalCode !== null) return;
      process.kill(onTerminal ? ssh.pid : -ssh.pid);
    };
    for (;;) {
      const ended = await Promise.race([exit, sleep(POLL_MS)]);
      if (ended?.[0] === 0) return null;
      const { size } = await log.stat();
      const all = (await log.read(Buffer.alloc(size), 0, size, 0)).buffer.toString();
      if (all !== output) heard = performance.now();
      // ssh would say this itself if its output were a terminal.
      if (process.stderr.isTTY && /Server accepts key: .*-SK\b/.test(all.slice(output.length))) {
        process.stderr.write(`Confirm the login to ${loginName(to.host)} on your security key.\n`);
      }
      output = all;
      if (ended) return { output, timedOut: null };
      const prompt = process.stderr.isTTY && performance.now() - heard > PROMPT_AFTER_MS && browserPrompt(output);
      if (prompt && !options.includes(AWAIT_BROWSER)) {
        stop();
        return await startMaster(to, [AWAIT_BROWSER, ...options], onTerminal, signal);
      }
      if (prompt && prompt !== shown) {
        process.stderr.write(`The login to ${loginName(to.host)} is waiting. The server says:\n${prompt}\n`);
        shown = prompt;
      }
      const awaited = awaitedBy(output, to);
      if (!signal.aborted && performance.now() - heard < SILENCE_MS[awaited]) continue;
      stop();
      signal.throwIfAborted();
      return { output, timedOut: awaited === 'operator' ? 'operator' : 'network' };
    }
  } finally {
    await log.close();
  }
}

/** From the host key on, `ssh` itself notices a silent server. */
function awaitedBy(output: string, { settings }: Destination): keyof typeof SILENCE_MS {
  if (isAuthenticating(output)) return 'operator';
  return settings.has('proxycommand') ? 'proxy' : 'network';
}
