import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { knownReleaseData, refreshReleaseData, releaseDataFile } from '../../../../src/engine/index.js';
import { shippedReleaseData } from '../../../../src/schema/index.js';
import { newKey } from '../../../support/engine/acquire/release-site.js';
import { NOW, onGitHub, PLAIN, SECURITY, vendors } from '../../../support/engine/acquire/vendors.js';

const SHIPPED = shippedReleaseData();

describe('OpenBao', () => {
  test('an older minor release gets fixes as long as it had a release with the last security fix', async () => {
    const { env, options, serve, release } = await vendors();
    serve('/openbao/index.json', [
      onGitHub('90.4.0', '2090-05-30', PLAIN, { draft: true, published_at: null }),
      onGitHub('90.3.0-beta20900520', '2090-05-20', SECURITY, { prerelease: true }),
      onGitHub('90.2.2', '2090-05-10', PLAIN),
      onGitHub('90.2.1', '2090-05-01', SECURITY),
      onGitHub('90.1.10', '2090-04-30', '**SECURITY**\n* core: Check the token.'),
      onGitHub('90.2.0', '2090-04-01', SECURITY),
      onGitHub('90.0.7', '2090-04-01', SECURITY),
    ]);
    for (const version of ['90.2.2', '90.1.10']) await release('openbao', version);
    expect((await refreshReleaseData(['openbao'], NOW, options)).failures.size).toBe(0);
    expect((await knownReleaseData(env, NOW)).openbao).toEqual({
      as_of: '2090-06-01',
      supported: [
        { newest: '90.2.2', security_fix: '90.2.1', without_notes: null },
        { newest: '90.1.10', security_fix: '90.1.10', without_notes: '90.1.9' },
      ],
    });
  });

  test('notes that no longer name a security fix do not take it back', async () => {
    const { options, serve } = await vendors();
    await refreshReleaseData(['openbao'], NOW, options);
    serve('/openbao/index.json', [onGitHub('90.1.1', '2090-05-01', PLAIN)]);
    const { data, failures } = await refreshReleaseData(['openbao'], NOW, options);
    expect([failures.size, data.openbao.supported[0].security_fix]).toEqual([0, '90.1.1']);
  });
});

test('of Vault only the newest minor release of the Community edition counts, and its changelog may lag', async () => {
  const { options, serve, release } = await vendors();
  const versions = ['90.1.9', '90.2.0', '90.2.1', '90.2.2', '90.2.3', '90.2.4+ent', '90.2.4+ent.hsm', '90.3.0-rc1'];
  serve('/vault/index.json', { name: 'vault', versions: Object.fromEntries(versions.map((one) => [one, {}])) });
  serve(
    '/vault/CHANGELOG.md',
    [
      '## Previous versions\n- [v1.0.0 - v1.9.10](CHANGELOG-pre-v1.10.md)',
      '## 90.2.3 (Unreleased)',
      '## 90.2.2\n### May 2, 2090\n\nBUG FIXES:\n\n* core: security of a typo.',
      '## 90.1.10 Enterprise\n### May 2, 2090\n\nSECURITY:\n\n* core: Check the token.',
      '## 90.2.1\n### May 1, 2090\n\nSECURITY: \n\n* core: Check the token.',
    ].join('\n\n'),
  );
  await release('vault', '90.2.3');
  const { data } = await refreshReleaseData(['vault'], NOW, options);
  expect(data.vault.supported).toEqual([{ newest: '90.2.3', security_fix: '90.2.1', without_notes: '90.2.3' }]);
});

describe('nothing is kept', () => {
  type Vendors = Awaited<ReturnType<typeof vendors>>;
  const stranger = async () => ({ signingKeys: (await newKey('stranger')).privateKey });
  test.each<[string, (all: Vendors) => unknown, string]>([
    ['no list', ({ site }) => site.files.delete('/openbao/index.json'), 'NOT-FOUND'],
    ['a page of a proxy', ({ serve }) => serve('/openbao/index.json', '<html>Sign in'), 'OFFLINE'],
    ['an old list', ({ serve }) => serve('/openbao/index.json', [onGitHub('2.7.2', '2026-10-26', PLAIN)]), 'NEWS'],
    ['no signature', ({ site }) => site.files.delete('/openbao/v90.1.1/checksums.txt.gpgsig'), 'NOT-FOUND'],
    ['another key', async ({ release }) => release('openbao', '90.1.1', await stranger()), 'SIGNATURE'],
    ['the checksums of another release', ({ release }) => release('openbao', '90.1.1', { of: '2.7.2' }), 'SIGNATURE'],
  ])('with %s', async (_, spoil, code) => {
    const all = await vendors();
    await spoil(all);
    const { data, failures } = await refreshReleaseData(['openbao'], NOW, all.options);
    expect(failures.get('openbao')?.code).toBe(`QRT-ENGINE-${code}`);
    expect(data).toEqual(SHIPPED);
    expect(existsSync(releaseDataFile(all.env))).toBe(false);
  });

  test('when the time is up', async () => {
    const { options } = await vendors();
    const { failures } = await refreshReleaseData(['openbao'], NOW, { ...options, signal: AbortSignal.abort() });
    expect(failures.get('openbao')?.code).toBe('QRT-ENGINE-OFFLINE');
  });

  test('where the cache cannot be written, but the answer counts', async () => {
    const { env, root, options } = await vendors();
    await writeFile(`${root}/file`, '');
    const blocked = { ...options, env: { ...env, XDG_CACHE_HOME: `${root}/file` } };
    const { data, failures } = await refreshReleaseData(['openbao'], NOW, blocked);
    expect([failures.get('openbao')?.code, data.openbao.as_of]).toEqual(['QRT-ENGINE-NEWS', '2090-06-01']);
  });
});

describe('the data of the package counts when that of the cache is', () => {
  const news = (as_of: string, newest: string) => ({
    ...SHIPPED,
    openbao: { as_of, supported: [{ newest, security_fix: null, without_notes: null }] },
  });
  test.each([
    ['damaged', '{"schema":1,"vau'],
    ['of another format', { ...news('2090-05-01', '90.0.0'), schema: 2 }],
    ['older', news('2020-01-01', '90.0.0')],
    ['behind it', news('2090-05-01', '2.7.2')],
    ['from the future', news('2091-01-01', '90.0.0')],
  ])('%s', async (_, content) => {
    const { env, keep } = await vendors();
    await keep(content);
    expect(await knownReleaseData(env, NOW)).toEqual(SHIPPED);
  });
});
