// Proxies and private CAs, for the workstation's requests to download sites, storage and code hosts.
import type { Socket } from 'node:net';
import type { buildConnector } from 'undici';
import { hasCode } from '../protocol/index.js';
import { bypassesProxy, proxyUrl, throughProxy } from './proxy-agent.js';

const PROXY_ANSWER_MS = 30_000;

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
  return "Node.js does not trust the CA of that certificate, and does not read the system's trust store. If the server or your proxy uses a private CA, set NODE_EXTRA_CA_CERTS to a PEM file with the CA's certificate.";
}

/** The proxies as URLs, and their exceptions; empty if not set. @throws Error for an invalid proxy */
export function proxyOptions(env: NodeJS.ProcessEnv = process.env) {
  const read = (name: string) =>
    [env, process.env].map((one) => one[name.toLowerCase()] ?? one[name]).find((value) => value !== undefined) ?? '';
  const proxy = (name: string) => read(name) && proxyUrl(name, read(name)).href;
  return { httpProxy: proxy('HTTP_PROXY'), httpsProxy: proxy('HTTPS_PROXY'), noProxy: read('NO_PROXY') };
}

/**
 * Makes undici connect through the same tunnel, and with the same exceptions, as Quorate's other clients.
 *
 * @param direct undici's own connector, which also starts TLS in a tunnel
 * @param closed ends the wait for a proxy, which would keep the process alive
 * @throws Error for an invalid proxy
 */
export function proxyConnector(
  direct: buildConnector.connector,
  env?: NodeJS.ProcessEnv,
  closed?: AbortSignal,
): buildConnector.connector {
  const { httpProxy, httpsProxy, noProxy } = proxyOptions(env);
  return (options, done) => {
    const hasTls = options.protocol === 'https:';
    const port = Number(options.port) || (hasTls ? 443 : 80);
    const proxy = (hasTls && httpsProxy) || httpProxy;
    if (!proxy || bypassesProxy(options.hostname, noProxy, port)) return direct(options, done);
    const silence = new AbortController();
    const giveUp = () => silence.abort();
    const timer = setTimeout(giveUp, PROXY_ANSWER_MS);
    closed?.addEventListener('abort', giveUp);
    throughProxy(new URL(proxy), options.hostname, port, silence.signal)
      .finally(() => {
        clearTimeout(timer);
        closed?.removeEventListener('abort', giveUp);
      })
      .then(
        (socket) =>
          hasTls ? direct({ ...options, httpSocket: socket as Socket }, done) : done(null, socket as Socket),
        (error: Error) => done(silence.signal.aborted ? new Error('the proxy does not answer') : error, null),
      );
  };
}
