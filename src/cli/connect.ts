import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { type Command, InvalidArgumentError } from 'commander';
import { connectToCluster, type Entry, type Environment, entryOf, publishAuthorities } from '../environment/index.js';
import { type CommandIO, interruptible, processIO } from '../lib/index.js';
import { PORTS, QuorateError, reasonOf } from '../schema/index.js';
import { runOnDeployed } from './day-two.js';
import { environmentCommand, withExitCodes } from './exit.js';
import { clientVariables, renderExports } from './login.js';

/** Every node's certificate is valid for this address. */
const HERE = '127.0.0.1';

/** `quorate connect ENV`: forwards a local port to a private cluster, for `vault`, `bao` and browsers. */
export function connectCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('connect', 'prod')
    .description('forward a local port to the cluster until Ctrl-C; TLS stays between client and node')
    .option('--port <port>', `port on ${HERE}; 0 picks a free one`, portOf, PORTS.api)
    .addHelpText('after', '\nIt prints the variables that `vault` and `bao` need in another terminal.')
    .action((name: string, { port }: { port: number }) =>
      runOnDeployed(io, name, async ({ environment, spec }) => {
        // Connect once now, so that an unreachable cluster is reported here and not to the first client.
        const entry = await entryOf(environment, spec);
        (await connectToCluster(environment, entry)).destroy();
        const file = await publishAuthorities(environment);
        await interruptible(async (signal) => {
          const clients = new Set<Socket>();
          const server = await open(port, (client) => {
            clients.add(client.once('close', () => clients.delete(client)));
            lead(client, { environment, entry }, io);
          });
          const address = `https://${HERE}:${portIn(server)}`;
          // The nodes' own certificate has this address. One of another CA has the names alone.
          const servername = spec.names_certificate && entry.by !== 'node' ? entry.servername : undefined;
          io.print(renderExports(clientVariables(spec.engine.name, { address, servername }, file), 'sh'));
          io.note(`${name} answers on ${address} until this command ends`);
          await new Promise<void>((end) => signal.addEventListener('abort', () => end(), { once: true }));
          server.close();
          for (const client of clients) client.destroy();
        });
      }),
    );
  return withExitCodes(command, { 0: 'ended by Ctrl-C', 1: 'not deployed, unreachable, or the port is in use' });
}

function portOf(text: string): number {
  const port = Number(text);
  if (Number.isInteger(port) && port >= 0 && port <= 65_535) return port;
  throw new InvalidArgumentError('Expected a port from 0 to 65535.');
}

function portIn(server: Server): number {
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

async function open(port: number, connected: (client: Socket) => void): Promise<Server> {
  const server = createServer({ pauseOnConnect: true }, connected).listen(port, HERE);
  try {
    await once(server, 'listening');
    return server;
  } catch (cause) {
    throw new QuorateError(
      'QRT-PORT-TAKEN',
      `port ${port} of ${HERE} cannot be opened: ${reasonOf(cause)}`,
      'Choose another one with --port; 0 picks a free one.',
      { cause },
    );
  }
}

function lead(client: Socket, to: { environment: Environment; entry: Entry }, { note }: CommandIO): void {
  client.on('error', () => undefined);
  connectToCluster(to.environment, to.entry).then(
    (cluster) => pipeline(client, cluster, client, () => cluster.destroy()),
    (error: unknown) => {
      client.destroy();
      note(reasonOf(error));
    },
  );
}
