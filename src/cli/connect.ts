import { type Command, InvalidArgumentError } from 'commander';
import { connectToCluster, entryOf, publishAuthorities } from '../environment/index.js';
import { type CommandIO, interruptible, processIO } from '../lib/index.js';
import { PORTS } from '../schema/index.js';
import { deployed } from './day-two.js';
import { clientVariables, renderExports } from './env.js';
import { environmentCommand, withExitCodes } from './exit.js';
import { publishBrowserCa } from './login/browser-ca.js';
import { forwardPort, LOOPBACK } from './login/forward.js';

/** `quorate connect ENV`: forwards a local port to a private cluster, for `vault`, `bao` and browsers. */
export function connectCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('connect', 'prod')
    .description('forward a local port to the cluster until Ctrl-C; TLS stays between client and node')
    .option('--port <port>', `port on ${LOOPBACK}; 0 picks a free one`, portOf, PORTS.api)
    .addHelpText('after', '\nIt prints the variables that `vault` and `bao` need in another terminal.')
    .action(async (name: string, { port }: { port: number }) => {
      const { environment, spec } = await deployed(io.cwd, name);
      // Connect once now, so that an unreachable cluster is reported here and not to the first client.
      const entry = await entryOf(environment, spec);
      (await connectToCluster(environment, entry)).destroy();
      const file = await publishAuthorities(environment);
      const browserCa = spec.settings.ui && (await publishBrowserCa({ environment, spec }));
      await interruptible(async (signal) => {
        const { address, servername, close } = await forwardPort(io, { environment, spec, entry }, port);
        io.print(renderExports(clientVariables(spec.engine.name, { address, servername }, file), 'sh'));
        io.note(`${name} answers on ${address} until this command ends`);
        if (browserCa)
          io.note(
            `Web UI: ${address}/ui/\nYour browser must trust ${browserCa}, which changes with the nodes (node_modules/quorate/docs/guides/administrators.md)`,
          );
        await new Promise<void>((end) => signal.addEventListener('abort', () => end(), { once: true }));
        close();
      });
    });
  return withExitCodes(command, { 0: 'ended by Ctrl-C', 1: 'not deployed, unreachable, or the port is in use' });
}

function portOf(text: string): number {
  const port = Number(text);
  if (Number.isInteger(port) && port >= 0 && port <= 65_535) return port;
  throw new InvalidArgumentError('Expected a port from 0 to 65535.');
}
