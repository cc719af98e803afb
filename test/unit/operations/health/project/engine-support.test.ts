import { expect, test, vi } from 'vitest';
import { judgeRelease } from '../../../../../src/operations/health/checks/project/engine-support.js';
import { type EngineName, shippedReleaseData } from '../../../../../src/schema/index.js';
import { NOW, vendors } from '../../../../support/engine/acquire/vendors.js';

const DAY_MS = 86_400_000;

const installed = vi.hoisted(() => ({ enginesDir: '' }));
vi.mock('../../../../../src/engine/acquire/lock/engines-dir.js', () => ({
  knownEnginesDir: () => installed.enginesDir,
}));

/** With a package whose lock has the key of the mirror. */
async function doctor(variables: Record<string, string> = {}) {
  const all = await vendors();
  installed.enginesDir = all.options.enginesDir;
  const check = (name: EngineName, version: string, now: number) =>
    judgeRelease({ name, version }, { ...all.env, ...variables }, now);
  return { ...all, check };
}

test.each([
  ['vault', '1.21.1', 'warning', 'Vault 1.21.1 gets no more fixes'],
  ['openbao', '2.7.2', 'warning', 'OpenBao 2.7.2 has known vulnerabilities'],
  ['openbao', '2.7.3', 'ok', 'OpenBao 2.7.3 gets fixes and has all security fixes'],
] as const)('%s %s is checked', async (name, version, severity, reason) => {
  const { as_of } = shippedReleaseData()[name];
  const { check } = await doctor();
  expect(await check(name, version, Date.parse(as_of))).toMatchObject({
    severity,
    message: `${reason} (as of ${as_of})`,
  });
});

test('the vendor is asked once a day, and what it said counts for 60 days without it', async () => {
  const { check, site } = await doctor();
  expect(await check('openbao', '90.1.0', NOW)).toMatchObject({
    severity: 'warning',
    fix: 'Plan the upgrade to OpenBao 90.1.1.',
  });
  site.files.clear();
  expect((await check('openbao', '90.1.1', NOW)).message).toMatch(/\(as of 2090-06-01\)$/);
  expect(await check('openbao', '90.1.1', NOW + 60 * DAY_MS)).toMatchObject({
    severity: 'ok',
    message: expect.stringContaining('(as of 2090-06-01; refreshing failed)'),
  });
  expect(await check('openbao', '90.1.1', NOW + 61 * DAY_MS)).toMatchObject({
    severity: 'warning',
    message: expect.stringContaining('not known'),
    fix: 'Run `quorate engine news openbao`.',
  });
});

test('nobody is asked with QUORATE_ENGINE_NEWS=off, which all other tests have', async () => {
  const { check } = await doctor({ QUORATE_ENGINE_NEWS: process.env['QUORATE_ENGINE_NEWS'] ?? 'not set' });
  expect((await check('openbao', '90.1.1', NOW)).message).toContain(`(as of ${shippedReleaseData().openbao.as_of})`);
});
