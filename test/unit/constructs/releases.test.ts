import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Engine } from '../../../src/constructs/index.js';
import type { AnyPluginProps } from '../../../src/constructs/plugins.js';
import { resolveReleases } from '../../../src/constructs/releases.js';
import { assetsWith } from '../../support/image/assets.js';

const sha256 = 'b'.repeat(64);
const LDAP = { type: 'secret', name: 'ldap', version: 'v0.1.0' } as const;

/** In a project that has locked the plugin `secrets-ldap` for amd64. */
function resolved(engine: Engine, plugins: readonly AnyPluginProps[], architecture: 'amd64' | 'arm64' = 'amd64') {
  const project = assetsWith({});
  const locked = { name: 'secrets-ldap', version: 'v0.1.0', platform: 'linux_amd64', file: 'archive' };
  const lock = { schema: 1, plugins: [{ ...locked, sha256: 'a'.repeat(64), plugin_sha256: sha256 }] };
  writeFileSync(join(project, 'quorate.lock.json'), JSON.stringify(lock));
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(project);
  onTestFinished(() => cwd.mockRestore());
  return resolveReleases(project, { stack: 'prod', engine, plugins, architecture, isLab: true });
}

test('a released plugin gets the checksum of its binary from the lock, and a file stays as it is', () => {
  const file = { name: 'awskms', path: 'plugins/kms', sha256 };
  expect(resolved(Engine.vault('1.21.1'), [LDAP, file])).toEqual([
    { ...LDAP, path: 'release:secrets-ldap@v0.1.0', sha256 },
    file,
  ]);
});

test('one command records everything that is missing for the architecture', () => {
  expect(() => resolved(Engine.openbao('90.1.1'), [LDAP, { name: 'awskms', version: 'v0.1.1' }], 'arm64')).toThrow(
    expect.objectContaining({
      fix: expect.stringContaining('npx quorate engine add openbao@90.1.1 secrets-ldap@v0.1.0 kms-aws@v0.1.1'),
    }),
  );
});

test.each([
  [{ ...LDAP, version: '0.1.0' }, 'a version like v1.2.3, received "ldap" and "0.1.0"'],
  [{ ...LDAP, name: '../ldap' }, 'received "../ldap"'],
  [{ name: 'ldap', version: 'v0.1.0' }, 'needs a type'],
])('%j is refused', (plugin, message) => {
  expect(() => resolved(Engine.vault('1.21.1'), [plugin])).toThrow(message);
});
