import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { beforeAll, describe, expect, test } from 'vitest';
import packageJson from '../../../package.json' with { type: 'json' };
import { wholeProgram } from '../../../src/cli/program.js';
import { deployCommand, destroyCommand, rehearseCommand } from '../../../src/schema/index.js';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

/** Where people read what to type: messages, fixes, comments of examples, documents. */
const LOCATIONS = ['src', 'scripts', 'bin', 'stacks', 'templates', 'docs', '.github'];
const PAGES = ['README.md', 'CONTRIBUTING.md', 'CHANGELOG.md', 'action.yml'];
const TEXTS = /\.(ts|mjs|md|ya?ml|hbs|service)$/;

/** What begins like a command and is none: units of certificates, a mark on consoles, a sentence. */
const NO_COMMANDS = /^(node$|help|seal|observer|operator|agent|admin|host|run)\b/;

/** Lines with one of these have options of other programs. */
const OTHER_PROGRAMS =
  /\b(aws|checkov|dnf|terraform|tofu|npm|npx|pnpm|yarn|gh|git|gpg|node|systemctl|journalctl|systemd-run|setpriv|useradd|usermod|gpasswd|sha256sum|du|ps|openssl|curl|vault|bao)\b/;

function texts(): { readonly file: string; readonly text: string }[] {
  const found = LOCATIONS.flatMap((dir) => {
    const names = readdirSync(path.join(ROOT, dir), { recursive: true, encoding: 'utf8' });
    return names.filter((name) => TEXTS.test(name)).map((name) => path.join(dir, name));
  });
  return [...found, ...PAGES].map((file) => ({ file, text: readFileSync(path.join(ROOT, file), 'utf8') }));
}

interface Phrase {
  readonly words: readonly string[];
  /** Whether it is known where it ends: only then are its arguments counted. */
  readonly whole: boolean;
}

