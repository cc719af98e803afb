import { join } from 'node:path';
import { type EngineClient, newestPublished, publishedChangelog, releaseName } from '../../engine/index.js';
import { Isolation, type Program, temporaryPaths } from '../../sandbox/index.js';
import { type EngineName, type EngineRelease, QuorateError, reasonOf } from '../../schema/index.js';
import { assertSameSeal, ForeignCopy } from './foreign-copy.js';
import { newestSnapshot } from './newest-snapshot.js';
import { changelogNotes, type Features, knownNotes, type Note, spansOf } from './notes.js';
import {
  coverageOf,
  foreseenBreaks,
  type RehearsalReport,
  snapshotInfo,
  stepsOf,
  type Untried,
  verdictOf,
} from './report.js';
import { routeOf, unrecordedRelease } from './route.js';
import { type ForeignSnapshot, inspectSnapshot, takeSnapshot } from './snapshot.js';
import { type RunRequest, UpgradeRun } from './upgrade-run.js';

/** What to rehearse. */
export interface RehearsalRequest extends RunRequest {
  /** `file` may also be a directory or a bucket, whose newest snapshot is taken. */
  readonly source: { readonly file: string } | { readonly from: string; connect(address: string): EngineClient };
  /** A release, or the newest one of an engine; without a name, of the engine that the cluster runs. */
  readonly to: EngineRelease | { readonly newest: EngineName | null };
  readonly via: readonly EngineRelease[];
  /** The target's changelog as Markdown. @default the vendor's is fetched */
  readonly changelog: string | undefined;
}

/**
 * Opens a snapshot in an isolated copy with the release that wrote it, then upgrades that copy. What works with the first
 * release is tried with each later one. Nothing is left afterwards.
 *
 * @throws QuorateError when the rehearsal cannot be made. What breaks is no error, but in the report.
 */
export async function rehearse(request: RehearsalRequest): Promise<RehearsalReport> {
  const { settings, source } = request;
  const isolation = await Isolation.open(await temporaryPaths(), settings.endpoints, settings);
  let copy: ForeignCopy | undefined;
  try {
    const snapshot = await snapshotOf(request, isolation);
    const from = snapshot.release ?? unrecordedRelease(request.programs);
    const route = routeOf(from, await targetOf(request, from), request.via);
    copy = await ForeignCopy.in(isolation, snapshot, request, 'from' in source ? [source.from] : []);
    const programs: Program[] = [];
    for (const release of route) programs.push(await copy.program(release));
    const run = new UpgradeRun(request, copy);
    const { baseline, replay } = await run.along(programs);
    const { features } = baseline.inventory;
    features.set(`seal/${settings.seal}`, [`seal ${settings.seal}`]);
    const changelog = await changelogFor(request, route, features, run.untried);
    const foreseen = route
      .slice(1)
      .flatMap((to, at) => foreseenBreaks(route[at] ?? to, to, settings.traits, snapshot.members.length));
    // What is known of a setting says more than the error of the parser.
    const measured = run.breaks.filter(
      ({ kind, reason }) => kind !== 'configuration' || !foreseen.some(({ subject }) => reason.includes(subject)),
    );
    const found = {
      snapshot: snapshotInfo(snapshot),
      runs: run.runs,
      breaks: [...foreseen, ...measured].toSorted((a, b) => (b.requests ?? 0) - (a.requests ?? 0)),
    };
    return {
      schema: 1,
      when: new Date().toISOString(),
      verdict: verdictOf(found.breaks, run.untried),
      from: releaseName(from),
      to: releaseName(route.at(-1) ?? from),
      cluster: run.cluster,
      ...found,
      differences: run.differences,
      fence: copy.fence,
      ...coverageOf(baseline, run.untried),
      ...(replay && { replay: replay.summary }),
      untried: run.untried,
      notes: spansOf(route).flatMap((span) => knownNotes(span, features)),
      changelog,
      steps: stepsOf(route, found),
    };
  } finally {
    await copy?.close();
    await isolation.close();
  }
}

async function snapshotOf(request: RehearsalRequest, { paths: { dir } }: Isolation): Promise<ForeignSnapshot> {
  const { source, settings, progress, signal } = request;
  const file = 'file' in source ? (await newestSnapshot(source.file, dir, request)).file : join(dir, 'taken.snap');
  let running: string | undefined;
  if ('from' in source) {
    progress(`taking a snapshot of ${source.from}`);
    running = /^\d+\.\d+\.\d+/.exec(await takeSnapshot(source.from, source.connect, file, signal))?.[0];
  }
  progress('reading the snapshot');
  const snapshot = await inspectSnapshot(file, signal);
  assertSameSeal(snapshot, settings);
  return running ? { ...snapshot, release: { name: snapshot.release?.name ?? 'vault', version: running } } : snapshot;
}

async function targetOf({ to, env, signal }: RehearsalRequest, from: EngineRelease): Promise<EngineRelease> {
  if (!('newest' in to)) return to;
  const name = to.newest ?? from.name;
  return { name, version: await newestPublished(name, { env, signal }) };
}

async function changelogFor(
  request: RehearsalRequest,
  route: readonly EngineRelease[],
  features: Features,
  untried: Untried[],
): Promise<Note[]> {
  const all: Note[] = [];
  for (const span of spansOf(route)) {
    const missing = (reason: string) => untried.push({ kind: 'changelog', subject: span.name, reason });
    const given = span.name === route.at(-1)?.name ? request.changelog : undefined;
    try {
      if (given === undefined) request.progress(`reading the changelog of ${span.name}`);
      const { notes, isComplete } = changelogNotes(
        given ?? (await publishedChangelog(span.name, span.after, request)),
        span,
        features,
      );
      if (!isComplete) missing(`it has no entry for ${span.upTo}`);
      all.push(...notes);
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      missing(`${reasonOf(error)}. Give a copy of it with --changelog FILE`);
    }
  }
  return all;
}
