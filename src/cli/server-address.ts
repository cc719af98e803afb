import { QuorateError } from '../schema/index.js';

/**
 * The address of a server that others run, to which a token may be sent: with TLS, on this host, or of the host that
 * the user has allowed.
 *
 * @param code of the error
 * @returns it without a slash at its end
 */
export function foreignAddress(url: string, allowedHost: string | undefined, code: QuorateError['code']): string {
  if (!/^https?:\/\/[^/]+\/?$/.test(url) || !URL.canParse(url)) {
    throw new QuorateError(
      code,
      `--from takes the address of a server, received ${url}`,
      'Write it like https://vault.example.com:8200.',
    );
  }
  const { protocol, hostname, origin } = new URL(url);
  const isLocal = /^(127\.\d+\.\d+\.\d+|\[::1\]|localhost)$/.test(hostname);
  if (protocol === 'https:' || isLocal || hostname === allowedHost?.toLowerCase()) return origin;
  throw new QuorateError(
    code,
    `${origin} has no TLS, so the token would cross the network unencrypted`,
    `Nothing was sent. Use https://, or add --allow-http ${hostname} if you trust that network.`,
  );
}
