// URLs in the engine's configuration that end up in what clients keep: tokens, certificates, discovery documents.
import * as z from 'zod';
import { PKI_URL_PATHS } from '../../custody/index.js';
import { type EngineClient, EngineError } from '../../engine/index.js';
import { mapLimited } from '../../lib/index.js';
import { RENEWAL_MOUNT } from '../../schema/index.js';
import type { LocatedMount } from '../mounts.js';

/** A URL that the engine hands out to clients. */
export interface PublishedUrl {
  readonly kind: 'issuer' | 'pki' | 'redirect';
  /** The API path that configures it, from the root namespace. */
  readonly path: string;
  readonly field: string;
  readonly url: string;
  /** Whether it is not configured, so that the engine uses the address of the current leader. */
  readonly followsLeader: boolean;
  /** False for an issuer without any client or role. */
  readonly isUsed: boolean;
}

export interface PublishedUrls {
  readonly urls: readonly PublishedUrl[];
  /** Mounts that could not be read. */
  readonly unread: readonly string[];
}

type Reader = (engine: EngineClient, mount: string) => Promise<readonly PublishedUrl[]>;

const READERS: Readonly<Record<string, Reader>> = {
  identity: issuers,
  ns_identity: issuers,
  pki: certificateUrls,
  oidc: redirectUris,
  jwt: redirectUris,
};
/** Each request in flight needs a connection, whose handshake takes longer than several reads. */
const AT_A_TIME = 4;

/** Whether a mount of the user's can have such URLs. */
export function publishesUrls({ type, namespace, path }: LocatedMount): boolean {
  return type in READERS && namespace + path !== `${RENEWAL_MOUNT}/`;
}

/** Reads the URLs of these mounts. @throws EngineUnreachable */
export async function publishedUrls(
  engine: EngineClient,
  mounts: readonly LocatedMount[],
  atATime = AT_A_TIME,
): Promise<PublishedUrls> {
  const unread: string[] = [];
  const read = async ({ type, namespace, path }: LocatedMount) => {
    try {
      const urls = (await READERS[type]?.(engine.inNamespace(namespace), path)) ?? [];
      return urls.map((one) => ({ ...one, path: namespace + one.path }));
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      unread.push(namespace + path);
      return [];
    }
  };
  return { urls: (await mapLimited(mounts.filter(publishesUrls), read, atATime)).flat(), unread: unread.toSorted() };
}

const providerInfo = z.object({ issuer: z.string(), allowed_client_ids: z.array(z.string()).nullish() });

/** The issuers of the OIDC providers. The lists have all that is needed, and no client secret. */
export async function providerIssuers(engine: EngineClient): Promise<readonly PublishedUrl[]> {
  const providers = await listWithInfo(engine, 'identity/oidc/provider', providerInfo);
  if (providers.length === 0) return [];
  const clients = await listWithInfo(engine, 'identity/oidc/client', z.object({ client_id: z.string() }));
  const leader = await leaderUrl(engine);
  return providers.map(([name, { issuer, allowed_client_ids: allowed }]) => ({
    kind: 'issuer',
    path: `identity/oidc/provider/${name}`,
    field: 'issuer',
    url: issuer,
    // The engine returns only the effective issuer.
    followsLeader: issuer.startsWith(`${leader}/v1/`),
    isUsed: clients.some(([, { client_id }]) => allowed?.some((id) => id === '*' || id === client_id)),
  }));
}

const leaderUrl = async (engine: EngineClient) => (await engine.inNamespace('').leader()).leader_address;

async function listWithInfo<T>(engine: EngineClient, path: string, info: z.ZodType<T>): Promise<[string, T][]> {
  try {
    const { data } = await engine.call({ method: 'GET', path, query: { list: 'true' } });
    return Object.entries(z.record(z.string(), info).parse(data?.['key_info'] ?? {}));
  } catch (error) {
    if (error instanceof EngineError && error.status === 404) return [];
    throw error;
  }
}

async function issuers(engine: EngineClient): Promise<readonly PublishedUrl[]> {
  const path = 'identity/oidc/config';
  const issuer = String((await engine.read(path))?.['issuer'] ?? '');
  const url = issuer || (await leaderUrl(engine));
  const isUsed = (await engine.list('identity/oidc/role')).length > 0;
  const ofTokens = { kind: 'issuer', path, field: 'issuer', url, followsLeader: issuer === '', isUsed } as const;
  return [ofTokens, ...(await providerIssuers(engine))];
}

async function certificateUrls(engine: EngineClient, mount: string): Promise<readonly PublishedUrl[]> {
  const found: PublishedUrl[] = [];
  for (const path of PKI_URL_PATHS) {
    const data = await engine.read(mount + path).catch((error: unknown) => {
      if (error instanceof EngineError && error.says('no default issuer')) return null;
      throw error;
    });
    found.push(...urlsIn('pki', mount + path, data));
  }
  return found;
}

async function redirectUris(engine: EngineClient, mount: string): Promise<readonly PublishedUrl[]> {
  const read = async (role: string) => {
    const path = `${mount}role/${role}`;
    return urlsIn('redirect', path, { allowed_redirect_uris: (await engine.read(path))?.['allowed_redirect_uris'] });
  };
  return (await mapLimited(await engine.list(`${mount}role`), read, AT_A_TIME)).flat();
}

function urlsIn(kind: PublishedUrl['kind'], path: string, data: object | null): PublishedUrl[] {
  return Object.entries(data ?? {}).flatMap(([field, value]: [string, unknown]) =>
    [value]
      .flat()
      .filter((url): url is string => typeof url === 'string' && /^https?:\/\//i.test(url))
      .map((url) => ({ kind, path, field, url, followsLeader: false, isUsed: true })),
  );
}
