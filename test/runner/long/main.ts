// `npm run test:long`: shows the results of the shards, or runs suites and records theirs.
import { join } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
// @ts-expect-error -- scripts run before anything is installed, so they are plain JavaScript without types
import { runTool } from '../../../scripts/setup/child.mjs';
// @ts-expect-error -- the same
import { installFor } from '../../../scripts/setup/test-programs.mjs';
import { duration, secondsOf } from '../../../src/schema/seconds.js';
import { ROOT } from '../imports.js';
import { affecting, changedSince, headOf } from './changes.js';
import { readResults, recordResult } from './results.js';
import { runSuite } from './run-suite.js';
import { runWithin } from './schedule.js';
import { SUITES, type Suite } from './shards.js';
import { renderStatus, type SuiteStatus, shardsOf, slowestFirst, staleSuites, statusOf } from './status.js';

const RESULTS = join(ROOT, 'test/long/results.json');
const IDS = SUITES.map(({ id }) => id);
/** With one of these variables, a suite is not the one that its result would name. */
const OVERRIDE = /^QUORATE_(SEED|SOAK|BAO|RUNS|FUZZ|DHCP_SECONDS|TEST_(ENGINE|SEAL|MACHINES|SERVERS))$/;

const command = new Command('npm run test:long --')
  .description('Without arguments, shows the duration of each shard and the last commit at which it passed.')
  .argument('[names...]', 'the shards to run, or single suites as SHARD/FILE')
  .option('--stale', 'run the suites that have not passed on these sources, the longest unverified first')
  .option('--all', 'run every shard')
  .option('--budget <time>', 'start only suites that should end within this time, such as 90m or 2h', parseBudget)
  .option('-t, --title <pattern>', 'run only tests with a matching title, and record no result')
  .addOption(new Option('--json', 'show the results as JSON, and run nothing').conflicts(['stale', 'all', 'budget']))
  .parse();
const names = command.args;
const options = command.opts<{ stale?: true; all?: true; budget?: number; title?: string; json?: true }>();

const unknown = names.find((name) => !SUITES.some((suite) => isNamed(suite, name)));
if (unknown !== undefined)
  command.error(`There is no shard or suite "${unknown}": npm run test:long lists the shards.`);

if (options.json) print(JSON.stringify(shardsOf(readStatus()), null, 2));
else if (options.stale) await run(staleSuites(readStatus()));
else if (options.all || names.length > 0) await run(slowestFirst(readStatus()));
else if (options.budget || options.title) command.error('Name a shard to run, or add --stale.');
else
  print(`${renderStatus(readStatus())}\nRun a shard with npm run test:long NAME, or see npm run test:long -- --help.`);

async function run(suites: readonly SuiteStatus[]): Promise<void> {
  const commit = headOf(ROOT) ?? '';
  const changedAtStart = changedSince(ROOT, commit);
  if (suites.length > 0 && (await installFor('long')) !== 0) command.error('The set-up failed: see above.');
  const interrupt = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => interrupt.abort());
  const secondsLeft = () => (interrupt.signal.aborted ? -1 : (options.budget ?? Infinity) - process.uptime());
  const problems: string[] = [];
  let hasRunTests = false;

  const postponed = await runWithin(suites, secondsLeft, async (suite) => {
    const reasonAtStart = reasonNotToRecord(suite, changedAtStart);
    announce(suite, `starts (${suites.indexOf(suite) + 1} of ${suites.length})`, reasonAtStart);
    const filter = options.title ? [`--testNamePattern=${options.title}`] : [];
    const { outcome, seconds, passed, failures } = await runSuite(suite, filter, interrupt.signal);
    if (interrupt.signal.aborted) return;
    hasRunTests ||= passed > 0 || outcome === 'failed';
    const reason = reasonAtStart ?? reasonNotToRecord(suite, changedSince(ROOT, commit));
    const at = new Date().toISOString().replace(/\.\d+/, '');
    if (!reason) recordResult(RESULTS, IDS, suite.id, outcome, { commit, seconds, at });
    announce(suite, `${outcome} in ${duration(seconds * 1_000)}`, reason);
    if (outcome === 'failed') problems.push(`${suite.name} failed:\n${failures}`);
    if (outcome === 'skipped' && !options.title) problems.push(`${suite.name} skipped tests, so it has not passed.`);
  });

  if (options.title && !hasRunTests) problems.push(`No test has a title that matches "${options.title}".`);
  if (problems.length > 0)
    await runTool('tsx', ['test/runner/prerequisites.ts', 'long'], { env: { QUORATE_TEST_ALL: '1' } });
  print(['', ...problems, renderStatus(readStatus())].join('\n'));
  if (postponed.length > 0)
    print(`Suites not started: ${postponed.length}. Continue with --stale; a slow one may need a larger budget.`);
  process.exitCode = interrupt.signal.aborted ? 130 : Number(problems.length > 0);
}

/** A result says that the whole suite, as it is in a commit, had this outcome. */
function reasonNotToRecord(suite: Suite, changed: readonly string[] | undefined): string | undefined {
  if (options.title) return 'only some of its tests ran';
  const variable = Object.keys(process.env).find((name) => OVERRIDE.test(name) && process.env[name]);
  if (variable) return `${variable} is set`;
  if (changed === undefined) return 'this is not a git checkout';
  const [file] = affecting(suite, changed);
  return file && `${file} was not committed when the run began`;
}

/** The status of the named suites, in the order of the names; without names, of all. */
function readStatus(): SuiteStatus[] {
  const results = readResults(RESULTS);
  const commits = new Set(Object.values(results).flatMap(({ pass }) => pass?.commit ?? []));
  const changes = new Map([...commits].map((commit) => [commit, changedSince(ROOT, commit)]));
  const named = new Set(names.flatMap((name) => SUITES.filter((suite) => isNamed(suite, name))));
  const suites = names.length > 0 ? [...named] : SUITES;
  return suites.map((suite) => statusOf(suite, results[suite.id], (commit) => changes.get(commit)));
}

function isNamed(suite: Suite, name: string): boolean {
  return suite.shard === name || suite.name === name;
}

function parseBudget(text: string): number {
  const seconds = secondsOf(text);
  if (seconds > 0) return seconds;
  throw new InvalidArgumentError('Expected a time such as 90m or 2h.');
}

function announce({ name }: Suite, event: string, whyNotRecorded: string | undefined): void {
  print(`== ${name} ${event}${whyNotRecorded ? `; not recorded: ${whyNotRecorded}` : ''}`);
}

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}
