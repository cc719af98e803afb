import type { Dispatcher } from 'undici';
import { privateCaFix, proxyConnector } from '../../../lib/index.js';
import { sizeIn } from '../../../schema/index.js';
import { SourceUnavailable } from '../failures.js';

/** Release sites may redirect. The file is verified, wherever it comes from. */
const MAX_REDIRECTIONS = 3;
const SILENCE_MS = 30_000;
/** Limit for checksums and signatures. */
const SMALL_FILE_BYTES = 1024 * 1024;
/** GitHub's API refuses requests without it. */
const HEADERS = { 'user-agent': 'quorate' };

/** An HTTP client that honours HTTPS_PROXY and NO_PROXY, follows redirects, and gives up when a site stays silent. */
export async function openHttp(env: NodeJS.ProcessEnv): Promise<Http> {
  // Loaded on demand, because every deploy takes engines from the cache and does not need it.
  const { Agent, buildConnector, interceptors } = await import('undici');
  const timeouts = { headersTimeout: SILENCE_MS, bodyTimeout: SILENCE_MS };
  const redirect = interceptors.redirect({ maxRedirections: MAX_REDIRECTIONS });
  return new Http(
    (closed) => new Agent({ connect: proxyConnector(buildConnector({ timeout: 10_000 }), env, closed), ...timeouts }),
    redirect,
  );
}

export class Http {
  readonly #closed = new AbortController();
  #agent: Dispatcher | undefined;

  /** @param newAgent called by the first request, so that an invalid proxy fails like an unreachable one */
  constructor(
    private readonly newAgent: (closed: AbortSignal) => Dispatcher,
    private readonly redirect: Dispatcher.DispatcherComposeInterceptor,
  ) {}

  /**
   * @param token a bearer token, which a redirect to another origin does not get
   * @throws SourceUnavailable when the site cannot be reached or has no such file.
   */
  async get(url: string, signal: AbortSignal | undefined, token?: string): Promise<Dispatcher.ResponseData> {
    if (!URL.canParse(url)) throw unreachable(url, new Error('it is not a URL'));
    const response = await this.#request(new URL(url), signal, token).catch((error: unknown) => {
      signal?.throwIfAborted();
      throw unreachable(url, error);
    });
    if (response.statusCode === 200) return response;
    await response.body.dump();
    const { statusCode, headers } = response;
    // GitHub also answers 403 at its limits, but so does a firewall that blocks the site.
    const isLimit = statusCode === 403 && (headers['x-ratelimit-remaining'] === '0' || 'retry-after' in headers);
    const answer = `${url} answered ${statusCode}${isLimit ? ' (rate limit)' : ''}`;
    if (response.statusCode === 404) {
      throw new SourceUnavailable(
        'QRT-ENGINE-NOT-FOUND',
        answer,
        'The site has no such file. If it is a mirror, add the file to it.',
      );
    }
    throw new SourceUnavailable(
      'QRT-ENGINE-OFFLINE',
      answer,
      'Try again later, check HTTPS_PROXY, or point QUORATE_ENGINE_MIRROR at a site that has this file.',
    );
  }

  /** A whole file. @throws SourceUnavailable as `get` does, and when it is cut off or has more than `most` bytes. */
  async bytes(url: string, signal: AbortSignal | undefined, most: number = SMALL_FILE_BYTES): Promise<Buffer> {
    const { body } = await this.get(url, signal);
    const chunks: Buffer[] = [];
    let size = 0;
    try {
      for await (const chunk of body as AsyncIterable<Buffer>) {
        size += chunk.length;
        if (size > most) throw new Error(`it sent more than ${sizeIn(most, 'MiB')}`);
        chunks.push(chunk);
      }
    } catch (error) {
      signal?.throwIfAborted();
      throw unreachable(url, error);
    }
    return Buffer.concat(chunks);
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await this.#agent?.destroy();
  }

  async #request(
    { origin, pathname, search }: URL,
    signal?: AbortSignal,
    token?: string,
  ): Promise<Dispatcher.ResponseData> {
    const headers = { ...HEADERS, ...(token && { authorization: `Bearer ${token}` }) };
    this.#agent ??= this.newAgent(this.#closed.signal);
    return await this.#agent
      .compose(this.redirect)
      .request({ origin, path: pathname + search, method: 'GET', headers, ...(signal ? { signal } : {}) });
  }
}

/** URL of a path on the mirror; undefined without a mirror. */
export function onMirror(mirror: string | undefined, path: string): string | undefined {
  return mirror === undefined ? undefined : `${mirror.replace(/\/+$/, '')}/${path}`;
}

/** Error for a site that does not answer, or stops answering. */
export function unreachable(url: string, error: unknown): SourceUnavailable {
  return new SourceUnavailable(
    'QRT-ENGINE-OFFLINE',
    `${url} cannot be reached: ${causeOf(error)}`,
    privateCaFix(error) ??
      'Check the network and HTTPS_PROXY, or point QUORATE_ENGINE_MIRROR at a mirror that this machine reaches.',
    { cause: error },
  );
}

function causeOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  return error.message || code || error.name;
}
