// How the clients' port of one server changes hands (law 19). Open connections stay with the process that accepted them,
// and a removed member answers that it is sealed. So a process stops first, and is removed directly afterwards.
import { drainWithdrawn } from '../../../cluster/index.js';
import {
  type AdoptionContext,
  type RunContext,
  readyToMove,
  takeOut,
  withClientsHeld,
  withOtherLeader,
} from '../members.js';
import { type MixedView, survivesStop } from '../mixed-cluster.js';
import { brokenPaths, servedPaths } from './client-check.js';
import type { OldServer } from './old-server.js';

/**
 * Moves a server from the old installation to its node. Can be repeated.
 *
 * An old leader is asked to step down only if the others need its vote. Otherwise it transfers leadership as it stops.
 *
 * @throws QuorateError `QRT-HOST-FIREWALL` when the node does not serve a client that the old process serves. That
 * process has the port again then
 */
export async function takeOverServer(
  ctx: RunContext,
  adoption: AdoptionContext,
  old: OldServer,
  before: MixedView,
): Promise<void> {
  const { nodeId } = old.record;
  const agent = await ctx.access.platform.agent(old.node.id);
  const returnPort = async () => {
    await agent.setAdmitted(false);
    await old.holdClients(false);
  };
  const isServing = before.members.some(({ id }) => id === nodeId) && (await old.isServing());
  // An interrupted run may have moved the port already.
  if (isServing) await returnPort();
  const paths = isServing ? await servedPaths(ctx, adoption, old) : [];
  const view = before.leader === nodeId ? await readyToMove(ctx, adoption, nodeId) : before;
  await agent.setAdmitted(true);
  const failure = await brokenPaths(ctx, old, paths);
  if (failure) {
    await returnPort();
    throw failure;
  }
  await old.holdClients(true);
  const isStoppedFirst = survivesStop(view, nodeId);
  if (!isStoppedFirst) await takeOut(ctx, adoption, nodeId);
  const run = () => old.stop();
  await (isStoppedFirst && view.leader === nodeId ? withClientsHeld(ctx, adoption, view, { run, stops: true }) : run());
  await takeOut(ctx, adoption, nodeId);
  await old.holdClients(false);
}

/** Takes a node out of service and of the cluster. The old installation on its server, if any, has the port again. */
export async function handBackServer(ctx: RunContext, adoption: AdoptionContext, node: string): Promise<void> {
  const agent = await ctx.access.platform.agent(node);
  await agent.setAdmitted(false);
  await adoption.cluster.alongside(node)?.holdClients(false);
  await drainWithdrawn(ctx, [node]);
  if (!survivesStop(await withOtherLeader(ctx, adoption, node), node)) await takeOut(ctx, adoption, node);
  await agent.leave();
  await takeOut(ctx, adoption, node);
}
