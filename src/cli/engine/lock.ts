// Records releases in the project's lock: for `engine add`, `upgrade`, `deploy` and `adopt`, and no other command.
import {
  type AcquireEvent,
  type AcquireOptions,
  describeProgress,
  lockEngine,
  lockPlugin,
  PROJECT_LOCK,
  parsePlugin,
  parseRelease,
} from '../../engine/index.js';
import { findProjectDir } from '../../environment/index.js';
import { type CommandIO, interruptible, locationName } from '../../lib/index.js';
import { QuorateError } from '../../schema/index.js';
import { SynthesisFailure } from '../../terraform/synthesis.js';

type Options = Omit<AcquireOptions, 'policy' | 'signal' | 'onProgress'>;

/**
 * Locks an engine or a plugin.
 *
 * @param name as `name@version`
 * @param note receives the progress
 */
export async function lockRelease(name: string, options: Options, note?: CommandIO['note']) {
  const plugin = parsePlugin(name);
  const onProgress = (event: AcquireEvent) => note?.(`${name}: ${describeProgress(event)}`);
  return await interruptible(async (signal) => {
    const all = { ...options, signal, onProgress };
    return plugin ? await lockPlugin(plugin, all) : await lockEngine(parseRelease(name), all);
  });
}

/** What a command says when it has changed the lock. */
export const nowLocked = (name: string): string => `${name} is now in ${PROJECT_LOCK}: commit it`;

/**
 * Runs work that synthesizes the project. When a stack specifies releases that no lock has, locks them and runs it again.
 *
 * @throws QuorateError of the work, or of {@link lockEngine} and {@link lockPlugin}
 */
export async function lockingReleases<T>(
  { cwd, env, note }: Pick<CommandIO, 'cwd' | 'env' | 'note'>,
  work: () => Promise<T>,
): Promise<T> {
  const projectDir = findProjectDir(cwd);
  for (;;) {
    try {
      return await work();
    } catch (error) {
      const stack = error instanceof SynthesisFailure && error.releases.find(({ unlocked }) => unlocked.length > 0);
      if (!stack) throw error;
      for (const name of stack.unlocked) {
        const where =
          parsePlugin(name) || !stack.place ? `the stack ${stack.stack}` : locationName(stack.place, projectDir);
        const options = { projectDir, env, architecture: stack.architecture, system: stack.system };
        const { changed } = await lockRelease(name, options, note).catch((cause: unknown) => {
          if (!(cause instanceof QuorateError)) throw cause;
          throw new QuorateError(cause.code, cause.message, `${cause.fix}\n  in ${where}`, { cause });
        });
        // The program reads another lock than this one, so that running it again would not help.
        if (!changed) throw error;
        note(nowLocked(name));
      }
    }
  }
}
