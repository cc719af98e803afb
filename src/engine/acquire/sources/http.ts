import type { IncomingMessage } from 'node:http';
import { privateCaFix, readAtMost, siteRequest } from '../../../lib/index.js';
import { reasonOf, sizeIn } from '../../../schema/index.js';
import { SourceUnavailable } from '../failures.js';

/** Release sites may redirect. The file is verified, wherever it comes from. */
const MAX_REDIRECTS = 3;
/** Limit for checksums and signatures. */
const SMALL_FILE_BYTES = 1024 * 1024;
/** GitHub's API refuses requests without it. */
const HEADERS = { 'user-agent': 'quorate' };

/** What every download takes. */
export interface DownloadOptions {
  /** Has the proxy variables. @default those of this process */
  readonly env?: NodeJS.ProcessEnv | undefined;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Begins a download, which the caller has to read.
 *
 * @param token a bearer token, which a redirect to another origin does not get
 * @throws SourceUnavailable when the site cannot be reached or has no such file.
 */
export async function openDownload(
  url: string,
  { env, signal }: DownloadOptions,
  token?: string,
): Promise<IncomingMessage> {
  if (!URL.canParse(url)) throw unreachable(url, new Error('it is not a URL'));
  const headers = { ...HEADERS, ...(token && { authorization: `Bearer ${token}` }) };
  const request = { method: 'GET', headers, redirects: MAX_REDIRECTS, env, signal };
  const response = await siteRequest(new URL(url), request).catch((error: unknown) => {
    signal?.throwIfAborted();
    throw unreachable(url, error);
  });
  if (response.statusCode === 200) return response;
  response.destroy();
  throw refused(url, response);
}

/** A whole file. @throws SourceUnavailable also when it is cut off or has more than `most` bytes. */
export async function downloadBytes(url: string, options: DownloadOptions, most = SMALL_FILE_BYTES): Promise<Buffer> {
  const response = await openDownload(url, options);
  try {
    return await readAtMost(response, most, () => new Error(`it sent more than ${sizeIn(most, 'MiB')}`));
  } catch (error) {
    options.signal?.throwIfAborted();
    throw unreachable(url, error);
  }
}

/** The site has refused a request because of its rate limit. */
export class RateLimited extends SourceUnavailable {}

function refused(url: string, { statusCode, headers }: IncomingMessage): SourceUnavailable {
  // GitHub also answers 403 at its limits, but so does a firewall that blocks the site.
  const isLimit = statusCode === 403 && (headers['x-ratelimit-remaining'] === '0' || 'retry-after' in headers);
  const answer = `${url} answered ${statusCode}${isLimit ? ' (rate limit)' : ''}`;
  if (statusCode === 404) {
    return new SourceUnavailable(
      'QRT-ENGINE-NOT-FOUND',
      answer,
      'The site has no such file. If it is a mirror, add the file to it.',
    );
  }
  const Failure = isLimit || statusCode === 429 ? RateLimited : SourceUnavailable;
  return new Failure(
    'QRT-ENGINE-OFFLINE',
    answer,
    'Try again later, check HTTPS_PROXY, or point QUORATE_ENGINE_MIRROR at a site that has this file.',
  );
}

/** URL of a path on the mirror; undefined without a mirror. */
export function onMirror(mirror: string | undefined, path: string): string | undefined {
  return mirror === undefined ? undefined : `${mirror.replace(/\/+$/, '')}/${path}`;
}

/** Error for a site that does not answer, or stops answering. */
export function unreachable(url: string, error: unknown): SourceUnavailable {
  return new SourceUnavailable(
    'QRT-ENGINE-OFFLINE',
    `${url} cannot be reached: ${reasonOf(error)}`,
    privateCaFix(error) ??
      'Check the network and HTTPS_PROXY, or point QUORATE_ENGINE_MIRROR at a mirror that this machine reaches.',
    { cause: error },
  );
}
