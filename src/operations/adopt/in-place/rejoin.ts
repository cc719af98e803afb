import { bundle } from '../../../custody/index.js';
import { EngineError } from '../../../engine/index.js';
import { waitUntil } from '../../../lib/index.js';
import { hostPortOf, QuorateError } from '../../../schema/index.js';
import { type AdoptionContext, ARRIVAL_MS, REMOVED, type RunContext } from '../members.js';
import type { OldServer } from './old-server.js';

const START_MS = 60_000;
/** Each takeover in the cluster's log may cost one or two. */
const RESTARTS = 8;

/**
 * Makes an old installation an unsealed member with the current data. Can be repeated.
 *
 * Vault shuts down when it replays its own earlier removal, and notes that in its Raft log. Started without that log, it
 * continues from the entries that it has applied, so each restart gets further.
 *
 * @throws QuorateError `QRT-WRONG-SHARE`, `QRT-NOT-REACHED`
 */
export async function rejoin(
  ctx: RunContext,
  adoption: AdoptionContext,
  old: OldServer,
  shares: readonly string[],
): Promise<void> {
  const { engine, record } = old;
  const observe = () => adoption.cluster.observe(ctx, adoption.joining);
  // It may be completing the join of an interrupted run.
  await old.stop();
  const view = await observe();
  const isVoter = view.members.some(({ id, voter }) => id === record.nodeId && voter);
  if (!isVoter) await view.engine.raft.removePeer(record.nodeId);
  await old.start(isVoter ? [] : ['vault.db', 'raft']);
  for (let restarts = 0; restarts <= RESTARTS; restarts += 1) {
    await join(ctx, old);
    for (const key of shares) await engine.unseal({ key }).catch((cause: unknown) => assertRemoved(old, cause));
    const { appliedIndex } = await observe();
    const state = await until(ctx, old, 'get the current data', ARRIVAL_MS, async () => {
      if ((await engine.health()).code === REMOVED) return 'removed';
      return ((await engine.leader()).raft_applied_index ?? 0) >= appliedIndex ? 'current' : undefined;
    });
    if (state === 'current') return;
    ctx.progress(`${record.unit} has replayed its earlier removal, and is restarted`);
    await old.stop();
    await old.start(['raft']);
  }
  throw notReached(old, 'keeps concluding that it was removed');
}

/** Its own `retry_join` may be faster. */
async function join(ctx: RunContext, old: OldServer): Promise<void> {
  const { engine, node } = old;
  const request = {
    leader_api_addr: `https://${hostPortOf(node.address, 'api')}`,
    leader_tls_servername: node.id,
    leader_ca_cert: bundle((await ctx.access.signer.authorities()).server),
  };
  const joined = async () => (await engine.sealStatus()).initialized || (await engine.raft.join(request)) || undefined;
  await until(ctx, old, 'join', START_MS, joined);
}

async function until<T>(
  { signal }: RunContext,
  old: OldServer,
  what: string,
  deadlineMs: number,
  probe: () => Promise<T | undefined>,
): Promise<T> {
  const found = await waitUntil(() => probe().catch(() => undefined), { deadlineMs, intervalMs: 300, signal });
  if (found !== undefined) return found;
  throw notReached(old, `did not ${what} within ${deadlineMs / 60_000} min`);
}

function notReached({ record: { unit }, host }: OldServer, what: string): QuorateError {
  return new QuorateError(
    'QRT-NOT-REACHED',
    `${unit} on ${host.address} ${what}`,
    `Check \`journalctl -u ${unit}\` there, then run the same command again. The nodes still serve the clients.`,
  );
}

/** Throws the failure of an unseal, unless it is the one that a restart repairs. */
function assertRemoved({ record, host }: OldServer, cause: unknown): void {
  if (!(cause instanceof EngineError)) throw cause;
  if (cause.says('removed from')) return;
  if (cause.status !== 400 && !cause.says('error decrypting challenge')) throw cause;
  throw new QuorateError(
    'QRT-WRONG-SHARE',
    `${record.unit} on ${host.address} stayed sealed: one of the shares is invalid`,
    'Run the same command again with the current shares. The nodes still serve the clients.',
  );
}
