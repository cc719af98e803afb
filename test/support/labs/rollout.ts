import { expect } from 'vitest';
import type { Sample } from '../../../src/rollout-report/canary/sample.js';
import type { RolloutReport } from '../../../src/rollout-report/schema.js';
import type { StatusReport } from '../../../src/schema/index.js';
import { CountingClient } from './counting-client.js';
import type { Lab, Outcome } from './lab.js';
import type { LabAccess } from './lab-access.js';
import { lastReport } from './last-report.js';
import { StockReader } from './stock-reader.js';
import { type Sighting, VoterWatch } from './voter-watch.js';
import { startWriters, type Writer } from './writers.js';

/** One deploy of a cluster that is in use, and what its clients saw of it. */
export interface Observed {
  readonly before: StatusReport;
  readonly after: StatusReport;
  readonly outcome: Outcome;
  /** From the command to its end. */
  readonly deployMs: number;
  readonly writes: Readonly<Record<Writer, readonly Sample[]>>;
  readonly reads: Pick<StockReader, 'read' | 'failures'>;
  /** What a client that counts was told and did not read afterwards. */
  readonly old: readonly string[];
  readonly sightings: readonly Sighting[];
}

/** A deploy that replaces machines, with its report. */
export interface Rollout extends Observed {
  readonly report: RolloutReport;
  /** The report as a page. */
  readonly page: string;
}

/** Runs the deploy of a rollout; a plain deploy by default. */
type Deploy = (variables: Readonly<Record<string, string>>) => Promise<Outcome>;

/** Deploys while clients write through the balancer, the stock client reads, and the voters are counted. */
export async function rollOut(
  lab: Lab,
  access: LabAccess,
  variables: Readonly<Record<string, string>> = {},
  deploy?: Deploy,
): Promise<Rollout> {
  return { ...(await observed(lab, access, variables, deploy)), ...lastReport(lab) };
}

/** The same for a deploy that replaces no machine and so leaves no report. */
export async function observed(
  lab: Lab,
  access: LabAccess,
  variables: Readonly<Record<string, string>> = {},
  deploy: Deploy = (given) => lab.deploy(given),
): Promise<Observed> {
  const before = await lab.status();
  const balancer = await access.balancer();
  await access.prepareMount(balancer);
  const watch = new VoterWatch(access);
  const reader = await StockReader.start(access, balancer);
  const counting = await CountingClient.start(access, balancer);
  const stopWriters = await startWriters(access, balancer);
  let outcome: Outcome;
  let writes: Observed['writes'];
  let old: Observed['old'];
  let sightings: readonly Sighting[];
  let deployMs: number;
  try {
    const began = performance.now();
    outcome = await deploy(variables);
    deployMs = Math.round(performance.now() - began);
  } finally {
    await reader.stop();
    old = await counting.stop();
    writes = await stopWriters();
    sightings = await watch.stop();
  }
  const after = await lab.status();
  return { before, after, outcome, deployMs, writes, reads: reader, old, sightings };
}

/** What a move or an upgrade took, for the report of a test. */
export function figuresOf({ deployMs, report, writes }: Rollout): string {
  const acknowledged = Object.values(writes).flatMap((samples) => samples.filter(({ ok }) => ok)).length;
  const { gap, lost } = report.canary ?? {};
  return `deploy ${deployMs} ms, convergence ${report.to - report.from} ms, write gap ${gap?.ms} ms, ${lost} writes lost, ${acknowledged} of other clients kept`;
}

/** Expects that old machines were destroyed only after the convergence had removed them from the cluster. */
export function expectDestroyedLast({ outcome, before }: Pick<Observed, 'outcome' | 'before'>): void {
  const lines = outcome.text.split('\n');
  const converged = lines.findIndex((line) => /^update quorate_cluster\.cluster\b.*: done after/.test(line));
  const destroyed = lines.flatMap((line, index) => (/^destroy quorate_machine\..* …$/.test(line) ? [index] : []));
  expect(converged, outcome.text).toBeGreaterThan(0);
  // Machines that an earlier deploy created and rolled back may be left: they are among the new ones now.
  expect(destroyed).toHaveLength(before.nodes.filter(({ voter }) => voter).length);
  expect(Math.min(...destroyed)).toBeGreaterThan(converged);
}

/**
 * Expects that no acknowledged write was lost, and that clients read what they were told, which holds in every rollout,
 * whatever happens meanwhile.
 */
export function expectNothingLost({ writes, old }: Pick<Observed, 'writes' | 'old'>): void {
  expect(old).toEqual([]);
  for (const [writer, samples] of Object.entries(writes)) {
    expect(samples.filter(({ ok }) => ok).length, writer).toBeGreaterThan(50);
    expect(
      samples.filter(({ ok, proof }) => ok && proof !== 'kept'),
      writer,
    ).toEqual([]);
  }
}

/** Expects that clients saw no failure either, which holds when nothing goes wrong meanwhile. */
export function expectKept(rollout: Pick<Observed, 'writes' | 'old' | 'reads'>): void {
  expectNothingLost(rollout);
  expect(rollout.writes.go.filter(({ ok }) => !ok)).toEqual([]);
  expect(rollout.reads.failures).toEqual([]);
  expect(new Set(rollout.reads.read)).toEqual(new Set(['kept']));
}
