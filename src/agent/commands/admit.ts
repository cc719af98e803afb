import { createConnection } from 'node:net';
import { text } from 'node:stream/consumers';
import { type AdmittedNetworks, QuorateError } from '../../protocol/index.js';
import { layoutOf } from '../home.js';
import type { Node } from '../node.js';

const ANSWER_MS = 30_000;

/** Has root give the machine's packet filter these networks, also for later boots. @throws QuorateError `QRT-NETWORKS` */
export async function admit({ identity, log }: Node, networks: AdmittedNetworks): Promise<void> {
  const connection = createConnection({ path: layoutOf(identity).verbs, signal: AbortSignal.timeout(ANSWER_MS) });
  const answer = (await text(connection.end(`admit\n${JSON.stringify(networks)}`))).trim();
  if (answer === 'ok') return log.info(networks, 'the packet filter has new networks');
  throw new QuorateError(
    'QRT-NETWORKS',
    `${identity.machine_id} keeps its networks: ${answer || 'no answer'}`,
    'Correct the networks, and deploy again. To move the operators, first add their new network, and then remove the old one in a deploy from the new one.',
  );
}
