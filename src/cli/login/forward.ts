import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { connectToCluster, type Entry } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import type { Deployed } from '../day-two.js';

/** Every node's certificate is valid for this address. */
export const LOOPBACK = '127.0.0.1';

/**
 * Forwards a local port to the cluster until it is closed. TLS stays between client and node.
 *
 * @param port 0 picks a free one
 * @throws QuorateError `QRT-PORT-TAKEN`
 */
export async function forwardPort(
  { note }: Pick<CommandIO, 'note'>,
  { environment, spec, entry }: Deployed & { entry: Entry },
  port: number,
) {
  const clients = new Set<Socket>();
  const server = createServer({ pauseOnConnect: true }, (client) => {
    clients.add(client.once('close', () => clients.delete(client)).on('error', () => undefined));
    connectToCluster(environment, entry).then(
      (cluster) => (client.destroyed ? cluster.destroy() : pipeline(client, cluster, client, () => cluster.destroy())),
      (error: unknown) => {
        client.destroy();
        note(reasonOf(error));
      },
    );
  });
  await once(server.listen(port, LOOPBACK), 'listening').catch((cause: unknown) => {
    throw new QuorateError(
      'QRT-PORT-TAKEN',
      `port ${port} of ${LOOPBACK} cannot be opened: ${reasonOf(cause)}`,
      'Choose another one with --port; 0 picks a free one.',
      { cause },
    );
  });
  return {
    address: `https://${LOOPBACK}:${(server.address() as AddressInfo).port}`,
    // The nodes' own certificate has this address. One of another CA has the names alone.
    servername: spec.names_certificate && entry.by !== 'node' ? entry.servername : undefined,
    close: () => {
      server.close();
      for (const client of clients) client.destroy();
    },
  };
}
