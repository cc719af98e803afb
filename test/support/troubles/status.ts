// An operator who knows only what `quorate status` says.
import { setTimeout as delay } from 'node:timers/promises';
import { expect } from 'vitest';
import type { Problem, StatusReport } from '../../../src/schema/index.js';
import type { Lab, Outcome } from '../labs/lab.js';
import { until } from '../until.js';

export const POLL_MS = 3_000;
/** Generous: the computer may be busy. */
export const PATIENCE_MS = 300_000;
/** A trouble that needs more commands is not repaired by them. */
const MOST_COMMANDS = 3;

/** Runs `quorate status` until it shows this. */
export function observeStatus(lab: Lab, what: string, shows: (report: StatusReport) => boolean): Promise<StatusReport> {
  const ask = async () => {
    const report = await lab.status();
    return shows(report) ? report : await delay(POLL_MS, { not: report });
  };
  return until(what, ask, PATIENCE_MS);
}

/** Types the first command that status says to run, until the cluster is healthy. */
export async function followStatus(lab: Lab, onTyped: (line: string) => void): Promise<void> {
  const outcomes: Outcome[] = [];
  for (;;) {
    const { problems } = await observeStatus(
      lab,
      'status is healthy or names a command',
      (report) => report.healthy || commandIn(report.problems) !== undefined,
    );
    const command = commandIn(problems);
    if (command === undefined) return;
    const story = [...outcomes.map(({ text }) => text), JSON.stringify(problems)].join('\n');
    expect(outcomes.length, story).toBeLessThan(MOST_COMMANDS);
    // The flag stands for the "yes" of a person at a terminal.
    const outcome = await lab.quorate(command[0] === 'deploy' ? [...command, '--auto-approve'] : command);
    const failure = outcome.exitCode === 0 ? '' : ` (failed: ${outcome.stderr.slice(-600)})`;
    onTyped(`${command[0]} for ${problems.map(({ code }) => code).join(' ')}${failure}`);
    outcomes.push(outcome);
  }
}

/** The arguments of the first command of Quorate that any advice begins with. */
function commandIn(problems: readonly Problem[]): readonly string[] | undefined {
  const commands = problems.flatMap(({ fix }) => /^Run `(?:npx )?quorate ([^`]+)`/.exec(fix)?.[1] ?? []);
  return commands[0]?.split(' ');
}
