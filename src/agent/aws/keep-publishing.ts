import { openFigures } from '../../cloud-clients/aws/metrics.js';
import { type AgentStatus, FIGURE, FIGURES_DIMENSION, FIGURES_NAMESPACE, reasonOf } from '../../protocol/index.js';
import { status } from '../commands/status.js';
import type { Node } from '../node.js';

const PERIOD_MS = 60_000;

/** On AWS, publishes the node's metrics to CloudWatch once a minute. A failed attempt is not repeated. */
export function keepPublishing(node: Node): void {
  const { account, environment } = node.identity;
  if (!account) return;
  let failing = false;
  let store: ReturnType<typeof openFigures> | undefined;
  const publish = async (): Promise<void> => {
    try {
      const figures = figuresOf(await status(node), Date.now());
      if (Object.keys(figures).length > 0) {
        store ??= openFigures(account);
        await (await store).put(FIGURES_NAMESPACE, { [FIGURES_DIMENSION]: environment }, figures);
      }
      failing = false;
    } catch (error) {
      // The next attempt opens a new client, because the proxy may be another one now.
      store = undefined;
      if (!failing) node.log.warn({ reason: reasonOf(error) }, 'metrics were not published');
      failing = true;
    }
    setTimeout(() => void publish(), PERIOD_MS).unref();
  };
  void publish();
}

const DAY_MS = 86_400_000;

/**
 * The metrics that alarms watch. None before the node is admitted: a new node is sealed, which is no reason for an
 * alarm.
 *
 * @param now milliseconds since the epoch
 */
export function figuresOf(
  { admitted, certificate, engine, snapshots }: Pick<AgentStatus, 'admitted' | 'certificate' | 'engine' | 'snapshots'>,
  now: number,
): Readonly<Record<string, number>> {
  if (!admitted) return {};
  const leads = engine.is_leader === true;
  return {
    [FIGURE.sealed]: engine.sealed === false ? 0 : 1,
    [FIGURE.leads]: leads ? 1 : 0,
    ...(certificate && { [FIGURE.certificateDays]: (Date.parse(certificate.not_after) - now) / DAY_MS }),
    ...(leads && snapshots?.newest && { [FIGURE.snapshotAge]: (now - Date.parse(snapshots.newest)) / 1_000 }),
  };
}
