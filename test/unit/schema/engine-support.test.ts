import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import lock from '../../../engines/lock.json' with { type: 'json' };
import { projectFiles } from '../../../src/cli/init/files.js';
import { packageManagerOf } from '../../../src/cli/init/package-manager.js';
import {
  NEWEST_TESTED,
  type ReleaseData,
  releasesWithGap,
  safetyOf,
  shippedReleaseData,
  supportGap,
} from '../../../src/schema/index.js';

const SHIPPED = shippedReleaseData();
const minor = (newest: string, security_fix: string | null = null, without_notes: string | null = null) => ({
  newest,
  security_fix,
  without_notes,
});
const DATA: ReleaseData = {
  schema: 1,
  vault: { as_of: '2030-01-01', supported: [minor('2.3.10', '2.3.2', '2.3.7')] },
  openbao: { as_of: '2030-01-01', supported: [minor('3.1.0'), minor('2.7.10', '2.7.10'), minor('2.3.2', '2.3.1')] },
};

describe('the data of the package', () => {
  test.each([
    ['vault', '1.21.1', 'Vault 1.21.1 gets no more fixes', 'Vault 2.2.2'],
    ['vault', '2.1.9', 'Vault 2.1.9 gets no more fixes', 'Vault 2.2.2'],
    ['vault', '2.2.0', 'Vault 2.2.0 has known vulnerabilities', 'Vault 2.2.2'],
    ['openbao', '2.5.5', 'OpenBao 2.5.5 gets no more fixes', 'OpenBao 2.7.3'],
    ['openbao', '2.6.3', 'OpenBao 2.6.3 has known vulnerabilities', 'OpenBao 2.6.6'],
    ['openbao', '2.7.2', 'OpenBao 2.7.2 has known vulnerabilities', 'OpenBao 2.7.3'],
  ] as const)('says that %s %s should be replaced', (name, version, reason, take) => {
    expect(supportGap({ name, version }, SHIPPED)).toEqual({ reason, take });
  });

  test.each([
    ['vault', '2.2.2', 'safe'],
    ['vault', '2.10.0', 'unknown'],
    ['openbao', '2.6.6', 'safe'],
    ['openbao', '2.7.3', 'safe'],
    ['openbao', '2.7.10', 'unknown'],
    ['openbao', '3.0.0', 'unknown'],
  ] as const)('has nothing against %s %s, which is %s', (name, version, state) => {
    expect(supportGap({ name, version }, SHIPPED)).toBeNull();
    expect(safetyOf({ name, version }, SHIPPED, Date.parse(SHIPPED[name].as_of)).state).toBe(state);
  });
});

describe('safety', () => {
  const on = (day: string, version: string) => safetyOf({ name: 'vault', version }, DATA, Date.parse(day));

  test('is not known after 60 days', () => {
    expect(on('2030-03-02T23:59:59Z', '2.3.10').state).toBe('safe');
    expect(on('2030-03-03', '2.3.10')).toEqual({
      state: 'unknown',
      reason: 'it is not known whether Vault 2.3.10 is safe: the release data is 61 days old',
      as_of: '2030-01-01',
    });
  });

  test('does not come back with time', () => {
    expect(['2.3.1', '2.2.9'].map((version) => on('2040-01-01', version).state)).toEqual(['unsafe', 'unsafe']);
  });

  test('is not known before a release whose notes were not found', () => {
    expect(on('2030-01-01', '2.3.6').reason).toContain('the notes of 2.3.7 were not found');
    expect(on('2030-01-01', '2.3.7').state).toBe('safe');
  });
});

test.each(['vault', 'openbao'] as const)('a regular expression tells the same of every release of %s', (name) => {
  const numbers = [0, 1, 2, 3, 6, 7, 10, 21];
  const versions = numbers.flatMap((a) => numbers.flatMap((b) => numbers.map((c) => `${a}.${b}.${c}`)));
  for (const data of [SHIPPED, DATA]) {
    const all = new RegExp(`^(?:${releasesWithGap(name, data)})$`);
    const tried = [...versions, '1.21.1+ent', '2.7.1-rc1'];
    expect(tried.filter((version) => all.test(version))).toEqual(
      tried.filter((version) => supportGap({ name, version }, data) !== null),
    );
  }
});

describe('the newest tested release', () => {
  test.each(Object.entries(NEWEST_TESTED))('of %s is in the lock, and the tests fetch it', (name, version) => {
    expect(lock.engines).toContainEqual(expect.objectContaining({ name, version }));
    expect(readFileSync(new URL('../../../scripts/setup/test-programs.mjs', import.meta.url), 'utf8')).toContain(
      `${name}@${version}`,
    );
  });

  test('is what new stacks get', () => {
    const files = Object.values(
      projectFiles({ suffix: '', withConfiguration: false, manager: packageManagerOf(process.cwd()) }),
    ).join('\n');
    const engines = [...files.matchAll(/^ *engine: (Engine\.\w+\('[^']*')/gm)].map(([, engine]) => engine);
    expect(new Set(engines)).toEqual(new Set([`Engine.openbao('${NEWEST_TESTED.openbao}'`]));
  });
});
