import { counted, type SafeText, say } from '../mask/safe-text.js';
import type { Moment } from '../model.js';

/** Consecutive moments with the same voters, quorum and tolerance. */
export interface Phase extends Omit<Moment, 'what'> {
  /** The first step, and the last one if there are several. */
  readonly what: SafeText;
  /** How many moments it spans. */
  readonly length: number;
}

/** Groups the moments of an apply into phases: an apply has many steps, but the figures change only a few times. */
export function phasesOf(moments: readonly Moment[]): Phase[] {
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
    return { ...first, what, length: rest.length + 1 };
  });
}

function alike(a: Moment, b: Moment): boolean {
  return a.voters === b.voters && a.quorum === b.quorum && a.tolerance === b.tolerance && a.shortfall === b.shortfall;
}

/** A step without its reason, which follows a dash. */
function briefly(what: SafeText): SafeText {
  return (what.split(' — ')[0] ?? what) as SafeText;
}
