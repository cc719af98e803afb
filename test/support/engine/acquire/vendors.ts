import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { createMessage, sign } from 'openpgp';
import { onTestFinished } from 'vitest';
import { releaseDataFile } from '../../../../src/engine/index.js';
import type { EngineName } from '../../../../src/schema/index.js';
import { ReleaseSite } from './release-site.js';
import { Workspace } from './workspace.js';

/** Later than the data of any package, as the versions of these tests are. */
export const NOW = Date.parse('2090-06-01T12:00:00Z');

/** A release as GitHub lists it. */
export const onGitHub = (version: string, day: string, body: string | null, more: object = {}) => ({
  tag_name: `v${version}`,
  draft: false,
  prerelease: false,
  published_at: `${day}T10:00:00Z`,
  body,
  ...more,
});
export const SECURITY = '## SECURITY\r\n\r\n* core: Check the token.\r\n\r\n## BUG FIXES\r\n\r\n* ui: A typo.';
export const PLAIN = '## BUG FIXES\r\n\r\n* docs: Mend the page on security.';

/** A mirror of both vendors on loopback, a lock with its key, and an empty cache. */
export async function vendors() {
  const workspace = await Workspace.create();
  const site = await ReleaseSite.start('127.0.0.1');
  onTestFinished(async () => {
    await site.stop();
    await workspace.remove();
  });
  const vendor = await site.vendor(workspace);
  await workspace.lock([], { vault: vendor, openbao: vendor });
  const env = { XDG_CACHE_HOME: workspace.cacheDir, QUORATE_ENGINE_MIRROR: site.url };
  const serve = (path: string, content: unknown) =>
    site.files.set(path, Buffer.from(typeof content === 'string' ? content : JSON.stringify(content)));

  /** Publishes the signed checksums of a release. `of` is the release whose archive they name. */
  async function release(name: EngineName, version: string, { of = version, signingKeys = site.key } = {}) {
    const [path, suffix, archive] =
      name === 'vault'
        ? [`/vault/${version}/vault_${version}_SHA256SUMS`, '.sig', 'zip']
        : [`/openbao/v${version}/checksums.txt`, '.gpgsig', 'tar.gz'];
    const binary = Buffer.from(`${'0'.repeat(64)}  ${name}_${of}_linux_amd64.${archive}\n`);
    const message = await createMessage({ binary });
    site.files.set(path, binary);
    site.files.set(path + suffix, Buffer.from(await sign({ message, signingKeys, detached: true, format: 'binary' })));
  }

  async function keep(content: unknown) {
    await mkdir(dirname(releaseDataFile(env)), { recursive: true });
    await writeFile(releaseDataFile(env), typeof content === 'string' ? content : JSON.stringify(content));
  }

  serve('/openbao/index.json', [onGitHub('90.1.1', '2090-05-01', SECURITY), onGitHub('90.1.0', '2090-04-01', PLAIN)]);
  await release('openbao', '90.1.1');
  return { site, env, root: workspace.root, options: { env, enginesDir: workspace.enginesDir }, serve, release, keep };
}
