import { type Command, Option } from 'commander';
import type { ClusterSpec } from '../cluster/index.js';
import { type Environment, namedEntryOf, publishAuthorities } from '../environment/index.js';
import { type CommandIO, processIO, quotedWord } from '../lib/index.js';
import { type EngineName, PORTS } from '../schema/index.js';
import { type Deployed, deployed } from './day-two.js';
import { environmentCommand, withExitCodes } from './exit.js';
import { exportedTokens, NO_TOKEN, recordedOrigin, tokenInFile } from './login/token-origin.js';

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
    .action(async (name: string, options: EnvOptions) => {
      const { environment, spec } = await deployed(io.cwd, name);
      const at = await clientEntry(environment, spec);
      if (options.unset) {
        const variables = clientVariables(clientOf(io, spec), at, '');
        io.print(renderUnset([...Object.keys(variables), ...placeholderIn(io)], options.shell));
        return;
      }
      const file = await publishAuthorities(environment);
      const { unset, set } = await withholding(io, { environment, spec });
      if (unset.length > 0) io.print(renderUnset(unset, options.shell));
      io.print(renderExports({ ...clientVariables(clientOf(io, spec), at, file), ...set }, options.shell));
      if (io.interactive) io.note(`to use it: eval "$(quorate env ${name})"`);
    });
  return withExitCodes(command, { 0: 'printed', 1: 'not deployed, or its CAs cannot be read' });
}

/** The changes of variables with which clients send no token of another cluster to this one. */
async function withholding(io: CommandIO, cluster: Deployed) {
  const exported = await exportedTokens(io, cluster);
  const foreign = exported.filter(({ origin }) => origin === 'foreign').map(({ variable }) => variable);
  const usesFile = foreign.length === exported.length;
  const isFileForeign = (await recordedOrigin(io.env, cluster.environment, await tokenInFile(io.env))) === 'foreign';
  return { unset: [...foreign, ...placeholderIn(io)], set: usesFile && isFileForeign ? { VAULT_TOKEN: NO_TOKEN } : {} };
}

function placeholderIn({ env }: CommandIO): readonly string[] {
  return env['VAULT_TOKEN'] === NO_TOKEN ? ['VAULT_TOKEN'] : [];
}

/** Where clients reach the cluster, and the name that its certificate has there. */
export async function clientEntry(environment: Environment, spec: ClusterSpec) {
  const { host, port, servername } = await namedEntryOf(environment, spec);
  if (spec.client_tls)
    return { address: spec.client_tls.url ?? `https://${host}:${spec.port ?? PORTS.api}`, servername };
  return { address: `https://${host}:${port}`, servername };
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
