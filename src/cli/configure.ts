import type { Command } from 'commander';
import { type CommandIO, processIO } from '../lib/index.js';
import { configureJob } from '../operations/settings/configure.js';
import { QuorateError } from '../schema/index.js';
import { asDayTwo, type DayTwoOptions } from './day-two.js';
import { environmentCommand } from './exit.js';
import { ownInput, type ShareInput, secretLine } from './unseal/read-share.js';

interface ConfigureOptions extends DayTwoOptions {
  readonly root: boolean;
}

/** `quorate configure ENV [--root]`: resets audit devices, policies and auth methods to what was deployed last. */
export function configureCommand(io: CommandIO = processIO, input: ShareInput = ownInput): Command {
  const command = environmentCommand('configure')
    .description(
      "reset audit devices, policies and auth methods to those of the last deploy, as a deploy does. With --root this works even if Quorate's own logins are gone",
    )
    .option('--root', 'read a root token from standard input; it is revoked at the end', false);
  return asDayTwo(io, command, (_name: string, { root, ...options }: ConfigureOptions) => ({
    kind: 'configure',
    prepare: async () => configureJob(root && !options.plan ? await readRootToken(input) : null),
    render: ({ mended }) =>
      mended.length === 0 ? 'nothing differed' : mended.map((one) => `corrected: ${one}`).join('\n'),
  }));
}

/** Reads a root token from standard input and never prints it. @throws QuorateError `QRT-NO-TOKEN` */
async function readRootToken(input: ShareInput): Promise<string> {
  const token = (await secretLine(input, 'Root token (not shown): ')).trim();
  if (/^[\w.-]{8,512}$/.test(token)) return token;
  throw new QuorateError(
    'QRT-NO-TOKEN',
    token === '' ? 'no root token was given on standard input' : `the input is not a token: ${token.length} characters`,
    'Enter the token that the last run of `quorate keys root ENVIRONMENT` printed: type it when asked, or pipe it.',
  );
}
