import { type Command, InvalidArgumentError, Option } from 'commander';
import { ROLES } from '../custody/index.js';
import { EngineUnreachable } from '../engine/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import { usernameProblem } from '../schema/index.js';
import { deployed } from './day-two.js';
import { environmentCommand, withExitCodes } from './exit.js';
import { requestToken, unreachable } from './login/certificate.js';
import { type LoginOptions, type LoginParameters, personalLogin, setPasswords } from './login/personal.js';
import { withSession } from './login/session.js';
import { recordToken } from './login/token-origin.js';
import { type ShareSource, takesShares } from './unseal/own-shares.js';
import { ownInput } from './unseal/read-share.js';

interface Options extends LoginOptions {
  readonly role: string;
  readonly bootstrap?: readonly string[];
  readonly setPassword?: readonly string[];
}

const OF_LOGINS = ['role', 'method', 'path', 'store', 'print', 'tokenOnly'];

/** `quorate login ENV`: standard output gets a token, and nothing else. */
export function loginCommand(io: CommandIO = processIO): Command {
  const command: Command = environmentCommand('login')
    .description(
      'log in as `vault login` does: the token is stored, and not printed. In a lab, or with --role, only print the token of a certificate login',
    )
    .argument('[parameters...]', 'KEY=VALUE for the auth method, such as username=alice; password=- or password=@FILE')
    .option('--method <type>', 'type of the auth method (default: oidc if the cluster lists it, otherwise userpass)')
    .option('--path <path>', 'path of the auth method (default: its type)')
    .addOption(new Option('--no-print', 'do not print the token').conflicts(['store', 'tokenOnly']))
    .option('--no-store', 'print the token instead of storing it')
    .option('--token-only', 'the same as --no-store', false)
    .addOption(new Option('--role <role>', `one of ${ROLES.join(', ')}`).default('admin').conflicts(['method', 'path']))
    .addOption(
      new Option(
        '--bootstrap <names>',
        'use your key share to create these administrators, separated by commas, and log in as the first',
      )
        .argParser(usernames)
        .conflicts([...OF_LOGINS, 'setPassword']),
    )
    .addOption(
      new Option(
        '--set-password <names>',
        'set the passwords of these administrators with your own login, and revoke their tokens',
      )
        .argParser(usernames)
        .conflicts(OF_LOGINS),
    )
    .action((name: string, words: string[], options: Options) => {
      const parameters = Object.fromEntries(words.map((word) => parameterOf(command, word)));
      return logIn(io, name, options, parameters, shares);
    });
  const shares = takesShares(io, command, ownInput);
  // `vault login` writes its options with one dash.
  const parse = command.parseOptions.bind(command);
  command.parseOptions = (words) => parse(words.map((word) => word.replace(/^-(?=method|path|no-|token-)/, '--')));
  return withExitCodes(command, {
    0: 'logged in, or the share or password was accepted',
    1: 'denied, or no node answers',
  });
}

async function logIn(
  io: CommandIO,
  name: string,
  options: Options,
  parameters: LoginParameters,
  shares: ShareSource,
): Promise<void> {
  const { environment, spec } = await deployed(io.cwd, name);
  const { role, method, path, bootstrap: first, setPassword } = options;
  const { username, password } = parameters;
  const isPersonal = spec.custody.type !== 'lab' || (method ?? path ?? username ?? first ?? setPassword) !== undefined;
  if (role !== 'admin' || !isPersonal) {
    const grant = await requestToken(environment, spec, role);
    await recordToken(io, environment, grant.client_token);
    if (options.print) io.print(grant.client_token);
    if (io.interactive) io.note(hint(name, role, grant.lease_duration));
    return;
  }
  await withSession(io, { name, environment, spec }, async (session) => {
    if (first) await (await import('./login/bootstrap.js')).bootstrap(session, first, shares, password);
    else if (setPassword) await setPasswords(session, setPassword, password);
    else await personalLogin(session, options, parameters);
  }).catch((error: unknown) => {
    throw error instanceof EngineUnreachable ? unreachable(name, error) : error;
  });
}

function usernames(list: string): readonly string[] {
  const names = [...new Set(list.split(',').map((name) => name.trim()))];
  const problem = usernameProblem(names);
  if (problem) throw new InvalidArgumentError(`${problem}.`);
  return names;
}

/** The errors do not repeat the argument, which may be a secret. */
function parameterOf(command: Command, word: string): [string, string] {
  const [, key, value = ''] = /^(\w+)=(.*)$/s.exec(word) ?? [];
  if (key === undefined) command.error('error: too many arguments: expected KEY=VALUE, and commas between names');
  if (['password', 'token'].includes(key) && !/^(-$|@)/.test(value))
    command.error(`error: other users can see arguments: leave out the ${key}, or use ${key}=- or ${key}=@FILE`);
  return [key, value];
}

function hint(name: string, role: string, seconds: number): string {
  const line = `export VAULT_TOKEN=$(quorate login ${name}${role === 'admin' ? '' : ` --role ${role}`})`;
  return `role ${role}, for ${Math.round(seconds / 60)} minutes; to use it: ${line}`;
}
