import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { expect } from 'vitest';
import { openEnvironment } from '../../../src/environment/index.js';
import { takeDown } from '../../../src/operations/destroy/take-down.js';
import { testEngine } from '../engine/test-engine.js';
import { pack } from '../package/project.js';
import { linesOf } from './pages.js';

interface Typing {
  /** Exit code; null for any. @default 0 */
  readonly code?: number | null;
  /** The command does not end by itself: Ctrl-C follows when it has printed what is expected. */
  readonly interrupt?: boolean;
  /** Answers to questions for shares. */
  readonly shares?: readonly string[];
}

/** Somebody who has only the package, a client, and a terminal of 80 columns, and who agrees to every question. */
export class Reader {
  readonly home = mkdtempSync(path.join(tmpdir(), 'quorate-manual-'));
  readonly dir = path.join(this.home, 'acme-secrets');
  /** What the reader puts in place of the manual's placeholders. */
  readonly fill: Record<string, string> = {};
  #left: string[] = [];

  /** Goes through a page. Fails unless `read` types or skips every shell line of it, in order. */
  async page(name: string, read: () => Promise<void>): Promise<void> {
    this.#left = linesOf(name);
    await read();
    expect(this.#left, `lines of ${name} that were not typed`).toEqual([]);
  }

  /** Types the next line of the page. */
  next(says?: RegExp, typing?: Typing): Promise<string> {
    return this.type(this.take(), says, typing);
  }

  /** Takes the next line of the page, with its placeholders filled in. */
  take(): string {
    const line = this.#left.shift();
    if (line === undefined) throw new Error('the page has no more lines');
    return Object.entries(this.fill).reduce((text, [name, value]) => text.replaceAll(name, value), line);
  }

  /** Passes lines that do not apply here, by how they begin. */
  skip(...beginnings: string[]): void {
    for (const beginning of beginnings) expect(this.take().slice(0, beginning.length)).toBe(beginning);
  }

  /** Types a line, and returns what the terminal showed. Variables and the directory stay for the next one. */
  async type(line: string, says = /^/, { code = 0, interrupt = false, shares = [] }: Typing = {}): Promise<string> {
    const session = path.join(this.home, 'session');
    const script = `stty cols 80 rows 50; . ${session}\n${line}\ncode=$?; { export -p; echo "cd $PWD"; } > ${session}; exit $code`;
    const { CI: _, ...own } = process.env;
    const env = { ...own, SHELL: '/bin/bash', TERM: 'xterm', CHECKPOINT_DISABLE: '1', TF_CLI_CONFIG_FILE: '/dev/null' };
    const terminal = spawn('script', ['-qec', script, '/dev/null'], { cwd: this.home, env, timeout: 540_000 });
    const secrets = [...shares];
    let [shown, unanswered] = ['', ''];
    terminal.stdin.on('error', () => undefined);
    terminal.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      const text = stripVTControlCharacters(chunk).replaceAll('\r', '');
      shown += text;
      unanswered = (unanswered + text).slice(-2_000);
      const [question, yes, name, engine] =
        /(?:("yes" is accepted:|\[Y\/n\])|Type (\S+) to continue:|\[(openbao)\]:|not shown\):) $/.exec(unanswered) ??
        [];
      const answer = question
        ? `${yes ? 'yes' : (name ?? engine ?? secrets.shift())}\n`
        : interrupt && says.test(unanswered) && '\x03';
      if (!answer) return;
      unanswered = '';
      terminal.stdin.write(answer);
    });
    const [exitCode] = await once(terminal, 'close');
    const reported = `$ ${line}\n${shown.slice(-3_000)}`;
    if (code !== null && !interrupt) expect(exitCode, reported).toBe(code);
    expect(says.test(shown.replaceAll(/\s+/g, ' ').trim()), `${says} in ${reported}`).toBe(true);
    return shown;
  }

  /** The first lines of "Getting started": from an empty directory to a project. */
  async install(): Promise<void> {
    const bin = path.join(this.home, 'bin');
    mkdirSync(bin, { mode: 0o700 });
    symlinkSync(await testEngine('2.7.2', 'openbao'), path.join(bin, 'vault'));
    const npm = 'npm_config_prefer_offline=true npm_config_progress=false npm_config_audit=false';
    writeFileSync(path.join(this.home, 'session'), `export PATH=${bin}:$PATH GNUPGHOME=${bin} ${npm}\n`);
    this.#left = linesOf('getting-started');
    await pack(this.home);
    await this.next();
    await this.next();
    await this.next(/package\.json/);
    await this.next(/added \d+ packages/);
    await this.next(/quorate deploy lab/);
  }

  write(name: string, text: string): void {
    writeFileSync(path.join(this.dir, name), text);
  }

  edit(name: string, from: string, to: string): void {
    const text = readFileSync(path.join(this.dir, name), 'utf8');
    expect(text).toContain(from);
    this.write(name, text.replace(from, to));
  }

  /** An accident: the last machines of an environment lose their power, or are gone with their disks. */
  async lose(environment: string, count: number, how: 'power' | 'disk'): Promise<string[]> {
    const { driver } = openEnvironment(this.dir, environment);
    const members = (await driver.list(environment)).filter(({ role }) => role === 'member');
    const ids = members.slice(-count).map(({ id }) => id);
    for (const id of ids) await driver.cutPower(id);
    if (how === 'disk') for (const id of ids) await driver.destroy(id);
    return ids;
  }

  /** An accident: all voters of an environment with followers lose their power. */
  async loseSite(environment: string) {
    const client = await openEnvironment(this.dir, environment).platformClient();
    const voters = (await client.machines()).filter(({ slot }) => /^[a-g]$/.test(slot)).map(({ id }) => id);
    for (const id of voters) await client.faults.cutPower(id);
    return { faults: client.faults, voters };
  }

  async remove(): Promise<void> {
    const root = path.join(this.dir, '.quorate');
    const names = existsSync(root)
      ? readdirSync(root).filter((name) => existsSync(path.join(root, name, 'machines')))
      : [];
    for (const name of names) await takeDown(openEnvironment(this.dir, name), true);
    rmSync(this.home, { recursive: true, force: true });
  }
}
