import { hasPeerSeal, masterFingerprints, type PeerKeys, QuorateError } from '../../protocol/index.js';
import { startConfigured } from '../commands/configure.js';
import { isEnrolled, type Node, writeConfiguration } from '../node.js';

/**
 * Takes keys from an operator, a peer or the hardware, and starts the engine if it has waited for them. A running engine continues with
 * the keys that it has read, until it is told to restart.
 *
 * @throws QuorateError `QRT-SEAL-OTHER-KEY` when the node's data is sealed with an unrelated master key
 */
export async function takeKeys(node: Node, given: PeerKeys): Promise<void> {
  const { peerKeys, memory, identity, log } = node;
  const { state, held } = peerKeys;
  const isOther = state !== null && !masterFingerprints(given.state).includes(state.fingerprint);
  if (isOther && memory.get().used) {
    throw new QuorateError(
      'QRT-SEAL-OTHER-KEY',
      `the data of ${identity.machine_id} is sealed with the key ${state.fingerprint}, received ${given.state.fingerprint}`,
      "Check that the environment's store and these machines belong together. Nothing was changed.",
    );
  }
  // An answer may have been overtaken.
  if (!isOther && held !== null && given.state.revision < held.state.revision) return;
  const before = peerKeys.readAtStart;
  peerKeys.keep(given);
  await peerKeys.onArrival();
  const { generation, revision } = given.state;
  log.info({ generation, revision }, 'the node has the keys of its seal');
  if (!isEnrolled(node) || !hasPeerSeal(memory.get().configuration)) return;
  writeConfiguration(node);
  if (held === null || before !== peerKeys.readAtStart) await startConfigured(node);
  await peerKeys.onChange();
}
