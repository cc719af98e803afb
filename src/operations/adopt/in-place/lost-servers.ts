// Continues a takeover, or the way back, without a server that has died (law 19).
import { OpStateStore } from '../../../cluster/index.js';
import { hasCode, QuorateError } from '../../../schema/index.js';
import type { Job, JobStep, Preparation } from '../../job/job.js';
import { declareLost } from '../../members/remove.js';
import { remember } from '../join.js';
import { type RunContext, takeOut } from '../members.js';
import { type MixedCluster, votesAfter } from '../mixed-cluster.js';
import { accepts } from './client-check.js';
import { adoptedId } from './hand-back.js';
import { THROUGH_SSH } from './old-server.js';
import { isPlaceholder, recovering, tooFewLeft } from './recover-quorum.js';

/**
 * Records the nodes of the lost servers as lost. After a complete takeover that is enough: a deploy removes them.
 *
 * @throws QuorateError `QRT-ADOPT` when a lost server still runs a member, or too many are lost
 */
export function declareLostJob(cluster: MixedCluster): Preparation<void> {
  return async ({ access }) => {
    const { declaredLost } = await new OpStateStore(access.store).read();
    const undeclared = cluster.lost.filter(({ node }) => !declaredLost.includes(node));
    if (undeclared.length > 0) await assertDead(cluster);
    return { steps: undeclared.map(({ node }) => declareLost(node)), conclude: async () => undefined };
  };
}

/**
 * Removes the members of the lost servers. If they have taken the quorum with them, the others first recover it.
 *
 * @param ask returns a threshold of shares; only called for Shamir, and only for that recovery
 * @throws QuorateError `QRT-ADOPT` when a lost server still runs a member, or too many are lost; nothing was changed then
 */
export function removeLostJob(
  cluster: MixedCluster,
  ask: (threshold: number) => Promise<readonly string[]>,
): Preparation<void> {
  return async (context): Promise<Job<void>> => {
    const { joining } = await new OpStateStore(context.access.store).read();
    const { steps: declaring } = await declareLostJob(cluster)(context, []);
    const where = joining ?? { ...THROUGH_SSH, clusterId: await adoptedId(context) };
    const view = await cluster.observe(context, where).catch((error: unknown) => {
      if (joining === null || !hasCode(error, 'QRT-NO-LEADER')) throw error;
    });
    const dead = cluster.lost.flatMap(({ members }) => members.map(({ id }) => id));
    const leaving = (view?.members ?? []).map(({ id }) => id).filter((id) => dead.includes(id) || isPlaceholder(id));
    const steps: JobStep[] = [
      ...declaring,
      ...(joining && !view ? [await recovering(context, cluster, joining, ask)] : []),
      ...leaving.map(
        (node, index): JobStep => ({
          step: { type: 'remove', node },
          reason: `its server is lost: ${view && votesAfter(view, { left: leaving.slice(0, index + 1) })}`,
          run: (ctx) => takeOut(ctx, { cluster, joining: where }, node),
        }),
      ),
    ];
    const conclude = async (ctx: RunContext) => {
      if (joining) await remember(ctx, { ...joining, survivors: undefined });
    };
    return { steps, conclude };
  };
}

/** A server whose SSH is down may still have the leader, and a recovery would then split the cluster. */
async function assertDead({ lost, answering }: MixedCluster): Promise<void> {
  if (answering.length <= lost.length) throw tooFewLeft();
  for (const { ip, host, members } of lost) {
    const attempts = answering.flatMap((from) =>
      members.map(({ address }) => accepts(from, ip, Number(address.split(':').at(-1)))),
    );
    if (!(await Promise.all(attempts)).includes(true)) continue;
    throw new QuorateError(
      'QRT-ADOPT',
      `${host.address} still accepts Raft connections from the other servers, so it is not lost`,
      'Repair its SSH login, or switch it off. Nothing was changed.',
    );
  }
}
