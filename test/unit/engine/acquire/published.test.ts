import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { newestPublished, publishedChangelog } from '../../../../src/engine/index.js';

/** Like GitHub's API, it refuses requests that name no user agent, or that lack the token. */
async function site(files: Readonly<Record<string, unknown>>, token?: string) {
  const server = createServer(({ url = '', headers }, response) => {
    const isAllowed = headers['user-agent'] && headers.authorization === (token && `Bearer ${token}`);
    const status = isAllowed ? (url in files ? 200 : 404) : 403;
    response
      .writeHead(status, { 'x-ratelimit-remaining': isAllowed ? 1 : 0 })
      .end(typeof files[url] === 'string' ? files[url] : JSON.stringify(files[url]));
  });
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  onTestFinished(() => void server.close());
  return { mirror: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, env: {} };
}

test('the newest release is the highest one, not the last one that was published', async () => {
  const releases = [
    ['v2.6.6', false],
    ['v2.8.0', true],
    ['v2.7.10', false],
    ['v2.7.3', false],
    ['api/v2.9.0', false],
  ];
  const options = await site({
    '/openbao/index.json': releases.map(([tag_name, prerelease]) => ({ tag_name, prerelease })),
  });
  expect(await newestPublished('openbao', options)).toBe('2.7.10');
});

test('a list that is missing or is something else is an error, and no older answer', async () => {
  const options = await site({ '/vault/index.json': '<html>Sign in to the proxy' });
  await expect(newestPublished('vault', options)).rejects.toThrow('is not a list of releases');
  await expect(newestPublished('openbao', options)).rejects.toMatchObject({ code: 'QRT-ENGINE-NOT-FOUND' });
});

test("older parts of Vault's changelog are fetched only for versions that need them", async () => {
  const options = await site({ '/vault/CHANGELOG.md': 'new', '/vault/CHANGELOG-v1.10-v1.15.md': 'old' });
  expect(await publishedChangelog('vault', '1.16.0', options)).toBe('new');
  expect(await publishedChangelog('vault', '1.15.6', options)).toBe('new\nold');
});

test('a token is sent after a refusal, and only to the API that has issued it', async () => {
  const files = { '/openbao/index.json': [{ tag_name: 'v2.7.3', prerelease: false }] };
  const [open, limited] = [await site(files), await site(files, 'token')];
  for (const { mirror } of [open, limited]) {
    const env = { GITHUB_TOKEN: 'token', GITHUB_API_URL: mirror };
    expect(await newestPublished('openbao', { mirror, env })).toBe('2.7.3');
  }
  await expect(newestPublished('openbao', { ...limited, env: { GITHUB_TOKEN: 'token' } })).rejects.toThrow('403');
});
