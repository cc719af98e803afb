import { refreshReleaseData } from '../../engine/index.js';
import type { Shell } from '../../lib/index.js';
import { NEWEST_TESTED, supportedMinorOf } from '../../schema/index.js';

/** How long the vendor may take. */
const PATIENCE_MS = 10_000;

/**
 * The version of OpenBao for new stacks: the newest patch release of the tested minor version, or of the newest one if
 * that gets no more fixes. Without the vendor it is the tested release, which needs no entry in the project's lock.
 */
export async function startingVersion({ env, note }: Pick<Shell, 'env' | 'note'>): Promise<string> {
  const tested = NEWEST_TESTED.openbao;
  const fallBack = (why: string) => {
    note(
      `The stacks start on OpenBao ${tested}, which may be missing security fixes: ${why}\n` +
        'To get the newest safe release later, run `npx quorate upgrade lab`.',
    );
    return tested;
  };
  if (env['QUORATE_ENGINE_NEWS'] === 'off') return fallBack('QUORATE_ENGINE_NEWS is off');
  note('reading the releases of openbao');
  const signal = AbortSignal.timeout(PATIENCE_MS);
  const { data, failures } = await refreshReleaseData(['openbao'], Date.now(), { env, signal });
  const failure = failures.get('openbao');
  if (failure)
    return fallBack(signal.aborted ? `the vendor did not answer in ${PATIENCE_MS / 1000} s` : failure.message);
  const { newest } = supportedMinorOf(tested, data.openbao) ?? data.openbao.supported[0];
  note(`The stacks start on OpenBao ${newest}, the newest safe patch release.`);
  return newest;
}
