import { join } from 'node:path';
import {
  describeProgress,
  type EngineClient,
  newestPublished,
  publishedChangelog,
  releaseName,
} from '../../engine/index.js';
import { Isolation, type Program, Sandbox, SPACE_FACTOR, temporaryPaths } from '../../sandbox/index.js';
import { type EngineName, type EngineRelease, QuorateError, reasonOf } from '../../schema/index.js';
import { refusal } from './input-files.js';
import { changelogNotes, type Features, knownNotes, type Note, spansOf } from './notes.js';
import { foreseenBreaks, isolationLine, type RehearsalReport, stepsOf, type Untried, verdictOf } from './report.js';
import { programOf, routeOf, unrecordedRelease } from './route.js';
import { endpointOf } from './server-settings.js';
import { type ForeignSnapshot, inspectSnapshot, takeSnapshot } from './snapshot.js';
import { type RunOrder, UpgradeRun } from './upgrade-run.js';

/** What to rehearse. */
export interface RehearsalOrder extends RunOrder {
  readonly source: { readonly file: string } | { readonly from: string; connect(address: string): EngineClient };
  /** A release, or the newest one of an engine; without a name, of the engine that the cluster runs. */
  readonly to: EngineRelease | { readonly newest: EngineName | null };
  readonly via: readonly EngineRelease[];
  readonly programs: readonly Program[];
  /** The target's changelog as Markdown. @default the vendor's is fetched */
  readonly changelog: string | undefined;
  readonly env: NodeJS.ProcessEnv;
}

/**
 * Opens a snapshot in an isolated copy with the release that wrote it, then upgrades that copy. What works with the first
 * release is tried with each later one. Nothing is left afterwards.
 *
 * @throws QuorateError when the rehearsal cannot be made. What breaks is no error, but in the report.
 */
export async function rehearse(order: RehearsalOrder): Promise<RehearsalReport> {
  const { settings, progress, signal, env } = order;
  const isolation = await Isolation.open(await temporaryPaths(), settings.endpoints, settings);
  try {
    const snapshot = await snapshotOf(order, isolation);
    const from = snapshot.release ?? unrecordedRelease(order.programs);
    const route = routeOf(from, await targetOf(order, from), order.via);
    await isolation.assertFree(SPACE_FACTOR * snapshot.bytes);
    const original = [...snapshot.members, ...('from' in order.source ? [order.source.from] : [])];
    await isolation.forbid(original.map(endpointOf));
    const fence = { ...isolation.proof, reaches: settings.endpoints.map(({ address, port }) => `${address}:${port}`) };
    progress(isolationLine(fence));
    const programs: Program[] = [];
    for (const release of route) {
      const onProgress = (event: Parameters<typeof describeProgress>[0]) =>
        progress(`${releaseName(release)}: ${describeProgress(event)}`);
      programs.push(await programOf(release, order.programs, { env, signal, onProgress }));
    }
    const run = new UpgradeRun(order, await Sandbox.in(isolation, signal), snapshot);
    const { features } = await run.along(programs);
    features.set(`seal/${settings.seal}`, [`seal ${settings.seal}`]);
    const changelog = await changelogFor(order, route, features, run.untried);
    const { index, bytes, entries, seal, members } = snapshot;
    const foreseen = route
      .slice(1)
      .flatMap((to, at) => foreseenBreaks(route[at] ?? to, to, settings.traits, members.length));
    const found = {
      snapshot: { index, bytes, entries, nodes: members.length, seal },
      runs: run.runs,
      breaks: [...foreseen, ...run.breaks],
    };
    return {
      schema: 1,
      when: new Date().toISOString(),
      verdict: verdictOf(found.breaks, run.untried),
      from: releaseName(from),
      to: releaseName(route.at(-1) ?? from),
      ...found,
      fence,
      tried: run.tried,
      untried: run.untried,
      notes: spansOf(route).flatMap((span) => knownNotes(span, features)),
      changelog,
      steps: stepsOf(route, found),
    };
  } finally {
    await isolation.close();
  }
}

async function snapshotOf(
  { source, settings, progress, signal }: RehearsalOrder,
  { paths: { folder } }: Isolation,
): Promise<ForeignSnapshot> {
  const file = 'file' in source ? source.file : join(folder, 'taken.snap');
  let running: string | undefined;
  if ('from' in source) {
    progress(`taking a snapshot of ${source.from}`);
    running = /^\d+\.\d+\.\d+/.exec(await takeSnapshot(source.from, source.connect, file, signal))?.[0];
  }
  progress('reading the snapshot');
  const snapshot = await inspectSnapshot(file, signal);
  const { type } = snapshot.seal;
  if (type !== settings.seal) {
    throw refusal(
      `the snapshot is sealed by ${type}, and ${settings.traits ? `the configuration has ${settings.seal}` : 'no configuration was given'}`,
      type === 'shamir'
        ? 'Give the configuration of the servers that the snapshot is from, or none.'
        : `Specify a file with the servers' \`seal "${type}"\` stanza: --config FILE. Recovery shares do not unseal; only the seal's key opens this snapshot.`,
    );
  }
  return running ? { ...snapshot, release: { name: snapshot.release?.name ?? 'vault', version: running } } : snapshot;
}

async function targetOf({ to, env, signal }: RehearsalOrder, from: EngineRelease): Promise<EngineRelease> {
  if (!('newest' in to)) return to;
  const name = to.newest ?? from.name;
  return { name, version: await newestPublished(name, { env, signal }) };
}

async function changelogFor(
  order: RehearsalOrder,
  route: readonly EngineRelease[],
  features: Features,
  untried: Untried[],
): Promise<Note[]> {
  const all: Note[] = [];
  for (const span of spansOf(route)) {
    const missing = (reason: string) => untried.push({ kind: 'changelog', subject: span.name, reason });
    const given = span.name === route.at(-1)?.name ? order.changelog : undefined;
    try {
      if (given === undefined) order.progress(`reading the changelog of ${span.name}`);
      const { notes, isComplete } = changelogNotes(
        given ?? (await publishedChangelog(span.name, span.after, order)),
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
