// Proxies and private CAs, for the workstation's requests to download sites, storage and code hosts.
import type { EnvHttpProxyAgent } from 'undici';
import { hasCode } from '../protocol/index.js';
import { proxyUrl } from './proxy-agent.js';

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

/** The proxy variables as options for undici, which itself rejects `HOST:PORT`. @throws Error for an invalid proxy */
export function proxyOptions(env: NodeJS.ProcessEnv = process.env): EnvHttpProxyAgent.Options {
  // Like undici, this falls back to the variables of the process.
  const read = (name: string) =>
    [env, process.env].map((one) => one[name.toLowerCase()] ?? one[name]).find((value) => value !== undefined) ?? '';
  const proxy = (name: string) => read(name) && proxyUrl(name, read(name)).href;
  return { httpProxy: proxy('HTTP_PROXY'), httpsProxy: proxy('HTTPS_PROXY'), noProxy: read('NO_PROXY') };
}
