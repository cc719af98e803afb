// Makes a command, and the programs that it starts, use the proxy and the CAs of its environment (decision 094).
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { cacheDirectory, hexSha256, trustCas, tryParseJson, withUsualCas, writeFileAtomically } from '../lib/index.js';
import {
  type CompanyNetwork,
  companyNetwork,
  isService,
  type OutwardProxy,
  variablesOfProxy,
} from '../schema/index.js';

/** In the service's project, which has no stacks. */
export const NETWORK_FILE = 'network.json';
const PROBE_MS = 1_500;

const stack = z.object({
  resource: z.object({ quorate_cluster: z.object({ cluster: companyNetwork }) }),
});

let followed: string | undefined;
let inUse: CompanyNetwork = {};
const everChanged = new Set<string>();
/** The user's own values of the variables that were changed. */
let overridden: Record<string, string | undefined> = {};

/** Uses the settings in this file, if it exists: a synthesized stack, or the service's {@link NETWORK_FILE}. */
export async function followNetwork(file: string): Promise<void> {
  followed = file;
  const content = existsSync(file) ? tryParseJson(readFileSync(file, 'utf8')) : undefined;
  const network = stack.safeParse(content).data?.resource.quorate_cluster.cluster;
  await use(network ?? companyNetwork.safeParse(content).data ?? {});
}

/** Reads a file again that was just synthesized, unless it is of another stack or checkout than the command's. */
export async function refreshNetwork(file: string): Promise<void> {
  if (file === followed) await followNetwork(file);
}

/** The current values of all variables that were changed, for a copy of the environment from before the synthesis. */
export function networkVariables(): NodeJS.ProcessEnv {
  return Object.fromEntries([...everChanged].map((name) => [name, process.env[name]]));
}

/** The variables as the user has set them. */
export function withoutStackNetwork(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return { ...env, ...overridden };
}

/** Variables that keep a client of the cluster at this URL from using the stack's proxy. */
export function directTo(url: string): Record<string, string> {
  if (!('HTTPS_PROXY' in overridden)) return {};
  const direct = `${process.env['NO_PROXY']},${new URL(url).hostname}`;
  return { NO_PROXY: direct, no_proxy: direct };
}

async function use(network: CompanyNetwork): Promise<void> {
  if (isDeepStrictEqual(network, inUse)) return;
  inUse = network;
  const { proxy, ca_certificates: cas } = network;
  assign(overridden);
  overridden = {};
  trustCas(cas ?? undefined);
  const variables = { ...(proxy && (await proxyVariables(proxy))), ...(cas && (await caVariables(cas))) };
  overridden = Object.fromEntries(Object.keys(variables).map((name) => [name, process.env[name]]));
  assign(variables);
}

/** The user's own `HTTPS_PROXY` wins, also an empty one. */
async function proxyVariables(proxy: OutwardProxy): Promise<Record<string, string>> {
  const { env } = process;
  if ((env['https_proxy'] ?? env['HTTPS_PROXY']) !== undefined) return {};
  if (!isService(env) && !(await isReachable(new URL(proxy.url)))) return {};
  const own = (env['no_proxy'] ?? env['NO_PROXY'] ?? '').split(/[\s,]+/).filter(Boolean);
  const variables = variablesOfProxy(proxy, own);
  return { ...variables, no_proxy: variables.NO_PROXY };
}

/** A workstation may be outside the proxy's network. */
async function isReachable({ hostname, port, protocol }: URL): Promise<boolean> {
  const socket = connect({ host: hostname, port: Number(port) || (protocol === 'https:' ? 443 : 80) });
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(PROBE_MS) });
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

/** For Node.js and Go. The file has the usual CAs too, because `SSL_CERT_FILE` replaces them for other programs. */
async function caVariables(cas: string): Promise<Record<string, string>> {
  const [dir, bundle] = [join(cacheDirectory(), 'ca-bundles'), withUsualCas(cas)];
  const file = join(dir, `${hexSha256(bundle)}.pem`);
  await mkdir(dir, { recursive: true });
  if (!existsSync(file)) await writeFileAtomically(file, bundle, { mode: 0o644 });
  // On macOS, Go uses the keychain.
  const forGo = process.platform === 'linux' && !process.env['SSL_CERT_FILE'];
  return { NODE_EXTRA_CA_CERTS: file, ...(forGo && { SSL_CERT_FILE: file }) };
}

function assign(variables: Readonly<Record<string, string | undefined>>): void {
  for (const [name, value] of Object.entries(variables)) {
    everChanged.add(name);
    if (value === undefined) delete process.env[name];
    else process.env[name] = value;
  }
}
