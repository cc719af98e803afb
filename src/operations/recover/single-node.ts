import type { StepContext } from '../../cluster/index.js';
import { awaitContext, contextOnceLed, unseal, verifyEveryVoter, whoServes } from '../../cluster/index.js';
import { waitUntil } from '../../lib/index.js';
import { QuorateError } from '../../schema/index.js';
import type { JobStep } from '../job/job.js';

const UNSEALED_MS = 30_000;
const ACTIVE_MS = 60_000;

/** Stops a node's engine, and keeps it stopped over restarts of its agent. */
export function halt(node: string, reason: string): JobStep {
  return {
    step: { type: 'stop', node },
    reason,
    run: async ({ access }) => await (await access.platform.agent(node)).recover('halted'),
  };
}

/** Wipes a node whose log differs from that of the node that continues alone. */
export function wipe(node: string): JobStep {
  return {
    step: { type: 'wipe', nodes: [node] },
    reason: 'with its old data it would keep starting elections; it joins empty',
    run: async ({ access }) => await (await access.platform.agent(node)).wipe(),
  };
}

/**
 * Makes a node forget every other member and lead alone, which a write proves. If it does so already, it is not
 * restarted.
 *
 * @throws QuorateError `QRT-UNSEAL-NEEDED` when people have to unseal the node
 */
export async function continueAlone(ctx: StepContext, node: string): Promise<void> {
  const before = await contextOnceLed(ctx);
  if (before.leader !== node || before.members.size > 1) {
    const agent = await ctx.access.platform.agent(node);
    // A sealed node has been restarted already: another restart would lose the shares that were given since.
    if ((await agent.status()).engine.sealed !== true) await agent.recover('alone');
    await awaitUnsealed(ctx, node);
  }
  ctx.access.logins.forget();
  await awaitContext(ctx, {
    what: `have ${node} as its leader and only member`,
    deadlineMs: ACTIVE_MS,
    last: whoServes,
    seen: ({ leader, members }) => (leader === node && members.size === 1 ? true : undefined),
  });
  await verifyEveryVoter(ctx, [node]);
}

/** @throws QuorateError `QRT-UNSEAL-NEEDED` when people have to unseal the node, `QRT-NOT-REACHED` */
export async function awaitUnsealed(ctx: StepContext, node: string): Promise<void> {
  const { access, spec, signal } = ctx;
  const agent = await access.platform.agent(node);
  const isUnsealed = async () => ((await agent.status()).engine.sealed === false ? (true as const) : undefined);
  if (spec.seal.type === 'shamir') {
    if (spec.custody.type !== 'lab' && (await isUnsealed()) !== true) throw sharesNeeded(spec.environment, node);
    await unseal(ctx, node);
  }
  if (await waitUntil(isUnsealed, { deadlineMs: UNSEALED_MS, intervalMs: 100, signal })) return;
  throw new QuorateError(
    'QRT-NOT-REACHED',
    `${node} was started, but did not unseal within ${UNSEALED_MS / 1000} s`,
    `Check \`quorate logs ${spec.environment} ${node}\`, and that the node reaches its seal. Then run the same command again.`,
  );
}

function sharesNeeded(environment: string, node: string): QuorateError {
  return new QuorateError(
    'QRT-UNSEAL-NEEDED',
    `${node} is running but sealed, and people hold the shares`,
    `Each share holder runs \`quorate unseal ${environment} --node ${node}\`; then run the same command again.`,
  );
}
