import { findMasterKey, type MasterKey, masterKey, type WorkingStore } from '../../custody/index.js';
import { hasPeerSeal, type PeerKeys, type PeerSealState, peerSealState, reasonOf } from '../../schema/index.js';
import type { ClusterAccess, ClusterPlatform } from '../access.js';
import type { StepContext } from '../steps/context.js';
import { type PeerSealRecord, readPeerSeal, writePeerSeal } from './record.js';

/** What nodes get with this state. @param earlier the master key of the previous generation */
export function keysOf(master: MasterKey, state: PeerSealState, earlier = master): PeerKeys {
  const previous = state.previous === null ? [] : [earlier.keyOf(state.previous)];
  return { state: peerSealState.parse(state), keys: [master.keyOf(state.generation), ...previous] };
}

/** The same, without the previous key if the store has lost its master key: the current shares alone have to unseal. */
export async function keysFromStore(working: WorkingStore, master: MasterKey, state: PeerSealState): Promise<PeerKeys> {
  const earlier = state.previous_fingerprint ? await findMasterKey(working, state.previous_fingerprint) : master;
  return keysOf(master, earlier ? state : { ...state, previous: null }, earlier);
}

/** The states that the nodes which answer have. */
export async function heardStates(platform: ClusterPlatform): Promise<readonly PeerSealState[]> {
  const running = (await platform.machines()).filter(({ state }) => state === 'running');
  const ask = async (id: string) => (await (await platform.agent(id)).status({ engine: false })).peer_seal?.state;
  const states = await Promise.all(running.map(({ id }) => ask(id).catch(() => null)));
  return states.flatMap((state) => state ?? []);
}

/** Steps at the head of a plan run at the same time, and each has to see the change of the one before. */
const changing = new WeakMap<ClusterAccess, Promise<unknown>>();

/**
 * Changes the record, then gives its keys to every member that runs. One that is not reached gets them from the others.
 *
 * @param needed nodes whose failure to take them is an error
 */
export async function changePeerSeal(
  { access, lock, progress }: StepContext,
  change: (record: PeerSealRecord) => Partial<PeerSealRecord>,
  needed: readonly string[] = [],
): Promise<void> {
  const work = async () => {
    const before = await readPeerSeal(access.store);
    const changed = change(before);
    const isSame = Object.keys(changed).length === 0;
    const record = isSame ? before : { ...before, ...changed, revision: before.revision + 1 };
    const keys = await keysFromStore(access.working, await masterKey(access.working, record.fingerprint), record);
    await lock.assertHeld();
    if (!isSame) await writePeerSeal(access.store, record);
    const running = (await access.platform.machines()).filter(({ state }) => state === 'running');
    const members = running.filter(({ id }) => record.members.some((member) => member.id === id));
    const failures: unknown[] = [];
    const give = async (id: string) => await (await access.platform.agent(id)).givePeerKeys(keys);
    const failed = (id: string) => (error: unknown) =>
      needed.includes(id)
        ? failures.push(error)
        : progress(`${id} has to ask its peers for the key: ${reasonOf(error)}`);
    await Promise.all(members.map(({ id }) => give(id).catch(failed(id))));
    if (failures.length > 0) throw failures[0];
  };
  const done = (changing.get(access) ?? Promise.resolve()).then(work, work);
  changing.set(access, done);
  await done;
}

/** Gives these nodes the keys, and tells the other members to answer them. */
export async function giveSealKey(context: StepContext, nodes: readonly string[]): Promise<void> {
  const machines = (await context.access.platform.machines()).filter(({ id }) => nodes.includes(id));
  const withThem = ({ members }: PeerSealRecord) => {
    const added = machines.filter(({ id }) => !members.some((member) => member.id === id));
    return added.length === 0 ? {} : { members: [...members, ...added.map(({ id, address }) => ({ id, address }))] };
  };
  await changePeerSeal(context, withThem, nodes);
}

/**
 * From now on no member answers this node. The key is to be rotated, unless the node is replaced in place. Does nothing
 * with another seal.
 */
export async function shutOut(context: StepContext, node: string, isReplacedInPlace: boolean): Promise<void> {
  if (!hasPeerSeal(context.spec)) return;
  await changePeerSeal(context, ({ members, replaced = [] }) => {
    const others = members.filter(({ id }) => id !== node);
    if (others.length === members.length) return {};
    return { members: others, ...(isReplacedInPlace ? { replaced: [...replaced, node] } : { exposed: true }) };
  });
}

/** Gives the key of the generation after `from` to these nodes alone, unless that was done. */
export async function rotateSealKey(context: StepContext, from: number, nodes: readonly string[]): Promise<void> {
  await changePeerSeal(context, ({ generation, members }) =>
    generation === from
      ? {
          generation: from + 1,
          previous: from,
          previous_fingerprint: undefined,
          members: members.filter(({ id }) => nodes.includes(id)),
          exposed: false,
          replaced: undefined,
        }
      : {},
  );
}
