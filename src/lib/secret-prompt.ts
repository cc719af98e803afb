// Reads a secret that is typed on a terminal, without showing it.
import { spawnSync } from 'node:child_process';
import { fstatSync, openSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { type Readable, Writable } from 'node:stream';
import { isatty, ReadStream } from 'node:tty';
import { waitUntil } from './wait-until.js';

const TERMINAL = '/dev/tty';
/** How long to wait for another line: pasted lines arrive at once, and nobody types the next one so soon. */
const PASTED_MS = 150;
const OTHER_PROMPT = { deadlineMs: 60_000, intervalMs: 200 };

/** Whether somebody can answer a prompt, also in a pipeline. A provider inherits Terraform's input, but must not read it. */
export function hasTerminal(): boolean {
  return [0, 1, 2].some(isatty) && process.env['TF_PLUGIN_MAGIC_COOKIE'] === undefined;
}

/** Whether a variable such as `CI` is switched on. */
export function isSet(value: string | undefined): boolean {
  return value !== undefined && !['', '0', 'false'].includes(value.toLowerCase());
}

/**
 * Returns the lines that are typed or pasted; null after Ctrl-C.
 *
 * @param isEnough whether there is no need to wait for more pasted lines
 */
export function readHidden(
  { stdin, ask }: { readonly stdin: Readable; readonly ask: (text: string) => void },
  question: string,
  isEnough: (text: string) => boolean = () => true,
): Promise<string | null> {
  // Readline puts the terminal into raw mode and echoes to its output, which is discarded here.
  const nowhere = new Writable({ write: (_, __, done) => done() });
  const reader = createInterface({ input: stdin, output: nowhere, terminal: true, historySize: 0 });
  ask(question);
  return new Promise<string | null>((resolve) => {
    // Read everything that is pasted: the rest would go to the shell, which would show it.
    let text = '';
    reader.on('line', (line) => {
      text += `${line}\n`;
      if (isEnough(text)) resolve(text);
      else setTimeout(() => resolve(text), PASTED_MS).unref();
    });
    reader.once('SIGINT', () => resolve(null));
    reader.once('close', () => resolve(''));
  }).finally(() => {
    ask('\n');
    reader.close();
  });
}

/** Asks on the controlling terminal, and leaves standard input to the command. Empty without a terminal or an answer. */
export async function askPassword(question: string): Promise<string> {
  let terminal: number;
  try {
    terminal = openSync(TERMINAL, 'r');
  } catch {
    return '';
  }
  // In `gpg --decrypt | quorate …`, gpg may be asking for its passphrase, which must not be taken for this password.
  if (fstatSync(0).isFIFO()) await waitUntil(async () => echoes(terminal) || undefined, OTHER_PROMPT);
  const stdin = new ReadStream(terminal);
  const text = await readHidden({ stdin, ask: (prompt) => writeFileSync(TERMINAL, prompt) }, question);
  stdin.destroy();
  // Raw mode has kept the terminal from sending it.
  if (text === null) process.kill(process.pid, 'SIGINT');
  return text?.split('\n', 1)[0] ?? '';
}

function echoes(terminal: number): boolean {
  return !/\s-echo\s/.test(spawnSync('stty', ['-a'], { stdio: [terminal, 'pipe', 'ignore'], encoding: 'utf8' }).stdout);
}
