// The workstation's requests to download sites and code hosts: proxies, redirects and private CAs.
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { hasCode } from '../protocol/index.js';
import { httpRequest, stillConnecting } from './http.js';
import { bypassesProxy, proxyUrl, throughProxy } from './proxy-agent.js';
import { outboundTrust } from './trusted-cas.js';

const CONNECT_MS = 10_000;
const SILENCE_MS = 30_000;
const REDIRECTS = [301, 302, 303, 307, 308];

const UNKNOWN_CA = [
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
];

/** The fix if the error, or one of its causes, is a certificate of an untrusted CA. */
export function privateCaFix(error: unknown): string | undefined {
  if (!hasCode(error, ...UNKNOWN_CA)) return error instanceof Error ? privateCaFix(error.cause) : undefined;
  return "Node.js does not trust the CA of that certificate, and does not read the system's trust store. If the server or your proxy uses a private CA, add its certificate to the cluster's `caCertificates`, or set NODE_EXTRA_CA_CERTS to a PEM file with it.";
}

/** The same for a failure that an agent reports, which has only the message of such an error. */
export function nodeCaFix(reason = ''): string | undefined {
  const isUnknown = /self.signed certificate|unable to (get (local )?issuer|verify the first) certificate/.test(reason);
  return isUnknown
    ? "If the server or the proxy has a private CA, add it to the cluster's `caCertificates`, and deploy."
    : undefined;
}

/** The proxies as URLs, and their exceptions; empty if not set. @throws Error for an invalid proxy */
export function proxyOptions(env: NodeJS.ProcessEnv = process.env) {
  const read = (name: string) =>
    [env, process.env].map((one) => one[name.toLowerCase()] ?? one[name]).find((value) => value !== undefined) ?? '';
  const proxy = (name: string) => read(name) && proxyUrl(name, read(name)).href;
  return { httpProxy: proxy('HTTP_PROXY'), httpsProxy: proxy('HTTPS_PROXY'), noProxy: read('NO_PROXY') };
}

/** A request to a download site or a code host. */
export interface SiteRequest {
  readonly method: string;
  /** Names in lower case. A redirect to another origin does not get `authorization`. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | undefined;
  /** How many to follow; a further redirect is returned. */
  readonly redirects: number;
  /** Overrides the proxy variables of this process. */
  readonly env?: NodeJS.ProcessEnv | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Sends a request through the proxy, and follows redirects as `fetch` does. The caller has to read the response. */
export async function siteRequest(url: URL, request: SiteRequest): Promise<IncomingMessage> {
  const response = await send(url, request);
  const status = response.statusCode ?? 0;
  const { location } = response.headers;
  if (!REDIRECTS.includes(status) || location === undefined || request.redirects === 0) return response;
  response.destroy();

  const target = new URL(location, url);
  const { authorization: _, ...anonymous } = request.headers;
  const headers = target.origin === url.origin ? request.headers : anonymous;
  const next = { ...request, headers, redirects: request.redirects - 1 };
  const becomesGet = status === 303 || (status < 303 && request.method === 'POST');
  return await siteRequest(target, becomesGet ? { ...next, method: 'GET', body: undefined } : next);
}

async function send(url: URL, request: SiteRequest): Promise<IncomingMessage> {
  const { method, headers, body, signal } = request;
  const options = { url, method, headers, body, signal, auth: null, timeout: CONNECT_MS, silenceMs: SILENCE_MS };
  try {
    const tunnel = await tunnelTo(url, request);
    if (tunnel && url.protocol === 'http:') {
      return await httpRequest({ ...options, defaultPort: 80, createConnection: () => tunnel });
    }
    // Node.js starts TLS on the `socket` that it is given.
    const tls = { ...outboundTrust(), ...(tunnel && { socket: stillConnecting(tunnel) }) };
    return await httpRequest({ ...options, agent: false, ...tls });
  } catch (error) {
    // A name with several addresses fails with one error for each, and no message.
    throw error instanceof AggregateError ? error.errors[0] : error;
  }
}

/** A connection through the proxy; undefined if the site is reached directly. */
async function tunnelTo(url: URL, { env, signal }: SiteRequest): Promise<Duplex | undefined> {
  const { httpProxy, httpsProxy, noProxy } = proxyOptions(env);
  const hasTls = url.protocol === 'https:';
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const port = Number(url.port) || (hasTls ? 443 : 80);
  const proxy = (hasTls && httpsProxy) || httpProxy;
  if (!proxy || bypassesProxy(host, noProxy, port)) return undefined;
  return await throughProxy(new URL(proxy), host, port, { signal, timeout: SILENCE_MS });
}
