import { connect, type Socket } from 'node:net';
import { promptly, type Recent, Serializer } from '../../../lib/index.js';
import { cannotLogIn, type FailedLogin, isSlow, loginError } from './failure.js';
import { logIn, mayPrompt, type Prompts } from './login.js';
import type { Destination } from './options.js';

const PATIENT_ATTEMPTS = 4;
const GREETING_MS = 5_000;

/** How a login is attempted. */
export interface LoginOptions extends Prompts {
  readonly signal?: AbortSignal | undefined;
  /** Whether a login that took too long is tried again: a busy host is not a dead one. @default false */
  readonly patient?: boolean;
  /** Saves a process for each login. @default the SSH configuration is read every time */
  readonly destinations?: Recent<Destination>;
}

/** A login in progress. It is aborted when nobody waits for it any more. */
interface Pending {
  readonly result: Promise<FailedLogin | null>;
  readonly controller: AbortController;
  waiting: number;
}

const pending = new Map<string, Pending>();
/** Only one `ssh` at a time can prompt. */
const terminal = new Serializer();

/**
 * Connects to the control master of a server, and logs in if there is none. The master stays for as long as the
 * returned socket is open, which does not keep this process alive.
 *
 * @throws QuorateError `QRT-HOST-UNKNOWN`, `QRT-HOST-KEY`, `QRT-HOST-LOGIN` or `QRT-HOST-UNREACHABLE`
 */
export async function holdMaster(to: Destination, options: LoginOptions): Promise<Socket> {
  for (let left = options.patient ? PATIENT_ATTEMPTS : 1; ; left -= 1) {
    const running = await attach(to);
    if (running) return running;
    const failed = await sharedLogin(to, options);
    if (failed === null) break;
    if (left === 1 || !isSlow(failed)) throw loginError(to.host, to.identityFile, failed);
  }
  const started = await attach(to);
  if (started) return started;
  const fix = 'Try again. If it persists, set XDG_RUNTIME_DIR (or TMPDIR) to a directory on a local file system.';
  throw cannotLogIn(to.host, `its control socket ${to.socket} does not answer`, fix);
}

async function attach({ socket: path }: Destination): Promise<Socket | null> {
  const socket = connect(path).on('error', () => undefined);
  socket.setTimeout(GREETING_MS, () => socket.destroy());
  // The master greets every client, unless it is about to exit.
  const greeted = new Promise<boolean>((resolve) => {
    socket.once('data', () => resolve(true)).once('close', () => resolve(false));
  });
  return (await greeted) ? socket.setTimeout(0).unref() : null;
}

async function sharedLogin(to: Destination, options: LoginOptions): Promise<FailedLogin | null> {
  const { signal, unknownKey } = options;
  signal?.throwIfAborted();
  const key = JSON.stringify([to.socket, unknownKey, mayPrompt(options)]);
  const login = pending.get(key) ?? begin(to, options);
  pending.set(key, login);
  login.waiting += 1;
  try {
    return await promptly(signal, () => login.result);
  } finally {
    login.waiting -= 1;
    if (login.waiting === 0) {
      pending.delete(key);
      login.controller.abort();
    }
  }
}

function begin(to: Destination, prompts: Prompts): Pending {
  const controller = new AbortController();
  const start = () => logIn(to, prompts, controller.signal);
  const result = mayPrompt(prompts) ? terminal.run(start) : start();
  result.catch(() => undefined);
  return { result, controller, waiting: 0 };
}
