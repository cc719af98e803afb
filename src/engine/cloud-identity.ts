// Gives an engine the credentials for a cloud's key service, through the endpoints that the clouds' libraries ask.
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AccessToken } from '../lib/cached-token.js';
import { CREDENTIALS_PORT, reasonOf } from '../protocol/index.js';

/** The identity with which an engine uses its seal key. */
export interface EngineIdentity {
  /** Environment variables that point the engine's libraries to {@link identityServer} on loopback. */
  readonly variables: Readonly<Record<string, string>>;
  /** The response that the engine's libraries expect, text or JSON; undefined for any other request. */
  answerEngine(request: IncomingMessage): Promise<string | object | undefined>;
}

const HOST = `127.0.0.1:${CREDENTIALS_PORT}`;
/** Not a secret: a request that somebody tricks the engine into sending does not have this header. */
const AZURE_HEADER = 'quorate';
export const GOOGLE_ACCOUNT = '/computeMetadata/v1/instance/service-accounts/default';

/** Imitates the credentials endpoint of an ECS container. */
export function awsIdentity(
  credentials: () => Promise<{ accessKeyId: string; secretAccessKey: string; sessionToken: string; expires: number }>,
): EngineIdentity {
  return {
    variables: { AWS_CONTAINER_CREDENTIALS_FULL_URI: `http://${HOST}/engine` },
    async answerEngine({ url }) {
      if (url !== '/engine') return;
      const { accessKeyId, secretAccessKey, sessionToken, expires } = await credentials();
      const Expiration = new Date(expires).toISOString();
      return { AccessKeyId: accessKeyId, SecretAccessKey: secretAccessKey, Token: sessionToken, Expiration };
    },
  };
}

/** Imitates the identity endpoint of App Service, for one managed identity. */
export function azureIdentity(client_id: string, tokenFor: (resource: string) => Promise<AccessToken>): EngineIdentity {
  return {
    variables: { IDENTITY_ENDPOINT: `http://${HOST}/engine`, IDENTITY_HEADER: AZURE_HEADER },
    async answerEngine({ url = '', headers }) {
      const { pathname, searchParams } = new URL(url, `http://${HOST}`);
      const [resource, asked] = [searchParams.get('resource'), searchParams.get('client_id') ?? client_id];
      if (pathname !== '/engine' || headers['x-identity-header'] !== AZURE_HEADER || !resource) return;
      if (asked !== client_id) return;
      const { token, expires } = await tokenFor(resource);
      const expires_on = String(Math.floor(expires / 1_000));
      return { access_token: token, expires_on, resource, token_type: 'Bearer', client_id };
    },
  };
}

/** Imitates the metadata server of Compute Engine, for one service account. */
export function googleIdentity(project: string, account: string, current: () => Promise<AccessToken>): EngineIdentity {
  return {
    variables: { GCE_METADATA_HOST: HOST },
    async answerEngine({ url = '', headers }) {
      const { pathname } = new URL(url, `http://${HOST}`);
      if (headers['metadata-flavor'] !== 'Google') return;
      if (pathname === '/computeMetadata/v1/project/project-id') return project;
      if (pathname === `${GOOGLE_ACCOUNT}/email`) return account;
      if (pathname !== `${GOOGLE_ACCOUNT}/token`) return;
      const { token, expires } = await current();
      return { access_token: token, expires_in: Math.floor((expires - Date.now()) / 1_000), token_type: 'Bearer' };
    },
  };
}

/** A server that is not listening yet. Only the engine may be able to reach it. */
export function identityServer(identity: EngineIdentity, warn: (reason: string) => void): Server {
  return createServer(async (request, response) => {
    try {
      const answer = request.method === 'GET' ? await identity.answerEngine(request) : undefined;
      if (answer === undefined) response.writeHead(404).end();
      else if (typeof answer === 'string') response.end(answer);
      else response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(answer));
    } catch (error) {
      warn(reasonOf(error));
      response.writeHead(503).end(reasonOf(error));
    }
  });
}
