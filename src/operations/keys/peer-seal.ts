import {
  type ClusterSpec,
  caughtUp,
  findPeerSeal,
  heardStates,
  keysFromStore,
  recordLost,
} from '../../cluster/index.js';
import { findMasterKey, keepMasterKey, type MasterKey, masterKeyFrom, readMasterShares } from '../../custody/index.js';
import { clusterPlatform, type Environment } from '../../environment/index.js';
import { waitUntil } from '../../lib/index.js';
import {
  deployCommand,
  hasPeerSeal,
  type PeerSealState,
  QuorateError,
  reasonOf,
  slownessOf,
} from '../../schema/index.js';
import { withoutGivenUp } from './given-up.js';

/** An engine reads its whole database file when it starts. */
const UNSEALED_MS = 120_000;
const ANSWER_MS = 5_000;

/** What became of one member. */
export interface KeyOutcome {
  readonly node: string;
  /** `has-key`: its engine is empty, halted, waits for shares, or has another seal by now. */
  readonly state: 'unsealed' | 'has-key' | 'off' | 'failed';
  readonly reason: string | null;
}

/** Where the master key comes from. */
export interface KeySource {
  /** Whether the shares are asked for even if the store has the key. */
  readonly fromShares: boolean;
  /** Asks people for this many shares, in hexadecimal. */
  readonly ask: (threshold: number) => Promise<readonly string[]>;
  readonly progress: (line: string) => void;
}

/**
 * Gives the keys of the peer seal to every member, or only to this one, and waits until their engines are unsealed. It
 * takes no lock: it changes no record, and an operation that holds the lock may be waiting for just this.
 *
 * @throws QuorateError `QRT-SEAL-KEY-LOST`, `QRT-WRONG-SHARE`, `QRT-NOT-A-MEMBER`
 */
export async function bringKeyBack(
  environment: Environment,
  spec: ClusterSpec,
  source: KeySource,
  only?: string,
): Promise<readonly KeyOutcome[]> {
  const state = caughtUp(await findPeerSeal(environment.store), await heardStates(clusterPlatform(environment)));
  if (state === undefined) throw recordLost(environment.store);
  const recorded = state.members.map(({ id }) => id).filter((id) => id === (only ?? id));
  const members = await withoutGivenUp(environment, recorded, only);
  if (only !== undefined && members.length === 0) throw noMember(environment.name, only);
  const master = await masterKeyOf(environment, spec, state.fingerprint, source);
  source.progress(`giving the key of the seal to ${members.join(', ')}`);
  return await Promise.all(members.map((node) => giveTo(environment, spec, node, master, state)));
}

/** The encrypted shares of the peer seal's master key, with the state of the seal; null with another seal. */
export async function peerSealShares({ store }: Pick<Environment, 'store'>, spec: ClusterSpec) {
  const record = hasPeerSeal(spec) ? await findPeerSeal(store) : undefined;
  const shares = record && (await readMasterShares(store, record.fingerprint));
  return record && shares ? { record, shares } : null;
}

async function masterKeyOf({ store, working }: Environment, spec: ClusterSpec, fingerprint: string, source: KeySource) {
  const kept = await findMasterKey(working, fingerprint);
  if (kept && !source.fromShares) return kept;
  const shares = await readMasterShares(store, fingerprint);
  if (!kept) source.progress(`the key ${fingerprint} is not in ${working.location}: its shares are needed`);
  const master = await masterKeyFrom(await source.ask(shares?.threshold ?? spec.custody.threshold), fingerprint);
  // Without it no deploy could give a new node the key.
  await keepMasterKey(working, master);
  source.progress(`the shares reconstruct the key ${fingerprint}${kept ? '' : ', which is in the store again'}`);
  return master;
}

async function giveTo(
  environment: Environment,
  spec: ClusterSpec,
  node: string,
  master: MasterKey,
  state: PeerSealState,
): Promise<KeyOutcome> {
  try {
    const machine = await (await environment.platformClient()).state(node);
    if (machine === 'stopped' || machine === 'gone') return { node, state: 'off', reason: `its machine is ${machine}` };
    const agent = await environment.agent(node);
    await agent.givePeerKeys(await keysFromStore(environment.working, master, state));
    const slowness = slownessOf(spec.settings);
    let last: string | null = null;
    const opened = async () => {
      // An engine that starts can leave its agent no time to answer.
      const status = await agent.status({ timeoutMs: ANSWER_MS * slowness }).catch((error: unknown) => reasonOf(error));
      last = typeof status === 'string' ? status : status.engine.last_error;
      if (typeof status === 'string') return undefined;
      const { engine } = status;
      if (engine.sealed === false) return 'unsealed';
      // On the way from Shamir, only the holders' shares unseal it.
      if (engine.migration === true || engine.seal_type === 'shamir') return 'has-key';
      return !engine.has_data || engine.process === 'stopped' || spec.seal.type !== 'peers' ? 'has-key' : undefined;
    };
    const reached = await waitUntil(opened, { deadlineMs: UNSEALED_MS * slowness, intervalMs: 200 * slowness });
    if (reached) return { node, state: reached, reason: null };
    return {
      node,
      state: 'failed',
      reason: `it has the key and stays sealed: ${last ?? 'its engine reports no reason'}`,
    };
  } catch (error) {
    return { node, state: 'failed', reason: reasonOf(error) };
  }
}

function noMember(environment: string, node: string): QuorateError {
  return new QuorateError(
    'QRT-NOT-A-MEMBER',
    `${node} is not a member of ${environment}, and only members get the key of the seal`,
    `\`quorate node peers ${environment}\` lists them; \`${deployCommand(environment)}\` adds every node of the stack.`,
  );
}
