import { type Command, Option } from 'commander';
import type { ClusterSpec } from '../cluster/index.js';
import { ROLES, type RoleName } from '../custody/index.js';
import { EngineError, EngineUnreachable, type TokenGrant } from '../engine/index.js';
import { type Environment, entryOf, namedEntryOf, publishAuthorities, withCluster } from '../environment/index.js';
import { type CommandIO, processIO, quotedWord } from '../lib/index.js';
import { CERTIFICATE_MOUNT, type EngineName, hasCode, PORTS, QuorateError } from '../schema/index.js';
import { deployed, runOnDeployed } from './day-two.js';
import { EXIT, environmentCommand, runCommand, withExitCodes } from './exit.js';
import { type Holding, holdingOf, rootTokenRecipe } from './keys/recipes.js';

/** `quorate login ENV`: prints a token to standard output, and nothing else. */
export function loginCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('login')
    .description('log in with a certificate through the load balancer, and print only the token')
    .option('--role <role>', `one of ${ROLES.join(', ')}`, 'admin')
    .action((name: string, { role }: { role: string }) =>
      runOnDeployed(io, name, async ({ environment, spec }) => {
        const grant = await requestToken(environment, spec, role).catch(async (error: unknown) => {
          const isExpected = role === 'admin' && spec.custody.type !== 'lab' && hasCode(error, 'QRT-ROLE');
          throw isExpected ? noAdminLogin(name, await holdingOf(io.env, environment, spec)) : error;
        });
        io.print(grant.client_token);
        if (io.interactive) io.note(hint(name, role as RoleName, grant.lease_duration));
      }),
    );
  return withExitCodes(command, { 0: 'the token was printed', 1: 'no such role here, or no node answers' });
}

function hint(name: string, role: RoleName, seconds: number): string {
  const line = `export VAULT_TOKEN=$(quorate login ${name}${role === 'admin' ? '' : ` --role ${role}`})`;
  return `role ${role}, for ${Math.round(seconds / 60)} minutes; to use it: ${line}`;
}

interface EnvOptions {
  readonly shell: ShellLanguage;
  readonly unset: boolean;
}

/** `quorate env ENV`: prints the variables with which standard clients and libraries find and trust the cluster. */
export function envCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('env')
    .addOption(new Option('--shell <shell>', 'syntax of this shell').choices(SHELLS).default('sh'))
    .option('--unset', 'print the commands that unset them', false)
    .addHelpText('after', '\nUse: eval "$(quorate env lab)", in fish: quorate env lab --shell fish | source')
    .action((name: string, options: EnvOptions) =>
      runCommand(io, EXIT.failed, async () => {
        const { environment, spec } = await deployed(io.cwd, name);
        const at = await clientEntry(environment, spec);
        if (options.unset) {
          const variables = clientVariables(clientOf(io, spec), at, '');
          io.print(renderUnset(Object.keys(variables), options.shell));
          return EXIT.done;
        }
        const file = await publishAuthorities(environment);
        io.print(renderExports(clientVariables(clientOf(io, spec), at, file), options.shell));
        if (io.interactive) io.note(`to use it: eval "$(quorate env ${name})"`);
        return EXIT.done;
      }),
    );
  return withExitCodes(command, { 0: 'printed', 1: 'not deployed, or its CAs cannot be read' });
}

/** Where clients reach the cluster, and the name that its certificate has there. */
export async function clientEntry(environment: Environment, spec: ClusterSpec) {
  const { host, port, servername } = await namedEntryOf(environment, spec);
  if (spec.client_tls)
    return { address: spec.client_tls.url ?? `https://${host}:${spec.port ?? PORTS.api}`, servername };
  return { address: `https://${host}:${port}`, servername };
}

/**
 * Gets a token of this role by certificate login, through the load balancer if there is one.
 *
 * @throws QuorateError `QRT-ROLE` when there is no such role in this environment, `QRT-UNREACHABLE` when nothing
 * answers.
 */
