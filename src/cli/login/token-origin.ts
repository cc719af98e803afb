// Which cluster a token belongs to. Asking a cluster would already disclose the token, so only local evidence counts.
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { type ClusterSpec, membersOf } from '../../cluster/index.js';
import { personalKeyDirectory } from '../../custody/index.js';
import { type Environment, environmentsIn } from '../../environment/index.js';
import { type CommandIO, hexSha256, textOf, writeFileAtomically } from '../../lib/index.js';
import { ipOf, onCode, PORTS, reasonOf } from '../../schema/index.js';
import type { Deployed } from '../day-two.js';

/** Longer than the engines' default for the longest lease, 32 days. */
const RECORD_MS = 90 * 24 * 3_600_000;

export const TOKEN_VARIABLES = ['VAULT_TOKEN', 'BAO_TOKEN'] as const;

/** As `VAULT_TOKEN`, it keeps clients from falling back to the stored token, which all clusters share. */
export const NO_TOKEN = 'not-logged-in';

type Variables = CommandIO['env'];

/** `unknown`: nothing shows whose token it is. */
type Origin = 'own' | 'foreign' | 'unknown';

function recordOf(env: Variables, token: string): string {
  return join(dirname(personalKeyDirectory(env)), 'logins', hexSha256(token));
}

/** Records, by its hash, that this environment has issued a token. Without a record it is sent less readily. */
export async function recordToken(io: CommandIO, { paths }: Environment, token: string): Promise<void> {
  const file = recordOf(io.env, token);
  try {
    await mkdir(dirname(file), { recursive: true, mode: 0o700 });
    await writeFileAtomically(file, paths.home, { mode: 0o600 });
    await deleteOldRecords(dirname(file));
  } catch (error) {
    io.note(`Warning: cannot record this login, so \`quorate exec\` may not use it: ${reasonOf(error)}`);
  }
}

async function deleteOldRecords(dir: string): Promise<void> {
  for (const name of await readdir(dir)) {
    const record = await stat(join(dir, name)).catch(onCode(undefined, 'ENOENT'));
    if (record && Date.now() - record.mtimeMs > RECORD_MS) await rm(join(dir, name), { force: true });
  }
}

/** What {@link recordToken} has recorded. */
export async function recordedOrigin(env: Variables, { paths }: Environment, token: string): Promise<Origin> {
  const home = await readFile(recordOf(env, token), 'utf8').catch(onCode(undefined, 'ENOENT', 'ENOTDIR'));
  if (home === undefined) return 'unknown';
  return home === paths.home ? 'own' : 'foreign';
}

/** The token in `~/.vault-token`; empty if there is none. */
export async function tokenInFile(env: Variables): Promise<string> {
  const file = join(env['HOME'] ?? homedir(), '.vault-token');
  const bytes = await readFile(file).catch(onCode(null, 'ENOENT', 'ENOTDIR'));
  return bytes === null ? '' : textOf(bytes, file).trim();
}

/** The tokens in the caller's variables. One without a record belongs to the address that was exported with it. */
export async function exportedTokens(io: CommandIO, cluster: Deployed) {
  const exported = TOKEN_VARIABLES.flatMap((variable) => {
    const token = io.env[variable];
    return token && token !== NO_TOKEN ? { variable, token } : [];
  });
  return await Promise.all(
    exported.map(async (one) => {
      const recorded = await recordedOrigin(io.env, cluster.environment, one.token);
      return { ...one, origin: recorded === 'unknown' ? await originByAddress(io, cluster) : recorded };
    }),
  );
}

/** The exported token of this cluster. A note names each variable that is left out. */
export async function exportedToken(io: CommandIO, cluster: Deployed) {
  const exported = await exportedTokens(io, cluster);
  const own = exported.find(({ origin }) => origin === 'own');
  if (own) return own;
  const { name } = cluster.environment;
  for (const { variable, origin } of exported) {
    io.note(
      origin === 'foreign'
        ? `${variable} is not sent to ${name}: it comes from another cluster, or VAULT_ADDR is that of another.`
        : `${variable} is not sent to ${name}, because it may be another environment's. To send it, first run: eval "$(npx quorate env ${name})"`,
    );
  }
  return undefined;
}

async function originByAddress({ env, cwd }: CommandIO, { environment, spec }: Deployed): Promise<Origin> {
  const addresses = [env['VAULT_ADDR'], env['BAO_ADDR']].flatMap((address) => address || []);
  if (addresses.length === 0) return (await isOnlyEnvironment(environment)) ? 'own' : 'unknown';
  // `quorate connect` prints a local address, with the cluster's CA file.
  const hasOwnCa = resolve(cwd, env['VAULT_CACERT'] ?? '') === join(environment.paths.home, 'ca.pem');
  const own = endpointsOf(spec);
  return hasOwnCa || addresses.every((address) => own.includes(endpointOf(address))) ? 'own' : 'foreign';
}

/** An environment with a shared store has only its CA file here. */
async function isOnlyEnvironment({ paths: { root, home } }: Environment): Promise<boolean> {
  const names = await readdir(root).catch(onCode([], 'ENOENT'));
  const used = names.filter((name) => existsSync(join(root, name, 'ca.pem')));
  return [...used, ...environmentsIn(root)].every((name) => join(root, name) === home);
}

function endpointsOf(spec: ClusterSpec): readonly string[] {
  const { names, balancer_address, hosts, client_tls, port } = spec;
  const servers = Object.values(hosts ?? {}).map(({ address }) => address);
  const nodes = membersOf(spec).map(({ address }) => ipOf(address));
  const all = [...(names ?? []), ...servers, ...nodes, ...(balancer_address === null ? [] : [balancer_address])];
  const urls = all.map((host) => `https://${host}:${port ?? PORTS.api}`);
  return [...urls, ...(client_tls?.url ? [client_tls.url] : [])].map(endpointOf);
}

function endpointOf(url: string): string {
  return URL.canParse(url) ? new URL(url).host : url;
}
