// The engine of new stacks, and its release.
import { isRateLimited, refreshReleaseData } from '../../engine/index.js';
import { type CommandIO, privateCaFix } from '../../lib/index.js';
import {
  type EngineName,
  type EngineRelease,
  NEWEST_TESTED,
  shippedReleaseData,
  supportedMinorOf,
  supportGap,
} from '../../schema/index.js';
import { answerer, refusal } from './questions.js';

export interface EngineOptions {
  readonly engine?: EngineName;
  readonly yes: boolean;
}

export const ENGINE_TITLES: Readonly<Record<EngineName, string>> = { openbao: 'OpenBao', vault: 'Vault' };

/** How long the vendor may take. */
const PATIENCE_MS = 10_000;

/** Asks for the engine, unless the option specifies it. @throws QuorateError `QRT-CONFIRM` */
export async function startingRelease(io: CommandIO, options: EngineOptions, stack: string): Promise<EngineRelease> {
  const question = { text: 'Engine: openbao (MPL license) or vault (BUSL license)', fallback: 'openbao' };
  const name = (await answerer(io, options.yes)(question, options.engine, engineNamed)) ?? 'openbao';
  return { name, version: await startingVersion(io, name, stack) };
}

function engineNamed(answer: string): EngineName {
  const name = answer.toLowerCase();
  if (name === 'openbao' || name === 'vault') return name;
  throw refusal('that is not an engine', 'Enter openbao or vault.');
}

/**
 * The newest patch release of the tested minor version, or of the newest one if that gets no more fixes. Without the
 * vendor it is the tested release, which needs no entry in the project's lock.
 */
async function startingVersion({ env, note }: CommandIO, name: EngineName, stack: string): Promise<string> {
  const [tested, title] = [NEWEST_TESTED[name], ENGINE_TITLES[name]];
  const fallBack = (why: string) => {
    const gap = supportGap({ name, version: tested }, shippedReleaseData());
    note(
      `The stacks start on ${title} ${tested}, which may be missing security fixes: ${why}\n` +
        (gap ? `${gap.reason}; ${gap.take} is available. ` : '') +
        `To get the newest safe release later, run \`npx quorate upgrade ${stack}\`.`,
    );
    return tested;
  };
  if (env['QUORATE_ENGINE_NEWS'] === 'off') return fallBack('QUORATE_ENGINE_NEWS is off');
  note(`reading the releases of ${name}`);
  const signal = AbortSignal.timeout(PATIENCE_MS);
  const { data, failures } = await refreshReleaseData([name], Date.now(), { env, signal });
  const failure = failures.get(name);
  if (failure && signal.aborted) return fallBack(`the vendor did not answer in ${PATIENCE_MS / 1000} s`);
  // The limit is on the list of releases. The download of a known one still works.
  if (failure && !isRateLimited(failure))
    return fallBack([failure.message, privateCaFix(failure)].filter(Boolean).join('\n'));
  const { newest } = supportedMinorOf(tested, data[name]) ?? data[name].supported[0];
  const doubt = failure ? ` as of ${data[name].as_of}: ${failure.message}` : '';
  note(`The stacks start on ${title} ${newest}, the newest safe patch release${doubt}.`);
  return newest;
}
