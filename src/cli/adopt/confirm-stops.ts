import { type CommandIO, quotedWord } from '../../lib/index.js';
import { type Dependent, describeDependent, stops } from '../../operations/adopt/dependents/dependent.js';
import { QuorateError, visible } from '../../schema/index.js';
import { ask } from '../confirm.js';

/**
 * Has the operator confirm each item that a takeover stops. `--yes` confirms none of them.
 *
 * @param allowed the arguments of `--allow-stop`
 * @returns the IDs of those items
 * @throws QuorateError `QRT-CONFIRM`
 */
export async function confirmStops(
  { interactive, note }: Pick<CommandIO, 'interactive' | 'note'>,
  dependents: readonly Dependent[],
  allowed: readonly string[],
): Promise<string[]> {
  const stopping = dependents.filter(stops);
  const open = stopping.filter(({ id }) => !allowed.includes(id));
  const ids = (some: readonly Dependent[]) => [...new Set(some.map(({ id }) => id))];
  const refusal = () => {
    const words = ids(stopping).map((id) => (/^[\w:./@-]+$/.test(id) ? id : quotedWord(id)));
    return new QuorateError(
      'QRT-CONFIRM',
      visible(`the takeover would stop ${open.map(({ name }) => name).join('; ')}`),
      visible(
        `The plan says how to keep each. To let them stop, add --allow-stop ${words.join(' ')}. Nothing was changed.`,
      ),
    );
  };
  for (const dependent of open) {
    if (!interactive) throw refusal();
    note(describeDependent(dependent));
    if ((await ask('Type stop to accept that: ')) !== 'stop') throw refusal();
  }
  return ids(stopping);
}
