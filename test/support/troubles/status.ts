// An operator who knows only what `quorate status` says.
import { setTimeout as delay } from 'node:timers/promises';
import { expect } from 'vitest';
import type { Problem, StatusReport } from '../../../src/schema/index.js';
import type { Lab } from '../labs/lab.js';
import { until } from '../until.js';

export const POLL_MS = 3_000;
/** Generous: the computer may be busy. */
export const PATIENCE_MS = 300_000;
/** A trouble that needs more commands is not repaired by them. */
const MOST_COMMANDS = 3;

/** By command, the flags that stand for the answers of a person at a terminal. */
const CONSENT: Readonly<Record<string, readonly string[]>> = {
  deploy: ['--auto-approve'],
  recover: ['--yes', '--accept-loss'],
};

export type Operator = Pick<Lab, 'status' | 'quorate'>;

/** Advice that is not a command of Quorate, and how the operator follows it. */
export interface ManualStep {
  /** Is matched against the fix of each problem. */
  readonly advice: RegExp;
  readonly follow: (match: RegExpExecArray, problem: Problem) => Promise<unknown>;
}

/** Runs `quorate status` until it shows this. */
export function observeStatus(
  operator: Operator,
  what: string,
  shows: (report: StatusReport) => boolean,
): Promise<StatusReport> {
  const ask = async () => {
    const report = await operator.status();
    return shows(report) ? report : await delay(POLL_MS, { not: report });
  };
  return until(what, ask, PATIENCE_MS);
}

/**
 * Types the first command that status says to run, until the cluster is healthy. Each command has to succeed.
 *
 * @param byHand comes before any command, and is done once for each distinct text that matches
 */
export async function followStatus(
  operator: Operator,
  onTyped: (line: string) => void,
  byHand: readonly ManualStep[] = [],
): Promise<void> {
  const printed: string[] = [];
  const done = new Set<string>();
  const manualIn = (problems: readonly Problem[]) =>
    problems
      .flatMap((problem) => byHand.map(({ advice, follow }) => ({ problem, follow, match: advice.exec(problem.fix) })))
      .find(({ match }) => match && !done.has(match[0]));
  for (;;) {
    const { problems } = await observeStatus(
      operator,
      'status is healthy or says what to do',
      ({ healthy, problems }) => healthy || (manualIn(problems) ?? commandIn(problems)) !== undefined,
    );
    const manual = manualIn(problems);
    if (manual?.match) {
      done.add(manual.match[0]);
      await manual.follow(manual.match, manual.problem);
      onTyped(`by hand for ${manual.problem.code}: ${manual.match[0]}`);
      continue;
    }
    const command = commandIn(problems);
    if (command === undefined) return;
    expect(printed.length, [...printed, JSON.stringify(problems)].join('\n')).toBeLessThan(MOST_COMMANDS);
    const outcome = await operator.quorate([...command, ...(CONSENT[command[0] ?? ''] ?? [])]);
    onTyped(`${command[0]} for ${problems.map(({ code }) => code).join(' ')}`);
    expect(outcome.exitCode, `the advice \`quorate ${command.join(' ')}\` has failed:\n${outcome.text}`).toBe(0);
    printed.push(outcome.text);
  }
}

/** The arguments of the first command of Quorate that any advice begins with. */
function commandIn(problems: readonly Problem[]): readonly string[] | undefined {
  const commands = problems.flatMap(({ fix }) => /^Run `(?:npx )?quorate ([^`]+)`/.exec(fix)?.[1] ?? []);
  return commands[0]?.split(' ');
}
