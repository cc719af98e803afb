import type { IncomingMessage } from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { privateCaFix, siteRequest, tryParseJson } from '../../../lib/index.js';
import { QuorateError, reasonOf } from '../../../schema/index.js';
import { field } from '../../value/json.js';
import type { GitHubContext } from './context.js';
import { type Forge, GITHUB } from './forge.js';

const ATTEMPTS = 4;
const TIMEOUT_MS = 20_000;
const MAX_REDIRECTS = 20;
const MINUTE_MS = 60_000;

/** Longest wait before a retry. If GitHub asks for more, the job gives up and leaves the report as an artifact. */
const LONGEST_WAIT_MS = 5 * MINUTE_MS;

/** The API answered with an error, and retrying did not help or would not help. */
export class GitHubRefusal extends Error {
  constructor(
    readonly status: number,
    message: string,
    /** True when a rate limit was reached, so that nothing is wrong with the token. */
    readonly limited = false,
  ) {
    super(`the code host answered ${status}: ${message}`);
  }

  /** True when the token may read but not write: a pull request from a fork gets only such a token. */
  get readOnly(): boolean {
    if (this.limited) return false;
    return this.status === 401 || this.status === 403 || this.status === 404;
  }
}

/** A page of a list, and whether there is another. */
export interface Page {
  readonly items: readonly unknown[];
  readonly more: boolean;
}

/** The few calls of GitHub's REST API that a review needs; waits out rate limits and short failures. */
export class GitHubClient {
  readonly #context: GitHubContext;
  readonly #wait: (ms: number) => Promise<unknown>;

  /** @param wait - waits between attempts; tests pass a function that returns at once */
  constructor(context: GitHubContext, wait: (ms: number) => Promise<unknown> = delay) {
    this.#context = context;
    this.#wait = wait;
  }

  get forge(): Forge {
    return this.#context.forge ?? GITHUB;
  }

  /** @throws GitHubRefusal for error answers; QuorateError `QRT-REVIEW-GITHUB` when the API cannot be reached */
  async get(path: string): Promise<unknown> {
    return (await this.#request('GET', path)).body;
  }

  async page(path: string, number: number): Promise<Page> {
    const separator = path.includes('?') ? '&' : '?';
    const { body, link } = await this.#request('GET', `${path}${separator}per_page=100&page=${number}`);
    return { items: Array.isArray(body) ? body : [], more: /rel="next"/.test(link) };
  }

  async send(method: 'POST' | 'PATCH' | 'PUT' | 'DELETE', path: string, body?: unknown): Promise<unknown> {
    return (await this.#request(method, path, body)).body;
  }

  async #request(method: string, path: string, body?: unknown): Promise<{ body: unknown; link: string }> {
    for (let attempt = 1; ; attempt += 1) {
      const last = attempt === ATTEMPTS;
      const answer = await this.#once(method, path, body).catch((error: unknown) => {
        if (last) throw unreachable(this.forge.name, this.#context.apiUrl, error);
        return null;
      });
      if (answer !== null && (answer.statusCode ?? 0) < 300) {
        return { body: await jsonOf(answer), link: String(answer.headers['link'] ?? '') };
      }
      const refused = answer === null ? null : await refusal(answer);
      const wait = answer === null || refused === null ? 500 * 2 ** attempt : waitOf(answer, refused, attempt);
      if (refused !== null && (wait === null || last)) throw refused;
      await this.#wait(wait ?? 0);
    }
  }

  async #once(method: string, path: string, body: unknown): Promise<IncomingMessage> {
    const { apiUrl, token } = this.#context;
    return await siteRequest(new URL(`${apiUrl}${path}`), {
      method,
      redirects: MAX_REDIRECTS,
      signal: AbortSignal.timeout(TIMEOUT_MS),
      headers: {
        accept: 'application/vnd.github+json',
        'user-agent': 'quorate-review',
        ...(token === null ? {} : this.forge.headers(token)),
        ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      },
      body: JSON.stringify(body),
    });
  }
}

/**
 * Milliseconds to wait before the next attempt; null when another attempt is useless.
 *
 * Follows GitHub's rules for rate limits: wait as long as `retry-after` says, else until the limit is reset, else at
 * least a minute, and longer each time. A secondary limit may come without any header; then only its message shows that
 * it is not a refusal.
 */
function waitOf({ headers }: IncomingMessage, refused: GitHubRefusal, attempt: number): number | null {
  if (!refused.limited) return refused.status >= 500 ? 500 * 2 ** attempt : null;
  const after = Number(headers['retry-after']) * 1000;
  const reset = Number(headers['x-ratelimit-reset']) * 1000 - Date.now();
  const isUsedUp = headers['x-ratelimit-remaining'] === '0';
  const wait = after > 0 ? after : isUsedUp ? Math.max(reset, 1_000) : MINUTE_MS * 2 ** (attempt - 1);
  return wait > LONGEST_WAIT_MS ? null : wait;
}

async function refusal(answer: IncomingMessage): Promise<GitHubRefusal> {
  const message = field(await jsonOf(answer), 'message');
  const text = typeof message === 'string' ? message : 'no reason given';
  const { statusCode: status = 0, headers } = answer;
  const isLimited =
    'retry-after' in headers || headers['x-ratelimit-remaining'] === '0' || /rate limit|abuse/i.test(text);
  return new GitHubRefusal(status, text, status === 429 || (status === 403 && isLimited));
}

async function jsonOf(answer: IncomingMessage): Promise<unknown> {
  return tryParseJson(await readText(answer)) ?? null;
}

function unreachable(name: string, url: string, error: unknown): QuorateError {
  return new QuorateError(
    'QRT-REVIEW-GITHUB',
    `cannot reach ${name} at ${url}: ${reasonOf(error)}`,
    privateCaFix(error) ??
      'Check GITHUB_API_URL (on GitLab CI_API_V4_URL) and the network of the runner, then run the job again.',
    { cause: error },
  );
}
