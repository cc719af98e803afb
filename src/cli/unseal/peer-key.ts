import type { CommandIO } from '../../lib/index.js';
import { bringKeyBack, type KeyOutcome, peerSealShares } from '../../operations/keys/peer-seal.js';
import { deployCommand, paintFor } from '../../schema/index.js';
import type { Deployed } from '../day-two.js';
import { EXIT } from '../exit.js';
import { enoughShares, type ShareSource } from './own-shares.js';
import { sharesIn } from './read-share.js';

/** Options of `quorate unseal`. */
export interface UnsealOptions {
  readonly node?: string;
  readonly shares: boolean;
}

/** Brings back the key of a peer seal, and prints a line for every member. @returns the exit code */
export async function unsealPeers(
  io: CommandIO,
  input: ShareSource,
  { environment, spec }: Deployed,
  { node, shares }: UnsealOptions,
): Promise<number> {
  const kept = async () => (await peerSealShares(environment, spec))?.shares;
  const ask = async (threshold: number) =>
    (await enoughShares(input, { environment, spec }, kept, threshold)).map((one) => sharesIn(one)[0] ?? '');
  const source = { fromShares: shares, ask, progress: io.note };
  const outcomes = await bringKeyBack(environment, spec, source, node);
  const paint = paintFor(io.interactive, io.env);
  const words: Record<KeyOutcome['state'], string> = {
    unsealed: paint('green', 'unsealed'),
    'has-key': 'has the key',
    off: 'is off:',
    failed: paint('red', 'failed:'),
  };
  for (const { node, state, reason } of outcomes) io.print([node, words[state], reason ?? []].flat().join(' '));
  const are = (state: KeyOutcome['state']) => outcomes.filter((outcome) => outcome.state === state).length;
  if (are('off') === outcomes.length) {
    io.note(`no machine runs: switch them on and run this again, or run ${deployCommand(environment.name)}`);
    return EXIT.failed;
  }
  if (are('off') > 0) io.note('a node that is switched on later gets the key from the others');
  return are('failed') > 0 ? EXIT.failed : EXIT.done;
}
