// Waits for a server that reboots, and then for its node.

import { setTimeout as delay } from 'node:timers/promises';
import { type Convergence, isInSync, nodeOf, readPlanContext, unseal } from '../../cluster/index.js';
import { waitUntil } from '../../lib/index.js';
import type { Hosting } from '../../platforms/index.js';
import { hasCode, QuorateError, reasonOf } from '../../schema/index.js';

/** Firewalls such as `ufw limit` block an address after six connections in 30 seconds. */
const LOGIN_MS = 7_000;
const POLL_MS = 1_000;

/** A node, and the address of its server. */
export interface Server {
  readonly node: string;
  readonly server: string;
}

/** The server's current boot, once it accepts a login and `ended` is over. @throws QuorateError `QRT-REBOOT` */
export async function awaitBoot(
  ctx: Convergence,
  hosting: Hosting,
  { node, server }: Server,
  { ended, deadlineMs }: { readonly ended: string | null; readonly deadlineMs: number },
): Promise<string> {
  const { signal } = ctx;
  let last = '';
  const poll = async () => {
    try {
      const boot = await hosting.onServer(node, (system) => system.bootId(), signal);
      last = 'it has not shut down';
      return boot === ended ? undefined : boot;
    } catch (error) {
      if (hasCode(error, 'QRT-HOST-KEY')) throw error;
      last = reasonOf(error);
      return undefined;
    }
  };
  const boot = await waitUntil(poll, { deadlineMs, intervalMs: LOGIN_MS, signal });
  if (boot !== undefined) return boot;
  throw notBack(server, deadlineMs, last, 'Look at its console');
}

/** Waits until the node serves and is in sync. The wait for share holders has no limit. @throws QuorateError `QRT-REBOOT` */
export async function awaitNode(ctx: Convergence, { node }: Server, deadlineMs: number): Promise<void> {
  const { environment } = ctx.spec;
  let last = '';
  let hasAsked = false;
  const poll = async () => {
    const now = await readPlanContext(ctx);
    const observed = nodeOf(now, node);
    const isMember = now.voters.includes(node) || now.following.includes(node);
    if (isMember && now.live.has(node) && isInSync(observed, now.observed)) return 'back';
    const isSealed = observed.report?.sealed === true;
    last = observed.report === null ? 'its agent does not answer' : isSealed ? 'it is sealed' : 'it is not in sync';
    if (!isSealed || now.desired.seal !== 'shamir') return undefined;
    if (now.desired.unattendedUnseal) return void (await unseal(ctx, node));
    if (!hasAsked)
      ctx.progress(`${node} is sealed: waiting for the share holders to run \`quorate unseal ${environment}\``);
    hasAsked = true;
    return 'sealed';
  };
  for (;;) {
    const state = await waitUntil(poll, { deadlineMs, intervalMs: POLL_MS, signal: ctx.signal });
    if (state === 'back') return;
    if (state === undefined) throw notBack(node, deadlineMs, last, `Check \`quorate logs ${environment} ${node}\``);
    await delay(POLL_MS, undefined, { signal: ctx.signal });
  }
}

function notBack(what: string, deadlineMs: number, last: string, check: string): QuorateError {
  return new QuorateError(
    'QRT-REBOOT',
    `${what} is not back after ${Math.round(deadlineMs / 1_000)} s: ${last}`,
    `No further server was touched. ${check}, then repeat the command: it continues here.`,
  );
}
