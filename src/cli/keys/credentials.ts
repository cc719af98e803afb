import { buffer } from 'node:stream/consumers';
import { Command } from 'commander';
import { keepSealCredentials } from '../../custody/index.js';
import { assertOwnStore, environmentOf } from '../../environment/index.js';
import { type CommandIO, textOf } from '../../lib/index.js';
import { QuorateError, sealSecretId } from '../../schema/index.js';
import { withExitCodes } from '../exit.js';
import type { ShareInput } from '../unseal/read-share.js';

/** Keys of service accounts have 2 KB. Secrets Manager, which may be the store, takes 64 KB. */
const LONGEST = 32 * 1024;

/** `quorate keys credentials ENV [--id NAME]` */
export function credentialsCommand(io: CommandIO, { stdin }: ShareInput): Command {
  const command = new Command('credentials')
    .description(
      'store the credentials with which nodes reach the key service of their seal, from standard input: a client secret of Azure, a key file of Google, the PIN of an HSM, the token for a transit server; or those for the copies of snapshots: an AWS credentials file, a private key of SSH. The next deploy gives them to the nodes',
    )
    .summary("store the credentials of the seal's key service, or of the storage of snapshots")
    .argument('<environment>', 'environment, for example prod; it need not be deployed yet')
    .option('--id <name>', 'the name that the stack has as credentialsId', '1')
    .action(async (name: string, { id }: { id: string }) => {
      const environment = environmentOf(io.cwd, name);
      const { working } = environment;
      if (!sealSecretId.safeParse(id).success) throw unusable(`"${id}" is not a valid id`);
      if (stdin.isTTY === true) throw unusable('standard input is a terminal, which would display the credentials');
      // Editors end a file with a line end, which is not a part of a secret.
      const credentials = textOf(await buffer(stdin), 'standard input').trimEnd();
      if (credentials === '') throw unusable('standard input is empty');
      if (credentials.length > LONGEST) throw unusable(`standard input has more than ${LONGEST} characters`);
      await assertOwnStore(environment);
      await working.check();
      const isNew = await keepSealCredentials(working, id, credentials);
      io.note(isNew ? `stored as ${id}; the next deploy gives them to the nodes` : `${id} was stored before`);
    });
  return withExitCodes(command, { 0: 'stored, now or before', 1: 'refused or failed' });
}

function unusable(why: string): QuorateError {
  return new QuorateError(
    'QRT-SEAL-CREDENTIALS',
    `no credentials were stored: ${why}`,
    'Pass the file on standard input, and a name of letters, digits, `.`, `_` and `-`: quorate keys credentials prod --id 1 < client-secret.txt',
  );
}
