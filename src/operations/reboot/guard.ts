import {
  assertLed,
  assertOneVersion,
  isBack,
  isInSync,
  type JobContext,
  list,
  nodeOf,
  type PlanContext,
  quorumOf,
  readPlanContext,
} from '../../cluster/index.js';
import { waitUntil } from '../../lib/index.js';
import { deployCommand, hasCode, QuorateError } from '../../schema/index.js';

/** A new leader calls sound voters unhealthy for up to eight seconds. */
const SETTLING_MS = 15_000;

/**
 * Observes the cluster, and checks that it serves, and can unseal, without any one of these nodes.
 *
 * @throws QuorateError `QRT-QUORUM-AT-RISK`, `QRT-SEAL-KEY-ALONE`, `QRT-ROLLOUT-UNDERWAY`, `QRT-PAUSED`, `QRT-NO-LEADER`
 */
export async function assertDispensable(context: JobContext, nodes: readonly string[]): Promise<PlanContext> {
  const check = async () => {
    const now = await readPlanContext(context);
    for (const node of nodes) assertQuorumWithout(now, node);
    if (context.spec.seal.type === 'peers') await assertKeyElsewhere(context, now, nodes);
    return now;
  };
  const settled = () =>
    check().catch((error: unknown) => {
      if (hasCode(error, 'QRT-PAUSED', 'QRT-ROLLOUT-UNDERWAY') || !(error instanceof QuorateError)) throw error;
      return undefined;
    });
  return (
    (await waitUntil(settled, { deadlineMs: SETTLING_MS, intervalMs: 500, signal: context.signal })) ?? (await check())
  );
}

function assertQuorumWithout(now: PlanContext, node: string): void {
  const { voters, wanted, observed } = now;
  const { environment } = now.desired;
  if (observed.paused) {
    const fix = `End the pause with \`quorate resume ${environment}\`.`;
    throw new QuorateError('QRT-PAUSED', `${environment} was paused by ${observed.paused.by}`, fix);
  }
  assertLed(now);
  assertOneVersion(now);
  if (voters.some((id) => !wanted.includes(id))) {
    const fix = `Finish it first: ${deployCommand(environment)}.`;
    throw new QuorateError('QRT-ROLLOUT-UNDERWAY', 'a deploy that replaces nodes is unfinished', fix);
  }
  const others = voters.filter((id) => id !== node);
  const missing = others.filter((id) => !isBack(now, id) || !isInSync(nodeOf(now, id), observed));
  if (others.length - missing.length >= quorumOf(voters.length)) return;
  throw new QuorateError(
    'QRT-QUORUM-AT-RISK',
    `without ${node} the cluster has no quorum${missing.length > 0 ? `; not serving or not in sync: ${list(missing)}` : ''}`,
    missing.length > 0
      ? `Bring the voters back first: \`quorate status ${environment}\` says how.`
      : 'A reboot without downtime needs three voters. Reboot this server yourself.',
  );
}

/** A node loses the key of the peer seal with its memory, and gets it back from another one. */
export async function assertKeyElsewhere(
  { access, spec }: JobContext,
  { wanted }: Pick<PlanContext, 'wanted'>,
  nodes: readonly string[],
): Promise<void> {
  const ask = async (id: string) => (await (await access.platform.agent(id)).status({ engine: false })).peer_seal;
  const seals = await Promise.all(wanted.map((id) => ask(id).catch(() => undefined)));
  const newest = Math.max(...seals.map((seal) => seal?.state?.generation ?? 0));
  const holders = wanted.filter((_, at) => seals[at]?.has_keys && seals[at].state?.generation === newest);
  const alone = nodes.find((node) => holders.every((id) => id === node));
  if (alone === undefined) return;
  throw new QuorateError(
    'QRT-SEAL-KEY-ALONE',
    `no node other than ${alone} holds the current key of the seal`,
    `Give it to the others first: \`${deployCommand(spec.environment)}\`.`,
  );
}
