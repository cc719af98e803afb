// Collects the shell scripts that the sources send to servers, and has ShellCheck read them.
import { EventEmitter } from 'node:events';
import { ReadStream, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { execa } from 'execa';
import { cacheDirectory } from '../../src/lib/index.js';
import { temporaryDir } from './state/temporary-dir.js';

export const SHELLCHECK = join(cacheDirectory(), 'shellcheck-0.10.0/bin/shellcheck');

/** A shell with its script as one word in single quotes, unless it is itself in such a word. */
const NESTED = /\b(sh|bash) (-[eu]*)c (?!'\\')((?:'[^']*'|\\')+)/g;
/** Warnings about style: an unused variable, a loop over one word, and an empty assignment. */
const STYLE = 'SC2034,SC2043,SC1007';
const READS_SCRIPT = /\bsh -eu('|$)|eval "\$\(cat\)"/;
const SENDS_SCRIPT = /\bshell\.(run|spawn)\(|(?<!function )\brunOn\(/;

/** An SSH connection that runs nothing. It keeps each script, and the lines of the sources that sent it. */
export class RecordingConnection {
  readonly scripts = new Set<string>();
  /** Each as `FILE:LINE`. */
  readonly senders = new Set<string>();
  /** The output of a script. */
  answer: (script: string) => string = () => '';

  async run(command: string, input?: Buffer | Readable) {
    this.#record(command);
    const sent = await textOf(input);
    if (READS_SCRIPT.test(command)) this.scripts.add(`#!/bin/sh -eu\n${sent}`);
    return { code: 0, stdout: this.answer(`${command}\n${sent}`), stderr: '' };
  }

  spawn(command: string) {
    this.#record(command);
    const stdout = new PassThrough().end(this.answer(command));
    const streams = { stdin: new PassThrough().resume(), stdout, stderr: new PassThrough().end() };
    const child = Object.assign(new EventEmitter(), streams, { kill: () => true });
    stdout.once('end', () => child.emit('close', 0));
    return child;
  }

  close(): void {}

  #record(command: string): void {
    this.scripts.add(command);
    for (const [, sender = ''] of `${new Error().stack}`.matchAll(/^.*\/(src\/.+\.ts:\d+)/gm)) this.senders.add(sender);
  }
}

/** Files are programs and archives, and are not read. */
async function textOf(input: Buffer | Readable = Buffer.alloc(0)): Promise<string> {
  if (!(input instanceof ReadStream)) return input instanceof Readable ? await text(input) : input.toString();
  input.destroy();
  return '';
}

/** The lines of the sources that send a script to a server or a builder, by `FILE:LINE`. */
export function sendersInSources(): Map<string, string> {
  const files = readdirSync('src', { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.ts'));
  const lines = files.flatMap((file) =>
    readFileSync(join('src', file), 'utf8')
      .split('\n')
      .map((line, index) => [`src/${file}:${index + 1}`, line.trim()] as const),
  );
  return new Map(lines.filter(([, line]) => SENDS_SCRIPT.test(line)));
}

/** The scripts in the commands of a systemd unit, in which `$$` is a dollar sign. */
export function scriptsInUnit(unit: string): string[] {
  return nestedIn(unit.replaceAll('$$', '$'));
}

function nestedIn(script: string): string[] {
  return [...script.matchAll(NESTED)].map(([, shell, flags, word = '']) => {
    const unquoted = word.replace(/'([^']*)'|\\(')/g, '$1$2');
    return `#!/bin/${shell}${flags === '-' ? '' : ` ${flags}`}\n${unquoted}`;
  });
}

/** ShellCheck's errors and warnings about these scripts and those nested in them, each as `CODE LINE # MESSAGE`. */
export async function shellFaults(scripts: Iterable<string>): Promise<string[]> {
  const distinct = new Set(scripts);
  for (const script of distinct) for (const nested of nestedIn(script)) distinct.add(nested);
  const all = [...distinct].map((script) => (script.startsWith('#!') ? script : `#!/bin/sh\n${script}`));
  const cwd = await temporaryDir();
  for (const [index, script] of all.entries()) writeFileSync(join(cwd, `${index}`), script);
  const options = ['--norc', '--severity=warning', `--exclude=${STYLE}`, '--format=json'];
  const checked = await execa(SHELLCHECK, [...options, ...readdirSync(cwd)], { cwd, reject: false });
  if (checked.exitCode !== 0 && checked.exitCode !== 1) throw checked;
  const findings: { file: string; line: number; code: number; message: string }[] = JSON.parse(checked.stdout);
  const faults = findings.map(
    ({ file, line, code, message }) => `SC${code} ${all[Number(file)]?.split('\n')[line - 1]?.trim()} # ${message}`,
  );
  return [...new Set(faults)];
}
