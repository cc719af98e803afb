import { counted, type SafeText, say } from '../mask/safe-text.js';
import type { Moment } from '../model.js';

/**
 * Groups consecutive moments with the same voters, quorum and tolerance into phases: an apply has many steps, but the
 * figures change only a few times. A phase is named by its first step, and by the last one if there are several.
 */
export function phasesOf(moments: readonly Moment[]): Moment[] {
  const runs: [Moment, ...Moment[]][] = [];
  for (const moment of moments) {
    const run = runs.at(-1);
    if (run !== undefined && alike(run[0], moment)) run.push(moment);
    else runs.push([moment]);
  }
  return runs.map(([first, ...rest]) => {
    const last = rest.at(-1);
    const what =
      last === undefined
        ? briefly(first.what)
        : say`${briefly(first.what)} … ${briefly(last.what)} (${counted(rest.length + 1, 'step')})`;
    return { ...first, what };
  });
}

function alike(a: Moment, b: Moment): boolean {
  return a.voters === b.voters && a.quorum === b.quorum && a.tolerance === b.tolerance && a.shortfall === b.shortfall;
}

/** A step without its reason, which follows a dash. */
function briefly(what: SafeText): SafeText {
  return (what.split(' — ')[0] ?? what) as SafeText;
}
