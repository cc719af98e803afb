import { createReadStream } from 'node:fs';
import { dirname } from 'node:path';
import type { Readable } from 'node:stream';
import { SshSession, type SshTarget } from '../../channel/index.js';
import { endOfOutput, quotedWord, waitUntil } from '../../lib/index.js';
import { hasCode, reasonOf } from '../../schema/index.js';

/** Runs commands as root on a builder, or on a server that is set up. */
export type Runner = Pick<SshSession, 'run'>;

/** Runs a shell script on the builder and returns its output. @throws Error with its output unless it exits with 0. */
export async function runOn(session: Runner, what: string, script: string, signal?: AbortSignal): Promise<string> {
  const { code, stdout, stderr } = await session.run('sh -eu', Buffer.from(script), signal);
  if (code === 0) return stdout;
  throw new Error(`the machine could not ${what} (exit ${code}): ${endOfOutput(stderr) || endOfOutput(stdout)}`);
}

interface Arriving {
  readonly path: string;
  readonly mode: number;
  readonly sha256: string;
}

/** Puts a file of this host, or a text, on the builder and checks there that it arrived whole. */
export async function putOn(
  session: Runner,
  file: Arriving & { readonly content: string | { from: string } },
  signal?: AbortSignal,
): Promise<void> {
  const { content } = file;
  const input =
    typeof content === 'string' ? Buffer.from(content) : createReadStream(content.from, { highWaterMark: 1 << 18 });
  await arrive(session, file, { by: 'cat', input }, signal);
}

/** Seconds without an answer after which the builder gives a download up. */
const SILENCE_SECONDS = 30;

/** Writes to its standard output what the URL on its standard input leads to. Its errors do not name the URL. */
const DOWNLOAD = `import shutil, sys, urllib.request
sys.tracebacklimit = 0
with urllib.request.urlopen(sys.stdin.read(), timeout=${SILENCE_SECONDS}) as answer:
    shutil.copyfileobj(answer, sys.stdout.buffer, 1 << 20)`;

/**
 * Has the builder download a file, and checks there that it arrived whole. Needs Python, which every system with
 * cloud-init has.
 *
 * @param url a secret: it is given on standard input, because other programs can read arguments
 */
export async function downloadOn(session: Runner, file: Arriving, url: string, signal?: AbortSignal): Promise<void> {
  await arrive(session, file, { by: `python3 -c ${quotedWord(DOWNLOAD)}`, input: Buffer.from(url) }, signal);
}

/** Writes the output of a command to a file on the builder. */
async function arrive(
  session: Runner,
  { path, mode, sha256 }: Arriving,
  { by, input }: { readonly by: string; readonly input: Buffer | Readable },
  signal?: AbortSignal,
): Promise<void> {
  const command = [
    `mkdir -p ${quotedWord(dirname(path))}`,
    `${by} > ${quotedWord(path)}`,
    `chmod ${mode.toString(8)} ${quotedWord(path)}`,
    `echo '${sha256}  '${quotedWord(path)} | sha256sum --check --status`,
  ].join(' && ');
  const { code, stderr } = await session.run(command, input, signal);
  if (code !== 0) throw new Error(`${path} did not arrive on the machine as it was sent: ${endOfOutput(stderr, 3)}`);
}

const BOOT_DEADLINE_MS = 60_000;
const POLL_MS = 50;

/**
 * Connects to a machine that is booting.
 *
 * @throws QuorateError `QRT-HOST-KEY` at once when another host answers; Error with the last reason after a minute.
 */
export async function waitForSession(target: SshTarget, signal?: AbortSignal): Promise<SshSession> {
  let last: unknown;
  const session = await waitUntil(
    () =>
      SshSession.connect(target, signal).catch((error: unknown) => {
        if (hasCode(error, 'QRT-HOST-KEY')) throw error;
        last = error;
        return undefined;
      }),
    { deadlineMs: BOOT_DEADLINE_MS, intervalMs: POLL_MS, signal },
  );
  if (session) return session;
  throw new Error(`${target.host} was booted and does not answer over SSH: ${reasonOf(last)}`);
}
