import { Argument, Command } from 'commander';
import { refreshReleaseData, releaseDataFile } from '../../engine/index.js';
import { interruptible } from '../../lib/index.js';
import {
  type EngineName,
  engineName,
  minorOf,
  NEWEST_TESTED,
  plain,
  type ReleaseData,
  safetyOf,
} from '../../schema/index.js';
import { EXIT, runCommand, withExitCodes } from '../exit.js';
import { table } from '../render/table.js';
import type { EngineCommandContext } from './transfer.js';

/** `quorate engine news [ENGINE]`: refreshes the release data, and prints what is known, also when a vendor does not answer. */
export function newsCommand(
  { print, note, ...options }: EngineCommandContext,
  clock: () => number = Date.now,
): Command {
  const command = new Command('news')
    .description('ask the vendors which releases get fixes and which have vulnerabilities, for status and doctor')
    .addArgument(new Argument('[engine]', 'default: both').choices(engineName.options))
    .option('--json', 'print a JSON object, and no progress', false)
    .action((only: EngineName | undefined, { json }: { json: boolean }) =>
      runCommand({ note }, EXIT.failed, async () => {
        const names = only === undefined ? engineName.options : [only];
        const now = clock();
        if (!json) note(`reading the releases of ${names.join(' and ')}`);
        const { data, failures } = await interruptible(async (signal) => {
          const refreshed = await refreshReleaseData(names, now, { ...options, signal });
          signal.throwIfAborted();
          return refreshed;
        });
        for (const [name, failure] of failures) note(`${name} was not refreshed. ${failure.toString()}`);
        const engines = names.map((name) => {
          const failure = failures.get(name);
          const error = failure ? { code: failure.code, message: failure.message, fix: failure.fix } : null;
          return { ...summaryOf(name, data, now), error };
        });
        const file = releaseDataFile(options.env ?? process.env);
        print(json ? JSON.stringify({ file, engines }, null, 2) : render(engines));
        return failures.size === 0 ? EXIT.done : EXIT.failed;
      }),
    );
  return withExitCodes(command, {
    0: 'refreshed',
    1: 'at least one engine was not refreshed; its earlier data is printed',
  });
}

function summaryOf(name: EngineName, data: ReleaseData, now: number) {
  const { as_of, supported } = data[name];
  return {
    name,
    as_of,
    newest_tested: NEWEST_TESTED[name],
    supported: supported.map((minor) => ({
      ...minor,
      state: safetyOf({ name, version: minor.newest }, data, now).state,
    })),
  };
}

function render(engines: readonly ReturnType<typeof summaryOf>[]): string {
  const rows = engines.flatMap(({ name, as_of, supported }) =>
    supported.map(({ newest, security_fix, state }) => [
      `${name} ${minorOf(newest)}`,
      newest,
      state === 'unknown' ? 'not known' : state,
      security_fix ?? '-',
      as_of,
    ]),
  );
  const tested = engines.map(({ name, newest_tested }) => `${name} ${newest_tested}`).join(' and ');
  return [
    ...table(['GETS FIXES', 'NEWEST', 'STATE', 'LAST SECURITY FIX', 'AS OF'], rows, plain),
    '',
    `Quorate was tested up to ${tested}. Rehearse a newer release first.`,
  ].join('\n');
}
