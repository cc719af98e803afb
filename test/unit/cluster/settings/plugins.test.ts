import { expect, it } from 'vitest';
import { pluginSettings } from '../../../../src/cluster/settings/plugins.js';
import { differencesOf, mend } from '../../../../src/cluster/settings/setting.js';
import { type EngineClient, EngineError } from '../../../../src/engine/index.js';
import type { CataloguePlugin } from '../../../../src/schema/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';

const LDAP = { type: 'auth', name: 'ldap', version: 'v1.0.0', command: 'ldap', sha256: 'a'.repeat(64) } as const;
const settings = (plugin: CataloguePlugin = LDAP) => pluginSettings(spec(THREE, { image_plugins: [plugin] }));

function engine(members: readonly string[], entry: object | null, refusal?: Error): EngineClient {
  const plugins = { get: async () => entry, register: () => (refusal ? Promise.reject(refusal) : Promise.resolve()) };
  const raft = { configuration: async () => members.map((node_id) => ({ node_id })) };
  return { plugins, raft } as unknown as EngineClient;
}

it('a plugin is registered only when no machine of another image is a member', async () => {
  expect(await differencesOf(engine([...THREE, 'a-99999999'], null), settings())).toEqual([]);
  expect(await differencesOf(engine(THREE, null), settings())).toEqual(['plugin auth ldap v1.0.0 is not registered']);
  expect(await differencesOf(engine(THREE, LDAP), settings())).toEqual([]);
});

it.each([{ command: 'other' }, { sha256: 'b'.repeat(64) }])('an entry with %j is a difference', async (change) => {
  expect(await differencesOf(engine(THREE, { ...LDAP, ...change }), settings())).toEqual([
    'plugin auth ldap v1.0.0 is registered with a different binary',
  ]);
});

it('a plugin that reports another version than the stack names is an error with its fix', async () => {
  const refusal = new EngineError('PUT', 'sys/plugins/catalog/auth/ldap', 400, ['plugin version mismatch']);
  const code = 'QRT-PLUGIN-REFUSED';
  await expect(mend(engine(THREE, null, refusal), settings(), () => undefined)).rejects.toMatchObject({
    code,
    message: expect.stringContaining('version mismatch'),
  });
  await expect(mend(engine(THREE, null), settings({ ...LDAP, version: null }), () => undefined)).rejects.toMatchObject({
    code,
    message: expect.stringContaining('it reports a version'),
  });
});
