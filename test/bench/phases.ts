import { cpus } from 'node:os';
import type { Lab } from '../support/labs/lab.js';
import { median, type Run } from './measure.js';

/** A phase of a command. It ends with the first line that matches its pattern. */
export interface Phase {
  readonly name: string;
  readonly end: RegExp;
}

/** Phases of `cdktf deploy` for a new environment. */
export const FRESH_DEPLOY: readonly Phase[] = [
  { name: 'cdktf and synth', end: /Initializing the backend/ },
  { name: 'terraform init and plan', end: /Creating\.\.\./ },
  { name: 'image and machines', end: /quorate_member.*Creating\.\.\./ },
  { name: 'members, then waiting for the seal server', end: /quorate_cluster.*Creating\.\.\./ },
  { name: 'configure: three engines start', end: / initialize / },
  { name: 'initialize', end: / open / },
  { name: 'open and lead', end: / (secure|join) / },
  { name: 'secure, and two join', end: / open / },
  { name: 'open both, in sync', end: / verify / },
  { name: 'prove, admit, report', end: /quorate_cluster.*Creation complete/ },
  { name: 'end of terraform and cdktf', end: /$^/ },
];

/** Phases of `cdktf deploy` that changes nothing. */
export const UNCHANGED_DEPLOY: readonly Phase[] = [
  { name: 'cdktf and synth', end: /Initializing the backend/ },
  { name: 'terraform init', end: /successfully initialized/ },
  { name: 'plan: provider starts, machines and cluster are looked at', end: /No changes/ },
  { name: 'end of terraform and cdktf', end: /$^/ },
];

/** Follows the output of one run; `ended()` gives the seconds of each phase. */
export function follow(phases: readonly Phase[], now: () => number = () => performance.now()) {
  const marks = [now()];
  return {
    line: (line: string): void => {
      // A line ends one phase at most: phases whose lines arrive together take no time.
      if (phases[marks.length - 1]?.end.test(line)) marks.push(now());
    },
    ended: (): number[] => {
      while (marks.length <= phases.length) marks.push(now());
      return marks.slice(1).map((mark, index) => (mark - (marks[index] ?? mark)) / 1000);
    },
  };
}

/** Where the time goes: the median of each phase over the runs, one line each. */
export function describePhases(phases: readonly Phase[], runs: readonly (readonly number[])[]): string {
  return phases
    .map(({ name }, index) => `  ${median(runs.map((run) => run[index] ?? 0)).toFixed(2)} s  ${name}\n`)
    .join('');
}

/** Phases of an upgrade by `quorate deploy`. */
export const UPGRADE: readonly Phase[] = [
  { name: 'plan', end: /^fingerprint / },
  { name: 'image and machines', end: /^update quorate_cluster/ },
  { name: 'settings', end: /^ +take and verify/ },
  { name: 'snapshot', end: /^ +configure / },
  { name: 'join', end: /^ +verify / },
  { name: 'votes and leadership', end: /^update quorate_cluster.*done/ },
  { name: 'destruction', end: /$^/ },
];

/** Phases of a first `quorate deploy`. */
export const FIRST_DEPLOY: readonly Phase[] = [
  { name: 'plan', end: /^fingerprint / },
  { name: 'image and machines', end: /^create quorate_cluster/ },
  { name: 'bootstrap', end: /$^/ },
];

/** Seconds that a processor has been idle, on average. */
export const idleSeconds = (): number =>
  cpus().reduce((sum, { times }, _, all) => sum + times.idle / all.length, 0) / 1000;

/** Deploys. Returns its duration, that of each phase, and for how long the processors were idle. */
export async function profiledDeploy(lab: Lab, name: string, phases: readonly Phase[], variables = {}): Promise<Run> {
  const clocks = { '': follow(phases), ', idle': follow(phases, () => idleSeconds() * 1000) };
  const onLine = (line: string) => {
    for (const clock of Object.values(clocks)) clock.line(line);
  };
  const { exitCode, text } = await lab.tryDeploy({ variables, onLine });
  if (exitCode !== 0) throw new Error(text);
  return Object.fromEntries(
    Object.entries(clocks).flatMap(([kind, { ended }]) => [
      [`${name}${kind}`, ended().reduce((sum, seconds) => sum + seconds)],
      ...ended().map((seconds, at) => [`${name}: ${phases[at]?.name}${kind}`, seconds]),
    ]),
  );
}
