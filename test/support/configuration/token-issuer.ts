import { execFileSync } from 'node:child_process';
import { createPublicKey, randomUUID, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';

/** An RSA key with a self-signed certificate for 127.0.0.1. */
export function loopbackCertificate(): { key: string; cert: string } {
  const args = 'req -x509 -newkey rsa:2048 -nodes -keyout - -subj /CN=loopback -addext subjectAltName=IP:127.0.0.1';
  const text = execFileSync('openssl', args.split(' '), { encoding: 'utf8', stdio: 'pipe' });
  const [key = '', cert = ''] = text.split(/(?=-----BEGIN CERTIFICATE)/);
  return { key, cert };
}

/** Stands in for the token service of GitHub or GitLab: discovery, keys and RS256 tokens, on loopback. */
export async function startTokenIssuer() {
  const { key, cert } = loopbackCertificate();
  /** By path. */
  const documents: Record<string, object> = {};
  const server = createServer({ key, cert }, ({ url: path = '' }, response) => {
    response.writeHead(documents[path] ? 200 : 404, { 'content-type': 'application/json' });
    response.end(JSON.stringify(documents[path]));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  documents['/.well-known/openid-configuration'] = { issuer: url, jwks_uri: `${url}/keys` };
  documents['/keys'] = { keys: [{ ...createPublicKey(key).export({ format: 'jwk' }), kid: 'only', alg: 'RS256' }] };
  return {
    url,
    ca: cert,
    documents,
    token(claims: object): string {
      const now = Math.floor(Date.now() / 1_000);
      const payload = { iss: url, jti: randomUUID(), iat: now, nbf: now - 5, exp: now + 300, ...claims };
      const parts = [{ typ: 'JWT', alg: 'RS256', kid: 'only' }, payload];
      const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
      return `${text}.${sign('sha256', Buffer.from(text), key).toString('base64url')}`;
    },
    stop: () => server.close().closeAllConnections(),
  };
}
export type TokenIssuer = Awaited<ReturnType<typeof startTokenIssuer>>;