/** What follows every `quorate ` of a text: to the end of its quotation, or to what cannot be part of a command. */
function phrases(text: string): Phrase[] {
  const flat = text
    .replaceAll(/\$\{[^{}]*\}/g, 'VALUE')
    .replaceAll('\\`', '`')
    .replaceAll('\\|', '|')
    .replaceAll(/\n( \* |\s*\/\/ )/g, '\n');
  return [...flat.matchAll(/(`(?:npx )?)?(?<![\w/@.:-])quorate (?=[a-z-])/g)].map((found) => {
    const rest = flat.slice(found.index + found[0].length);
    const quoted = found[1] !== undefined;
    const end = quoted ? rest.indexOf('`') : rest.search(/[`'"();,#\n]|\.(\s|$)|: | \|/);
    const said = end === -1 ? rest : rest.slice(0, end);
    return {
      words: (said.split(/\s[|>;#]|&&/)[0] ?? '').split(/\s+/).filter((word) => word !== ''),
      whole: quoted && !said.endsWith('.'),
    };
  });
}

let program: Command;
beforeAll(async () => {
  program = await wholeProgram();
}, 600_000);

/** What is wrong with a command as it is written; null when it can be typed. */
function mistakeIn({ words, whole }: Phrase): string | null {
  let commands: readonly Command[] = [program];
  let at = 0;
  for (; commands.some((command) => command.commands.length > 0); at += 1) {
    const word = words[at];
    if (word === undefined || !/^[a-z][a-z|-]*$/.test(word)) break;
    const below = commands.flatMap((command) => command.commands);
    const named = word.split('|').map((name) => below.find((command) => command.name() === name));
    // `evidence` has a command below it, and takes an environment itself.
    if (named.includes(undefined) && commands.every((command) => command.registeredArguments.length > 0)) break;
    if (named.includes(undefined)) return `no command ${word}`;
    commands = named.filter((command) => command !== undefined);
  }
  const operands: string[] = [];
  for (const rest = words.slice(at); rest.length > 0; ) {
    const word = rest.shift()?.replaceAll(/^\[|[\]….]+$/g, '') ?? '';
    // What follows is the command that `exec` runs.
    if (word === '--') break;
    if (!word.startsWith('--')) {
      operands.push(word);
      continue;
    }
    const name = word.split('=')[0];
    if (name === '--help' || name === '--version') continue;
    const option = commands.flatMap(({ options }) => options).find(({ long }) => long === name);
    if (option === undefined) return `no option ${name}`;
    if (option.variadic)
      rest.splice(
        0,
        Math.max(
          0,
          rest.findIndex((next) => next.startsWith('--')),
        ) || rest.length,
      );
    else if (option.required || option.optional) rest.shift();
  }
  const most = Math.max(...commands.map(({ registeredArguments }) => registeredArguments.length));
  const isCounted = whole && commands.every((command) => command.commands.length === 0);
  return isCounted && operands.length > most ? `takes ${most} arguments, not ${operands.join(' ')}` : null;
}

/** Those that are given to other programs in code, or named beside them. */
const OTHER_OPTIONS = [
  ...['--save-dev', '--dev', '--allow-build', '--max-old-space-size', '--semi-space-growth-factor'],
  ...['--endpoint-url', '--versioning-configuration', '--lifecycle-configuration', '--with-lock'],
];

/** In code an option stands in the middle of a message; in a document beside another program's name, or alone in quotes. */
const IN_A_SENTENCE = /[`'" ](--[a-z][a-z-]+)/g;
const ALONE = /`(--[a-z][a-z-]+)/g;

function isCode(file: string): boolean {
  return file.startsWith('src/');
}

describe('what a message, a fix or a document tells people to type', () => {
  test('is a command of this program, with options and arguments that it has', () => {
    let seen = 0;
    const mistakes = texts().flatMap(({ file, text }) =>
      phrases(text).flatMap((phrase) => {
        if (NO_COMMANDS.test(phrase.words.join(' '))) return [];
        seen += 1;
        const mistake = mistakeIn(phrase);
        return mistake === null ? [] : [`${file}: quorate ${phrase.words.join(' ')}: ${mistake}`];
      }),
    );
    expect(mistakes).toEqual([]);
    expect(seen).toBeGreaterThan(250);
  });

  test('also where the command is put together', () => {
    for (const command of [deployCommand, destroyCommand, rehearseCommand]) {
      const [words = ''] = command('prod').match(/(?<=npx quorate ).*/) ?? [];
      expect(mistakeIn({ words: words.split(' ').filter(Boolean), whole: true })).toBeNull();
    }
  });

  test('and an option that is named alone is an option of some command', () => {
    const all = (command: Command): string[] => [
      ...command.options.flatMap(({ long }) => long ?? []),
      ...command.commands.flatMap(all),
    ];
    const known = new Set([...all(program), ...OTHER_OPTIONS, '--help', '--version']);
    const unknown = texts()
      .filter(({ file }) =>
        /^(src\/(cli|cluster|environment|provider|custody|operations|state|terraform)\/|src\/sandbox\/(cluster|version)|docs\/|[^/]+\.md$)/.test(
          file,
        ),
      )
      .flatMap(({ file, text }) =>
        text
          .replaceAll('\\\n', ' ')
          .split('\n')
          .filter((line) => !OTHER_PROGRAMS.test(line))
          .flatMap((line) => [...line.matchAll(isCode(file) ? IN_A_SENTENCE : ALONE)].map(([, option = '']) => option))
          .filter((option) => !known.has(option))
          .map((option) => `${file}: ${option}`),
      );
    expect(unknown).toEqual([]);
  });

  test('and a script of npm is one that package.json has', () => {
    const scripts = Object.keys(packageJson.scripts);
    const unknown = texts().flatMap(({ file, text }) =>
      [...text.matchAll(/\bnpm run (?:-s |--silent )?([a-z][a-z0-9:-]*)/g)]
        .filter(([, name = '']) => !scripts.includes(name))
        .map(([said]) => `${file}: ${said}`),
    );
    expect(unknown).toEqual([]);
  });

  test.each([
    ['drill upgrade ENV', 'no command upgrade'],
    ['status ENV --verbose', 'no option --verbose'],
    ['recover quorum ENV --lost a b --yes', null],
    ['keys status|rotate ENV', null],
    ['keys status|burn ENV', 'no command status|burn'],
    ['status ENV more', 'takes 1 arguments, not ENV more'],
  ])('quorate %s: %s', (said, mistake) => {
    expect(mistakeIn({ words: said.split(' '), whole: true })).toBe(mistake);
  });
});