export async function requestToken(environment: Environment, spec: ClusterSpec, role: string): Promise<TokenGrant> {
  if (!isRole(role)) throw noSuchRole(environment.name, role);
  const { host, ...through } = await entryOf(environment, spec);
  return await withCluster(environment, spec, async ({ logins }) => {
    try {
      const client = await logins.connect(role, host, through);
      return await client.cert(CERTIFICATE_MOUNT).login(role);
    } catch (error) {
      if (error instanceof EngineUnreachable) throw unreachable(environment.name, error);
      // The engine answers the same when a role does not exist as when it does not accept the certificate.
      if (error instanceof EngineError && (error.status === 400 || error.status === 403)) {
        throw rejected(environment.name, role);
      }
      throw error;
    }
  });
}

function isRole(role: string): role is RoleName {
  return (ROLES as readonly string[]).includes(role);
}

function noSuchRole(environment: string, role: string): QuorateError {
  return new QuorateError(
    'QRT-ROLE',
    `there is no role "${role}" in ${environment}: roles are ${ROLES.join(', ')}`,
    'Choose one with --role. Only a lab has the role admin.',
  );
}

function rejected(environment: string, role: RoleName): QuorateError {
  return new QuorateError(
    'QRT-ROLE',
    `the cluster of ${environment} rejects the login with the role "${role}"`,
    `The role was changed or removed, or the certificate is not valid: see \`quorate status ${environment}\`.`,
  );
}

function noAdminLogin(environment: string, holding: Holding): QuorateError {
  return new QuorateError(
    'QRT-ROLE',
    `${environment} has no admin login: only a lab has one`,
    [
      'The first admin token is a root token, generated from the key shares:',
      ...rootTokenRecipe(environment, holding).map((line) => `  ${line}`),
      `For a token with fewer rights, add --role with one of ${ROLES.filter((role) => role !== 'admin').join(', ')}.`,
    ].join('\n'),
  );
}

function unreachable(environment: string, cause: EngineUnreachable): QuorateError {
  return new QuorateError(
    'QRT-UNREACHABLE',
    `the endpoint of ${environment} does not respond: ${cause.message}`,
    `\`quorate status ${environment}\` shows what is wrong.`,
    { cause },
  );
}

const SHELLS = ['sh', 'fish'] as const;
type ShellLanguage = (typeof SHELLS)[number];

/** Environment variables for a standard client; OpenBao's client reads `BAO_…` as well as `VAULT_…`. */
export function clientVariables(
  engine: EngineName,
  { address, servername }: { readonly address: string; readonly servername?: string | undefined },
  caFile: string,
): Record<string, string> {
  const variables = { ADDR: address, CACERT: caFile, ...(servername && { TLS_SERVER_NAME: servername }) };
  const prefixes = engine === 'openbao' ? ['VAULT', 'BAO'] : ['VAULT'];
  return Object.fromEntries(
    prefixes.flatMap((prefix) => Object.entries(variables).map(([name, value]) => [`${prefix}_${name}`, value])),
  );
}

/** `bao` prefers its own variables: those of an earlier cluster would send it there, with the token of this one. */
function clientOf({ env }: CommandIO, { engine }: ClusterSpec): ClusterSpec['engine']['name'] {
  return env['BAO_ADDR'] || env['BAO_CACERT'] ? 'openbao' : engine.name;
}

/** One export command per line. */
export function renderExports(variables: Readonly<Record<string, string>>, shell: ShellLanguage): string {
  const lines = Object.entries(variables).map(([name, value]) =>
    shell === 'fish' ? `set -gx ${name} ${fishQuoted(value)}` : `export ${name}=${quotedWord(value)}`,
  );
  return lines.join('\n');
}

/** One unset command per line. */
export function renderUnset(names: readonly string[], shell: ShellLanguage): string {
  return names.map((name) => (shell === 'fish' ? `set -e ${name}` : `unset ${name}`)).join('\n');
}

function fishQuoted(value: string): string {
  return `'${value.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`;
}
