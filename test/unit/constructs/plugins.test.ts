import { expect, it } from 'vitest';
import { catalogueOf, type PluginProps, pluginsOf } from '../../../src/constructs/plugins.js';

const sha256 = 'a'.repeat(64);
const LDAP: PluginProps = { type: 'auth', name: 'ldap', version: 'v1.0.0', path: 'plugins/ldap', sha256 };

it('every version of a plugin has a file of its own, and those of seals are in no catalogue', () => {
  const seal = { name: 'awskms', path: 'plugins/kms', sha256 } as const;
  expect(catalogueOf([seal])).toEqual({});
  const { imagePlugins } = catalogueOf([
    seal,
    LDAP,
    { ...LDAP, version: 'v1.1.0' },
    { ...LDAP, name: 'old', command: 'x' },
  ]);
  expect(imagePlugins?.map(({ command }) => command)).toEqual(['auth-ldap-v1.0.0', 'auth-ldap-v1.1.0', 'x']);
});

it.each([
  [[{ ...LDAP, type: undefined }], 'The plugin ldap needs a type'],
  [[{ ...LDAP, type: 'secrets' }], 'invalid type'],
  [[{ ...LDAP, version: '1.0' }], 'written like v1.2.3'],
  [[{ ...LDAP, version: 'v1.0.0+builtin' }], 'received "v1.0.0+builtin"'],
  [[{ ...LDAP, name: 'ld*' }], 'invalid name'],
  [[{ ...LDAP, command: '../engine/bao' }], 'without directory and arguments'],
  [[{ ...LDAP, path: '' }], 'invalid path'],
  [[LDAP, LDAP], 'auth ldap v1.0.0 is in the image twice'],
  [[LDAP, { ...LDAP, name: 'b', command: 'auth-ldap-v1.0.0', sha256: 'b'.repeat(64) }], 'Two different plugins'],
])('a wrong plugin is refused: %j', (plugins, message) => {
  expect(() => pluginsOf(plugins as PluginProps[])).toThrow(message);
});
