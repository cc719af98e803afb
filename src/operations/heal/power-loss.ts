// Unseals a cluster with a peer seal after all its servers have lost power, for `heal --unseal`.
import * as z from 'zod';
import { type ClusterSpec, list, type Observation } from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import { MOST_LOG_LINES, QuorateError } from '../../schema/index.js';
import { type EnvironmentStore, encodeJson, readDocument } from '../../state/index.js';
import { bringKeyBack } from '../keys/peer-seal.js';

type Observed = Observation['observed'];

const KEY = 'cluster/sealed-manually';
const record = z.object({ schema: z.literal(1), nodes: z.array(z.string()) });
/** The server at a member's address is not the one that was deployed. */
const OTHER_IDENTITY = ['QRT-HOST-KEY', 'QRT-HOST-UNKNOWN', 'QRT-HOST-MISPLACED'];

/**
 * The members that a person has sealed, and that were not seen unsealed since. The store remembers them, because an
 * engine logs that only at the level `info`.
 *
 * @param sealed those that run sealed now
 */
export async function rememberSealed(store: EnvironmentStore, { nodes }: Observed, sealed: readonly string[]) {
  const before = (await readDocument(store, KEY, record))?.nodes ?? [];
  const isSealed = ({ id, report }: Observed['nodes'][number]) =>
    sealed.includes(id) || (before.includes(id) && report?.sealed !== false);
  const after = nodes.filter(isSealed).map(({ id }) => id);
  if (after.join() !== before.join()) await store.put(KEY, encodeJson({ schema: 1, nodes: after }));
  return after;
}

/** Whether members answer, and none has the key. After a failover or during a recovery, a person decides. */
export function hasLostKey({ seal }: ClusterSpec, { peerSeal, nodes, opState }: Observed): boolean {
  if (seal.type !== 'peers' || opState.dissolved || (opState.movedTo ?? opState.recovery ?? opState.joining) !== null)
    return false;
  const reports = nodes.flatMap(({ id, report }) => (peerSeal?.members.includes(id) && report) || []);
  return reports.length > 0 && reports.every(({ keyRevision }) => keyRevision === null);
}

/** Why the key must not be given out; null if it may. One doubtful member counts for all, since peers pass the key on. */
export async function unsealObstacle(environment: Environment, { nodes }: Observed, sealed: readonly string[]) {
  if (sealed.length > 0) return `a person had sealed ${list(sealed)}`;
  const client = await environment.platformClient();
  for (const { id } of nodes.filter(({ report }) => !report)) {
    await client.state(id);
    const refusal = client.refusal?.(id);
    if (refusal && OTHER_IDENTITY.includes(refusal.code)) return refusal.message;
  }
  for (const { id } of nodes.filter(({ report }) => report)) {
    const logs = await (await environment.agent(id)).logs({ lines: MOST_LOG_LINES });
    if (wasSealedWhileRunning(logs.engine?.lines ?? [])) return `a person had sealed ${id}, according to its log`;
  }
  return null;
}

/** Whether an engine was sealed after it was last unsealed, and not because it was told to stop. */
export function wasSealedWhileRunning(log: readonly string[]): boolean {
  const since = log.slice(log.findLastIndex((line) => line.includes('vault is unsealed')) + 1);
  return since.find((line) => /shutdown triggered|marked as sealed/.test(line))?.includes('marked as sealed') ?? false;
}

/** Gives the members the key from the store. Returns those that are unsealed. @throws QuorateError `QRT-SEAL-KEY-LOST` */
export async function unsealFromStore(environment: Environment, spec: ClusterSpec, progress: (line: string) => void) {
  const ask = async (): Promise<never> => {
    const fix = `Run \`npx quorate unseal ${environment.name}\` with the share holders.`;
    throw new QuorateError('QRT-SEAL-KEY-LOST', 'the store does not have the key of the seal', fix);
  };
  const outcomes = await bringKeyBack(environment, spec, { fromShares: false, ask, progress });
  return outcomes.filter(({ state }) => state === 'unsealed').map(({ node }) => node);
}
