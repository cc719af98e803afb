import { createHmac, timingSafeEqual } from 'node:crypto';
import { SshSession } from '../../channel/index.js';
import { hostKeyOnConsole } from '../../image/index.js';
import { type Clock, endOfOutput, MONOTONIC, quotedWord, waitUntil } from '../../lib/index.js';
import { hasCode, QuorateError, reasonOf } from '../../schema/index.js';
import { BOOTSTRAP_TOKEN_FILE, SET_UP_USER } from './recipe.js';
import type { Generation } from './records.js';
import type { ServerProvider } from './state-command.js';

/** Booting takes half a minute; a provider may return before it has copied the disk. */
const BOOT_MS = 600_000;
/** Azure documents up to 10 minutes until a serial log can be read, which begin after the boot. */
const CONSOLE_MS = BOOT_MS + 600_000;
const PROGRESS_MS = 60_000;
const POLL_MS = 500;
const CONSOLE_POLL_MS = 3_000;

/**
 * User data for cloud-init: a login for the operator's key, new host keys, and the word. It runs no command. The login
 * is not root's, whose password some providers let expire, which stops every command over SSH.
 */
export function userData(operatorKey: string, word: string | null): string {
  const login = { name: SET_UP_USER, shell: '/bin/sh', lock_passwd: true, sudo: 'ALL=(ALL) NOPASSWD:ALL' };
  const config = {
    users: [{ ...login, ssh_authorized_keys: [operatorKey.trim()] }],
    ssh_pwauth: false,
    ssh_deletekeys: true,
    ssh_genkeytypes: ['ed25519'],
    ssh: { emit_keys_to_console: true },
    package_update: false,
    package_upgrade: false,
    ...(word !== null && { write_files: [{ path: BOOTSTRAP_TOKEN_FILE, permissions: '0600', content: word }] }),
  };
  return `#cloud-config\n${JSON.stringify(config)}\n`;
}

/** Prints the server's own host key, signed with the word. Every system with cloud-init has Python. */
const VOUCH = `import hmac
key = " ".join(open("/etc/ssh/ssh_host_ed25519_key.pub").read().split()[:2])
print(hmac.new(open("${BOOTSTRAP_TOKEN_FILE}", "rb").read(), key.encode(), "sha256").hexdigest())`;

/** Its exit code also reports warnings about the provider's own data. */
export const AFTER_CLOUD_INIT = 'cloud-init status --wait >/dev/null 2>&1 || true';

/** What a deploy knows when it first meets a server. */
export interface HostKeyCheck {
  readonly generation: Generation;
  readonly address: string;
  /** Private key of the operator. */
  readonly privateKey: string;
  readonly console: ServerProvider['console'];
  readonly signal: AbortSignal;
  /** @default 10 minutes for a login, 20 for the console */
  readonly deadlineMs?: number;
  /** Gets a line for each minute of waiting for the console. */
  readonly progress?: (line: string) => void;
  readonly time?: Clock;
}

/**
 * The host key of the server that was made with this generation's user data.
 *
 * @throws QuorateError `QRT-NOT-VOUCHED` when another server answers; `QRT-MACHINE-START` when none does;
 *   `QRT-CONSOLE-SILENT`
 */
export async function verifiedHostKey(meeting: HostKeyCheck): Promise<string> {
  const { word } = meeting.generation;
  return word === null ? await shownKey(meeting) : await vouchedKey(meeting, word);
}

/**
 * Somebody in between cannot pass the question on: he cannot log in to the server, and the server signs its own key,
 * not the one that he has shown.
 */
async function vouchedKey(meeting: HostKeyCheck, word: string): Promise<string> {
  const { address, privateKey, signal, generation } = meeting;
  const login = { host: address, user: SET_UP_USER, privateKey };
  const { session, hostKey } = await onceBooted(meeting, () => SshSession.stranger(login, signal));
  try {
    const question = `${AFTER_CLOUD_INIT}; sudo -n python3 -c ${quotedWord(VOUCH)}`;
    const bounded = AbortSignal.any([signal, AbortSignal.timeout(BOOT_MS)]);
    const { code, stdout, stderr } = await session.run(question, undefined, bounded);
    const [expected, received] = [
      createHmac('sha256', word).update(hostKey).digest(),
      Buffer.from(stdout.trim(), 'hex'),
    ];
    if (received.length === expected.length && timingSafeEqual(received, expected)) return hostKey;
    throw new QuorateError(
      'QRT-NOT-VOUCHED',
      `the server at ${address} could not be verified as ${generation.name}: ${code === 0 ? 'it failed the bootstrap token check, or presented a host key that is not its own' : `the check failed: ${endOfOutput(stderr, 2)}`}`,
      'Nothing was sent to it. Check that `address` is that of the new server, that `userData` reaches it unchanged and that its image has sudo; then deploy again.',
    );
  } finally {
    session.close();
  }
}

async function shownKey(meeting: HostKeyCheck): Promise<string> {
  const { generation, console, signal, progress, deadlineMs = CONSOLE_MS, time = MONOTONIC } = meeting;
  const began = time.now();
  let minutes = 0;
  let reason = 'the stack has no consoleCommand any more';
  const read = async (ask: NonNullable<HostKeyCheck['console']>) => {
    const answer = await ask(generation);
    reason = answer.failure ?? 'its console shows none';
    if (time.now() - began >= (minutes + 1) * PROGRESS_MS)
      progress?.(`no host key after ${++minutes} of ${deadlineMs / PROGRESS_MS} minutes: ${reason}`);
    return answer.failure === undefined ? hostKeyOnConsole(answer.printed) : undefined;
  };
  const key =
    console && (await waitUntil(() => read(console), { deadlineMs, intervalMs: CONSOLE_POLL_MS, signal, time }));
  if (key) return key;
  throw new QuorateError(
    'QRT-CONSOLE-SILENT',
    `the SSH host key of ${generation.name} is not known: ${reason}`,
    'Nothing was sent to it. A server writes its key to its serial console when it boots: check that it is there and that the deploy can read it, then deploy again.',
  );
}

/** Logs in as soon as cloud-init has made the login. @throws QuorateError `QRT-HOST-KEY`, `QRT-MACHINE-START` */
export async function onceBooted<T>(meeting: HostKeyCheck, connect: () => Promise<T>): Promise<T> {
  const { generation, address, signal, deadlineMs = BOOT_MS } = meeting;
  let last: unknown;
  const attempt = () =>
    connect().catch((error: unknown) => {
      if (hasCode(error, 'QRT-HOST-KEY')) throw error;
      last = error;
      return undefined;
    });
  const connected = await waitUntil(attempt, { deadlineMs, intervalMs: POLL_MS, signal });
  if (connected !== undefined) return connected;
  const isRefused = hasCode(last, 'QRT-SSH-REFUSED');
  const shown = await meeting.console?.(generation);
  const tail = shown && shown.failure === undefined ? `. End of its console:\n${endOfOutput(shown.printed)}` : '';
  throw new QuorateError(
    'QRT-MACHINE-START',
    `${generation.name} (${address}) ${isRefused ? `has no login for ${SET_UP_USER}` : `does not answer over SSH: ${reasonOf(last)}`}${tail}`,
    isRefused
      ? 'Its cloud-init did not get the user data: pass `userData` to the server, encoded as its provider expects, and use an image with cloud-init.'
      : "Check that this host reaches its port 22, and look at the server's console; then deploy again.",
  );
}
