import { endOfOutput } from '../../../lib/index.js';
import { QuorateError } from '../../../schema/index.js';
import { MAKE_ROOM, SAYS_DISK_FULL, SourceUnavailable } from '../failures.js';
import type { SourceContext } from './source.js';

const LONGEST_MS = 10 * 60_000;

/**
 * Runs a package registry's own client, because it knows this host's mirrors and proxies. Ends it after ten minutes.
 *
 * @param what the package, for messages
 * @throws SourceUnavailable `QRT-ENGINE-OFFLINE` with its last lines, QuorateError `QRT-DISK-FULL`
 */
export async function runPackageClient(
  { env, signal }: Pick<SourceContext, 'env' | 'signal'>,
  client: { readonly path: string; readonly name: string; readonly fix: string },
  what: string,
  args: readonly string[],
): Promise<void> {
  const { execa } = await import('execa');
  const { failed, stderr, shortMessage } = await execa(client.path, args, {
    env,
    extendEnv: false,
    reject: false,
    timeout: LONGEST_MS,
    ...(signal ? { cancelSignal: signal } : {}),
  });
  signal?.throwIfAborted();
  if (!failed) return;
  const reason = endOfOutput(stderr || shortMessage || 'no reason was given', 3);
  if (SAYS_DISK_FULL.test(reason)) throw new QuorateError('QRT-DISK-FULL', reason, MAKE_ROOM);
  throw new SourceUnavailable('QRT-ENGINE-OFFLINE', `${client.name} could not download ${what}: ${reason}`, client.fix);
}
