// What vendors publish beside their programs: the list of releases, and changelogs. Neither is signed.

import { text as readText } from 'node:stream/consumers';
import semver from 'semver';
import * as z from 'zod';
import { privateCaFix } from '../../lib/index.js';
import { type EngineName, FINAL_VERSION, QuorateError, reasonOf } from '../../schema/index.js';
import { asQuorateError, isNotFound } from './failures.js';
import type { AcquireOptions } from './options.js';
import { onMirror, openDownload, RateLimited } from './sources/http.js';

type Options = Pick<AcquireOptions, 'env' | 'mirror' | 'signal'>;

const GITHUB_API = 'https://api.github.com';

/** HashiCorp's list is whole. GitHub's comes in pages, the latest first, and names every file of each release. */
const LISTS: Readonly<Record<EngineName, string>> = {
  vault: 'https://releases.hashicorp.com/vault/index.json',
  openbao: `${GITHUB_API}/repos/openbao/openbao/releases?per_page=20`,
};

/** A release in a vendor's list. Only GitHub's list has times and notes. */
export interface PublishedRelease {
  readonly version: string;
  /** Milliseconds since 1970. */
  readonly published?: number;
  /** Markdown. */
  readonly notes?: string;
}

const ofHashiCorp = z
  .object({ versions: z.record(z.string(), z.unknown()) })
  .transform(({ versions }) => Object.keys(versions).map((version): PublishedRelease => ({ version })));

const ofGitHub = z
  .array(
    z.object({
      tag_name: z.string(),
      prerelease: z.boolean(),
      draft: z.boolean().optional(),
      published_at: z.iso.datetime().nullish(),
      body: z.string().nullish(),
    }),
  )
  .transform((all) =>
    all
      .filter(({ prerelease, draft }) => !prerelease && !draft)
      .map(
        ({ tag_name, published_at, body }): PublishedRelease => ({
          version: tag_name.replace(/^v/, ''),
          ...(published_at ? { published: Date.parse(published_at) } : {}),
          ...(body?.trim() ? { notes: body } : {}),
        }),
      ),
  );

/**
 * What the vendor has released, highest version first, without pre-releases and Enterprise builds. A mirror holds the list
 * as `NAME/index.json`.
 *
 * @throws QuorateError `QRT-ENGINE-OFFLINE` or `-NOT-FOUND` when the list is not available or read
 */
export async function publishedReleases(
  name: EngineName,
  options: Options = {},
): Promise<readonly [PublishedRelease, ...PublishedRelease[]]> {
  const url = mirrored(name, 'index.json', options) ?? LISTS[name];
  return await reading(url, options, (text) => {
    const listed = z.union([ofHashiCorp, ofGitHub]).parse(JSON.parse(text));
    const [newest, ...older] = listed
      .filter(({ version }) => FINAL_VERSION.test(version))
      .toSorted((a, b) => semver.rcompare(a.version, b.version));
    if (newest === undefined) throw new Error('it lists no release');
    return [newest, ...older] as const;
  });
}

/** The highest version of {@link publishedReleases}. */
export async function newestPublished(name: EngineName, options: Options = {}): Promise<string> {
  return (await publishedReleases(name, options))[0].version;
}

/** Files of each changelog, and the version below which one is needed. At a release's tag, Vault's file lacks that release. */
const CHANGELOGS: Readonly<Record<EngineName, { dir: string; files: readonly (readonly [string, string?])[] }>> = {
  vault: {
    dir: 'https://raw.githubusercontent.com/hashicorp/vault/main',
    files: [['CHANGELOG.md'], ['CHANGELOG-v1.10-v1.15.md', '1.16.0'], ['CHANGELOG-pre-v1.10.md', '1.10.0']],
  },
  openbao: { dir: 'https://raw.githubusercontent.com/openbao/openbao/main', files: [['CHANGELOG.md']] },
};

/**
 * The vendor's changelog back to a version, as Markdown. A mirror holds its files below `NAME/`.
 *
 * @throws QuorateError `QRT-ENGINE-OFFLINE` or `-NOT-FOUND` when it is not available
 */
export async function publishedChangelog(name: EngineName, since: string, options: Options = {}): Promise<string> {
  const { dir, files } = CHANGELOGS[name];
  const needed = files.filter(([, below]) => below === undefined || semver.lt(since, below));
  const urls = needed.map(([file]) => mirrored(name, file, options) ?? `${dir}/${file}`);
  return (await Promise.all(urls.map((url) => reading(url, options, (text) => text)))).join('\n');
}

function mirrored(
  name: EngineName,
  file: string,
  { env = process.env, mirror = env['QUORATE_ENGINE_MIRROR'] }: Options,
) {
  return onMirror(mirror, `${name}/${file}`);
}

/** Whether a site has refused a request because of its rate limit. */
export function isRateLimited(error: unknown): boolean {
  return error instanceof RateLimited || (error instanceof Error && isRateLimited(error.cause));
}

/** A token goes only to the API that has issued it: in a job, that may be a GitHub Enterprise Server. */
function tokenFor(url: string, env: NodeJS.ProcessEnv): string | undefined {
  const issuer = env['GITHUB_API_URL'] || GITHUB_API;
  return url.startsWith(`${issuer}/`) ? env['GITHUB_TOKEN'] || env['GH_TOKEN'] : undefined;
}

async function reading<T>(url: string, { env = process.env, signal }: Options, read: (text: string) => T): Promise<T> {
  try {
    if (!URL.canParse(url)) throw new Error(`${url} is not a URL`);
    // The token comes second, so that an expired one does no harm below the limit.
    const response = await openDownload(url, { env, signal }).catch((error: unknown) => {
      const token = tokenFor(url, env);
      if (!token || !isRateLimited(error)) throw error;
      return openDownload(url, { env, signal }, token);
    });
    const text = await readText(response);
    try {
      return read(text);
    } catch {
      throw new Error(`${url} is not a list of releases`);
    }
  } catch (cause) {
    signal?.throwIfAborted();
    if (isNotFound(cause)) asQuorateError(cause);
    throw new QuorateError(
      'QRT-ENGINE-OFFLINE',
      reasonOf(cause),
      isRateLimited(cause)
        ? 'The site may limit requests; GitHub allows an address 60 an hour. Try again later, or set GITHUB_TOKEN or QUORATE_ENGINE_MIRROR.'
        : (privateCaFix(cause) ??
            'Check the network and HTTPS_PROXY, or point QUORATE_ENGINE_MIRROR at a mirror that holds this file.'),
      { cause },
    );
  }
}
