// Chooses the servers of `quorate reboot`, and their order.
import { isDeepStrictEqual } from 'node:util';
import { contextOnceLed, type JobContext, membersOf } from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import type { Hosting } from '../../platforms/index.js';
import { deployCommand, digestOf, QuorateError } from '../../schema/index.js';
import type { Preparation } from '../job/job.js';
import { assertDispensable } from './guard.js';
import { isResumable, type RebootProgress, readProgress } from './progress.js';
import type { Server } from './return.js';
import { type RebootReport, type RebootRequest, RollingReboot } from './rolling-reboot.js';

/** How long a server, and then its node, may take to return by default. */
export const RETURN_MINUTES = 15;

/**
 * Reboots servers one at a time, the leader's last. Continues an interrupted run with the same request.
 *
 * @throws QuorateError `QRT-REBOOT`, `QRT-NO-MACHINE`, and those of {@link assertDispensable}
 */
export function rebootJob(environment: Environment, asked: RebootRequest): Preparation<RebootReport> {
  return async (context) => {
    const hosting = await hostingOf(environment);
    const { servers: all, leader } = await serversOf(context);
    const chosen = all.filter(({ node, server }) => [null, node, server].includes(asked.node));
    if (chosen.length === 0) {
      throw new QuorateError(
        'QRT-NO-MACHINE',
        `${asked.node} is neither a node nor a server of ${environment.name}`,
        `Specify one of ${all.map(({ node, server }) => `${node} (${server})`).join(', ')}.`,
      );
    }
    const request = { node: asked.node, command: asked.command && digestOf(asked.command), if_needed: asked.ifNeeded };
    const stored = await readProgress(environment.store);
    const resumes = stored !== null && isResumable(stored) && isDeepStrictEqual(stored.request, request);
    const unfinished = all.find(({ node }) => node === stored?.current?.node);
    const current = (unfinished && stored?.current) ?? null;
    const progress: RebootProgress = {
      ...{ schema: 1, request, updated: new Date().toISOString() },
      done: resumes ? stored.done : [],
      current: resumes ? current : current && { ...current, ran: false, boot: null },
    };
    const first = chosen.filter((one) => one === unfinished);
    const rest = chosen.filter((one) => one !== unfinished && !progress.done.includes(one.node));
    const isKnownNow = asked.ifNeeded && asked.command === null;
    const servers = [...first, ...(isKnownNow ? await pendingAmong(hosting, rest, context.signal) : rest)];
    // An unfinished server may still be down. Each server is checked again at its turn.
    if (!unfinished)
      await assertDispensable(
        context,
        servers.map(({ node }) => node),
      );
    const rolling = new RollingReboot(environment, hosting, asked, progress);
    return {
      steps: [
        ...(unfinished && first.length === 0 ? [rolling.admission(unfinished)] : []),
        ...servers.flatMap((server) => rolling.stepsFor(server, server.node === leader)),
      ],
      conclude: () => rolling.conclude(),
    };
  };
}

/** The servers that wait for a reboot, the leader's last. */
export async function pendingReboots(environment: Environment, context: JobContext): Promise<readonly Server[]> {
  return await pendingAmong(await hostingOf(environment), (await serversOf(context)).servers, context.signal);
}

async function pendingAmong(hosting: Hosting, servers: readonly Server[], signal: AbortSignal): Promise<Server[]> {
  const asked = servers.map(({ node }) => hosting.onServer(node, (system) => system.needsReboot(), signal));
  const isPending = await Promise.all(asked);
  return servers.filter((_, at) => isPending[at]);
}

async function serversOf(context: JobContext): Promise<{ servers: readonly Server[]; leader: string | null }> {
  const { leader, observed } = await contextOnceLed(context);
  const servers = membersOf(context.spec).map(({ machine_id: node, address }) => ({
    node,
    server: observed.nodes.find(({ id }) => id === node)?.host ?? address,
  }));
  return { leader, servers: servers.toSorted((a, b) => Number(a.node === leader) - Number(b.node === leader)) };
}

/** @throws QuorateError `QRT-REBOOT` unless the environment runs on existing servers */
export async function hostingOf(environment: Environment): Promise<Hosting> {
  const { name } = environment;
  const { hosting } = await environment.platformClient();
  if (hosting) return hosting;
  throw new QuorateError(
    'QRT-REBOOT',
    `${name} does not run on existing servers: its machines are replaced, and never patched`,
    `For security updates, run \`npx quorate upgrade ${name} --base\`, then \`${deployCommand(name)}\`.`,
  );
}
