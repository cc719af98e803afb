import { expect, test } from 'vitest';
import { unserved } from '../../../../src/cluster/execute/plugins-in-use.js';

const V1 = { type: 'auth', name: 'ldap', version: 'v1.0.0', command: 'one', sha256: 'aa' } as const;
const V2 = { ...V1, version: 'v2.0.0', command: 'two', sha256: 'bb' } as const;

// Mounts as Vault 2.0.1 and OpenBao 2.6.2 and 2.7.2 list them.
const RUNS = { plugin_version: 'v1.0.0', running_plugin_version: 'v1.0.0', running_sha256: 'aa' };
const BUILT_IN = { plugin_version: '', running_plugin_version: 'v2.6.2+builtin.bao', deprecation_status: 'supported' };
const LOST = { plugin_version: '', running_plugin_version: '', running_sha256: '' };
const NEEDS_V1 = ['auth ldap v1.0.0 with sha256 aa (people/)'];

test.each([
  ['its version beside another', RUNS, [V2, V1], []],
  ['only another version', RUNS, [V2], NEEDS_V1],
  ['another program of its version', RUNS, [{ ...V1, sha256: 'cc' }], NEEDS_V1],
  ['a secrets engine of that name', RUNS, [{ ...V1, type: 'secret' }], NEEDS_V1],
  ['its program, both without a version', { ...LOST, running_sha256: 'aa' }, [{ ...V1, version: null }], []],
  ['a plugin in place of its built-in one', BUILT_IN, [V1], ['ldap (people/)']],
  ['the version that it is tuned to', { ...BUILT_IN, plugin_version: 'v1.0.0' }, [V1], []],
  ['not the version that it waits for', { ...LOST, plugin_version: 'v1.0.0' }, [V2], ['auth ldap v1.0.0 (people/)']],
  ['a plugin for it, while it has none', LOST, [V1], []],
  ['still no plugin for it', LOST, [], ['ldap (people/)']],
] as const)('a mount and an image with %s', (_, mount, image, expected) => {
  expect(unserved('auth', { 'people/': { type: 'ldap', ...mount } }, { auth: [], secret: [] }, image)).toEqual(
    expected,
  );
});
