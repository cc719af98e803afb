// The service's first message to each recipient, which shows that later ones can arrive.
import type { Alerts } from '../../platforms/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import { ping, postTest, TEST_MESSAGE, UNKNOWN_CA, type Webhook } from './notify.js';

/** Whom the service tells. */
export interface Recipients {
  readonly webhook?: Webhook | undefined;
  readonly heartbeat?: string | undefined;
  /** The cloud's topic, which serves as both if somebody has subscribed to it. */
  readonly alerts?: Alerts | undefined;
}

/** @throws QuorateError `QRT-NOTIFY` for the first one that fails */
export async function testRecipients(
  environment: string,
  { webhook, heartbeat, alerts }: Recipients,
  note: (line: string) => void,
): Promise<void> {
  const report = (recipient: string, what: string, failure: string | null, fix = notifyFix) => {
    if (failure !== null)
      throw new QuorateError('QRT-NOTIFY', `${recipient} did not accept ${what} (${failure})`, fix(failure));
    note(`${recipient} accepted ${what}`);
  };
  if (webhook) report('the webhook', 'a test message', await postTest(webhook, environment));
  if (heartbeat) report('the heartbeat monitor', 'a request', await ping(heartbeat));
  if (!alerts) return;
  const posted = await alerts.post(`${environment}: test message`, TEST_MESSAGE).then(() => null, reasonOf);
  report('the topic', 'a test message', posted, () => "Let the service's role publish to the topic, and use its key.");
}

/** The fix for a webhook or a heartbeat that has failed for this reason. */
export function notifyFix(failure: string): string {
  if (failure !== UNKNOWN_CA) return "Check its URL and its format, and the cluster's `proxy`.";
  return "Add that CA's certificate to the cluster's `caCertificates`, and deploy again. For a service that you install by hand, you can also set NODE_EXTRA_CA_CERTS to a PEM file with it.";
}
