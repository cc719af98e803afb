import { visibleAsJson } from '../schema/index.js';
import { isSet } from './secret-prompt.js';
import { wrap } from './wrap.js';

/** Moves the cursor home and clears the screen and its scrollback: new text replaces the old one without flicker. */
export const REDRAW = '\x1b[H\x1b[2J\x1b[3J';

/** Escape sequences that commands send themselves: {@link REDRAW} at the start of a text, and colors. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: these control characters are ours
const OURS = /(^\x1b\[H\x1b\[2J\x1b\[3J|\x1b\[(?:1|2|22|31|32|33|35|36|39)m)/;

/**
 * Makes a text safe for a terminal. Names, versions and reasons in it come from engines, agents and stores, and could
 * otherwise clear the screen, set its title, or hide earlier text.
 */
export function forTerminal(text: string): string {
  const parts = text.split(OURS).map((part, index) => (index % 2 === 1 ? part : visibleAsJson(part)));
  return forJobLog(parts.join(''));
}

/**
 * Writes commands to the runner of a CI job visibly. Runners find them in the log of a job, where texts of a plan stand as
 * well: GitHub's at the beginning of a line (`::set-output name=x::`), those of GitHub and Azure also in it (`##[…]`).
 */
export function forJobLog(text: string): string {
  return text.replace(/^([^\S\n]*):(?=:[A-Za-z][^\n]*::)/gm, '$1\\u003a').replace(/#(?=#\w*\[)/g, '\\u0023');
}

/** Input and output of a command; tests pass their own. */
export interface CommandIO {
  /** Directory that the command was called in. */
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Whether standard output is a terminal. */
  readonly interactive: boolean;
  /** Width of that terminal. @default there is none */
  readonly columns?: number;
  /** Prints a line of the result, which scripts may read. */
  print(text: string): void;
  /** Prints a line for the user only: progress, hints. */
  note(text: string): void;
}

/** The shell of this process. */
export const processIO: CommandIO = {
  cwd: process.cwd(),
  env: process.env,
  interactive: process.stdout.isTTY === true,
  columns: process.stdout.columns,
  print: (text) => void process.stdout.write(`${forTerminal(text)}\n`),
  note: (text) => void process.stderr.write(`${forTerminal(wrap(text, process.stderr.columns))}\n`),
};

/** Whether a live list can be drawn. Some containers report a terminal width of 0, which would wrap every letter. */
export function drawsLists({ interactive }: Pick<CommandIO, 'interactive'>): boolean {
  return interactive && process.stdout.columns !== 0;
}

/**
 * Variables by which CI systems show themselves. Jenkins sets no `CI` in older versions, Azure Pipelines none at all.
 */
const CI_VARIABLES = ['CI', 'TF_BUILD', 'JENKINS_URL', 'CODEBUILD_BUILD_ID', 'TEAMCITY_VERSION'];

export function isCi({ env }: Pick<CommandIO, 'env'>): boolean {
  return CI_VARIABLES.some((variable) => isSet(env[variable]));
}
