import { destroyCommand } from '../../../schema/index.js';
import type { ObservedNode } from '../../model/index.js';
import { list, nodeOf, type PlanContext, recordOf } from '../context.js';
import { type Decision, held, refused, type Stage, step, together, waitFor } from '../decision.js';

/** Initializes one node of empty machines, and never a second one (law 8). */
export const initialize: Stage = (ctx) => {
  const { custody, cluster } = ctx.observed;
  if (cluster !== null && custody.state === 'none') return unknownKeys(list([cluster.active]));
  if (custody.state === 'none') return chooseInitializer(ctx);
  if (custody.state === 'intent') return resumeInitializer(ctx, custody.node);
  return null;
};

/** @param spared a node that was asked to initialize, but is not wanted any more and known to be empty */
function chooseInitializer(ctx: PlanContext, spared?: string): Decision | null {
  const nodes = ctx.wanted.map((id) => nodeOf(ctx, id));
  const used = ctx.observed.nodes.filter(
    ({ id, report }) => id !== spared && (report?.hasData === true || report?.initialized === true),
  );
  if (used.length > 0) return unknownKeys(list(used.map(({ id }) => id)));
  const away = nodes.filter((node) => node.report === null).map(({ id }) => id);
  if (away.length > 0) return awaitAgents(ctx, away);
  const prepared = prepare(ctx, nodes);
  if (prepared !== null) return prepared;
  const first = nodes[0];
  if (first === undefined) return null;
  const reason = `${first.id} is the lowest slot and every node is empty, configured and closed`;
  return step('initialize', { type: 'initialize', node: first.id }, reason);
}

/** Configures and starts empty nodes; null once every one of them answers. */
function prepare(ctx: PlanContext, nodes: readonly ObservedNode[]): Decision | null {
  const configure = nodes.filter((node) => node.configuration !== 'current' || node.report?.enrolled !== true);
  const ids = configure.map(({ id }) => id);
  const configured = together('preflight', ids, (node) => ({ type: 'configure', node }), configureReason);
  if (configured !== null) return configured;
  const stopped = nodes
    .filter(({ id, report }) => report?.process === 'stopped' && recordOf(ctx, id).startAskedAt === null)
    .map(({ id }) => id);
  const started = together('preflight', stopped, (node) => ({ type: 'start', node }), startReason);
  if (started !== null) return started;
  const silent = nodes.filter(({ report }) => report?.process !== 'running' || report.initialized === null);
  return silent.length === 0
    ? null
    : awaitAgents(
        ctx,
        silent.map(({ id }) => id),
      );
}

function configureReason(node: string): string {
  return `${node} needs its peers and its seal configured before its engine starts`;
}

function startReason(node: string): string {
  return `the engine of ${node} is stopped`;
}

function resumeInitializer(ctx: PlanContext, id: string): Decision | null {
  const node = nodeOf(ctx, id);
  const { report } = node;
  const others = ctx.observed.nodes.filter((other) => other.id !== id && other.report?.hasData === true);
  if (node.machine === 'gone') {
    // If it was initialized, that data went with its disk, and no other node had joined it.
    return others.length === 0 ? chooseInitializer(ctx) : initLost(ctx, id, 'its machine is gone');
  }
  if (others.length > 0) return unknownKeys(list(others.map((other) => other.id)));
  const isWanted = ctx.wanted.includes(id);
  if (node.machine === 'stopped' && !isWanted)
    return initLost(ctx, id, 'its machine has stopped and is no longer in the stack');
  if (report === null) return awaitAgents(ctx, [id]);
  if (report.init === 'replied') {
    return step(
      'initialize',
      { type: 'initialize', node: id },
      `the encrypted keys are on ${id} and have to be stored`,
    );
  }
  if (report.initialized === true)
    return initLost(ctx, id, 'its engine is initialized, but the reply was never stored');
  if (!isWanted) return giveUp(ctx, node);
  const prepared = prepare(ctx, [node]);
  if (prepared !== null) return prepared;
  return step('initialize', { type: 'initialize', node: id }, `an earlier deploy chose ${id} to initialize`);
}

/** Chooses another node to initialize when the recorded one is not wanted any more and known to be empty. */
function giveUp(ctx: PlanContext, { id, report }: ObservedNode): Decision | null {
  const isEmpty = report?.initialized === false || report?.hasData === false;
  return isEmpty ? chooseInitializer(ctx, id) : awaitAgents(ctx, [id]);
}

function awaitAgents(ctx: PlanContext, nodes: readonly string[]): Decision {
  const said = nodes.flatMap((id) => {
    const error = nodeOf(ctx, id).report?.lastError;
    return error ? [` The last error of the engine of ${id}: ${error}`] : [];
  });
  return waitFor(ctx, {
    phase: 'preflight',
    until: 'agent',
    nodes,
    reason: `no answer from ${list(nodes)}, which could be initialized already`,
    late: () =>
      held(
        'QRT-NODE-UNREACHABLE',
        `No answer from ${list(nodes)}, and a cluster is initialized only when every node is known to be empty.${said[0] ?? ''}`,
        `Check \`quorate logs ${ctx.desired.environment}\`, or replace the machine, then deploy again.`,
        nodes,
      ),
  });
}

function initLost({ desired: { environment } }: PlanContext, id: string, why: string): Decision {
  return refused(
    'QRT-INIT-LOST',
    `${id} was asked to initialize and ${why}: its keys may exist without anybody having them.`,
    `Nothing is initialized a second time. Nothing was stored in this cluster yet: ${destroyCommand(environment)}, then deploy again.`,
  );
}

function unknownKeys(nodes: string): Decision {
  return refused(
    'QRT-FOREIGN-DATA',
    `${nodes} has data of a cluster, but the store has no keys for it: expected empty nodes.`,
    'Point the environment at the store that has its keys, or replace the machines.',
  );
}

/**
 * Prepares the machines of a standby environment, but does not initialize them: another environment's cluster will be
 * restored into them. A copy that ran beside that cluster would revoke its leases, and could be taken for the original.
 */
export const standBy: Stage = (ctx) => {
  const { desired, observed, wanted } = ctx;
  if (!desired.standby || observed.custody.state !== 'none' || observed.cluster !== null) return null;
  const nodes = wanted.map((id) => nodeOf(ctx, id));
  if (nodes.some(({ report }) => report === null || report.hasData || report.initialized === true)) return null;
  return prepare(ctx, nodes) ?? { kind: 'nothing' };
};
