import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { CHECKOUT } from '../../support/package/project.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

/** Runs the audit against a registry with these advisories by package. Without any, it does not support audits. */
async function audit(advisories?: Record<string, object[]>) {
  const asked: string[][] = [];
  const registry = createServer(async (request, response) => {
    if (!advisories || request.url !== '/-/npm/v1/security/advisories/bulk') return void response.writeHead(404).end();
    const names = Object.keys(JSON.parse(gunzipSync(await buffer(request)).toString()));
    asked.push(names);
    response.end(JSON.stringify(Object.fromEntries(names.map((name) => [name, advisories[name]]))));
  });
  await once(registry.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void registry.close());
  const env = {
    PATH: process.env['PATH'],
    HOME: await temporaryDir(),
    NODE_ENV: 'production',
    npm_config_registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}`,
  };
  const options = { cwd: CHECKOUT, env, extendEnv: false, reject: false, all: true } as const;
  const { exitCode, all } = await execa(process.execPath, ['scripts/audit.mjs'], options);
  return { exitCode, all, asked };
}

test('the audit asks about the packages of all four lock files', async () => {
  const { exitCode, all, asked } = await audit({});
  expect(exitCode, all).toBe(0);
  expect(asked).toEqual(
    ['ssh2', '@cdktf/provider-aws', 'cdktf-cli', 'knip'].map((name) => expect.arrayContaining([name])),
  );
});

test('the audit fails on a minor vulnerability in a bundled library', async () => {
  const advisory = { id: 1, url: 'https://example.com/1', title: 'Planted', severity: 'low', vulnerable_versions: '*' };
  expect(await audit({ openpgp: [advisory] })).toMatchObject({ exitCode: 1, all: expect.stringContaining('Planted') });
});

test('the audit fails if the registry does not support it', async () => {
  expect(await audit()).toMatchObject({
    exitCode: 1,
    all: expect.stringContaining('audit endpoint returned an error'),
  });
});
