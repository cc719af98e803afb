import type { Command } from 'commander';
import type { CommandIO } from '../../lib/index.js';
import { cancelRekeyJob, rekeyJob } from '../../operations/keys/rekey.js';
import { rootTokenJob } from '../../operations/keys/root-token.js';
import { asDayTwo, type DayTwoOptions, dayTwoOptions, runDayTwo } from '../day-two.js';
import { environmentCommand } from '../exit.js';
import { recordToken } from '../login/token-origin.js';
import { personalShares, takesShares } from '../unseal/own-shares.js';
import { renderTurn, type ShareInput } from '../unseal/read-share.js';
import { unusedDirectory } from '../unseal/write-shares.js';

/** `quorate keys rekey ENV [--cancel]` */
export function rekeyCommand(io: CommandIO, input: ShareInput): Command {
  const command = environmentCommand('rekey')
    .description(
      'replace the key shares: enter your current share; the new ones go to the holders in the deployed stack',
    )
    .summary("enter a share to generate new shares for the stack's holders")
    .option('--cancel', 'discard the new shares; the current ones stay valid', false);
  const source = takesShares(io, command, input);
  return dayTwoOptions(command).action((name: string, { cancel, ...options }: DayTwoOptions & { cancel: boolean }) =>
    cancel
      ? runDayTwo(io, name, options, {
          kind: 'keys-rekey-cancel',
          prepare: () => cancelRekeyJob,
          render: ({ cancelled }) => (cancelled ? 'the current shares stay valid' : 'nothing was in progress'),
        })
      : runDayTwo(io, name, options, {
          kind: 'keys-rekey',
          prepare: async (environment, spec) => rekeyJob(await personalShares(source, { environment, spec })),
          render: ({ given, required, made, holders }) =>
            made
              ? `${holders.length} new shares are stored, not in use yet; hand them out with \`quorate keys export ${name} --new --to ${unusedDirectory(io.cwd, 'new-shares')}\`, then each new holder runs \`quorate keys verify ${name}\``
              : renderTurn({ given, required }),
        }),
  );
}

/** `quorate keys root ENV` */
export function rootCommand(io: CommandIO, input: ShareInput): Command {
  const command = environmentCommand('root')
    .description(
      'enter your share to generate a root token; it is printed for whoever gives the last share. Revoke it after use',
    )
    .summary('enter a share to generate a root token');
  const source = takesShares(io, command, input);
  return asDayTwo(io, command, () => ({
    kind: 'keys-root',
    prepare: async (environment, spec) => rootTokenJob(await personalShares(source, { environment, spec })),
    onResult: async ({ token }, environment) => {
      if (token !== null) await recordToken(io, environment, token);
    },
    render: ({ given, required, token }) => token ?? renderTurn({ given, required }),
  }));
}
