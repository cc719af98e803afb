import { createConnection } from 'node:net';
import { text } from 'node:stream/consumers';

type Verb = 'start' | 'stop' | 'restart' | 'restart-at-once' | 'reload' | 'wipe' | 'filter';

/**
 * Has systemd do this to the engine; `filter` loads the node's packet filter again. One verb is written and one line is
 * read. This is the only way in which an agent can have anything done as root.
 */
export async function askMachine(socket: string, verb: Verb): Promise<void> {
  const connection = createConnection(socket);
  connection.write(`${verb}\n`);
  const answer = (await text(connection)).trim();
  if (answer !== 'ok')
    throw new Error(
      `the machine did not ${verb === 'filter' ? 'load its packet filter' : `${verb} its engine`}: ${answer || 'no answer'}`,
    );
}
