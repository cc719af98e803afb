/** One figure: what was measured, in which unit, and what the same machine needs for something comparable. */
export interface Figure {
  readonly name: string;
  readonly unit: 's' | 'MB';
  /** What it should stay below, in the unit; null where only the distribution is of interest. */
  readonly target: number | null;
  readonly samples: readonly number[];
  /** What the ratio compares with. */
  readonly against?: { readonly name: string; readonly samples: readonly number[] };
}

/** Runs `work` once to warm up, then `runs` times. Returns the seconds of each counted run, without its `before`. */
export async function seconds(
  runs: number,
  work: () => Promise<unknown>,
  before: () => Promise<unknown> = async () => undefined,
): Promise<number[]> {
  await before();
  await work();
  const samples: number[] = [];
  for (let run = 0; run < runs; run += 1) {
    await before();
    const start = performance.now();
    await work();
    samples.push((performance.now() - start) / 1000);
  }
  return samples;
}

/** The middle of the samples. */
export function median(samples: readonly number[]): number {
  const sorted = [...samples].sort((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? upper) + upper) / 2;
}

/** A figure as one line of the report. */
export function describe({ name, unit, target, samples, against }: Figure): string {
  const value = (number: number): string => `${number.toFixed(unit === 's' ? 2 : 0)} ${unit}`;
  const range = `${value(Math.min(...samples))} to ${value(Math.max(...samples))}, ${samples.length} runs`;
  const goal = target === null ? '' : `, target ${value(target)}: ${median(samples) <= target ? 'met' : 'not met'}`;
  const ratio = against
    ? `, ${(median(samples) / median(against.samples)).toFixed(2)} × ${against.name} (${value(median(against.samples))})`
    : '';
  return `${name}: median ${value(median(samples))} (${range})${goal}${ratio}`;
}

/** The seconds of one run, by name. */
export type Run = Record<string, number>;

/** Repeats a long measurement, and prints each run. @param against the name that a figure is compared with */
export async function figuresOf(
  runs: number,
  measure: () => Promise<Run>,
  against: (name: string) => string | undefined = () => undefined,
): Promise<Figure[]> {
  const all: Run[] = [];
  while (all.length < runs) {
    const run = await measure();
    const values = Object.entries(run).map(([name, value]) => `${name} ${value.toFixed(2)}`);
    process.stdout.write(`run ${all.push(run)} of ${runs}: ${values.join('; ')}\n`);
  }
  const series = (name: string) => ({ name, samples: all.map((run) => run[name] ?? Number.NaN) });
  return Object.keys(all[0] ?? {}).map((name) => {
    const other = against(name);
    return { ...series(name), unit: 's', target: null, ...(other && { against: series(other) }) };
  });
}
