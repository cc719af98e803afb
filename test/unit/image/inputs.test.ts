import { describe, expect, it } from 'vitest';
import { readImageInputs } from '../../../src/image/index.js';
import { type ImagePlugin, imageDigestOf } from '../../../src/schema/index.js';
import { assetsWith, locked, sha256 } from '../../support/image/assets.js';

const ENGINE = { name: 'vault', version: '1.21.1', sha256: null } as const;
const inputs = (change: Record<string, string> = {}, engine: Parameters<typeof readImageInputs>[2] = ENGINE) =>
  readImageInputs(assetsWith(change), 'process', engine);
/** Computed by hand from the inputs below, as releases without plugins had them. */
const BEFORE_PLUGINS = 'sha256:3dd49d419a87c791afc082b877161b6b1a2663c6494296ed1df895e7b1705d0d';
const lock = (...engines: readonly unknown[]) => ({ 'engines/lock.json': JSON.stringify({ engines }) });

describe('the inputs of an image', () => {
  it('are the agent, the templates and the artefacts that the lock accepts, and nothing else of the assets', () => {
    expect(inputs({ 'provider.mjs': 'x' })).toEqual({
      schema: 1,
      form: 'process',
      engine: { name: 'vault', version: '1.21.1', platform: 'linux_amd64', artefacts: ['aa', 'bb'] },
      agent: { 'agent/agent.cjs': sha256('the agent') },
      templates: { 'templates/engine.hcl.hbs': sha256('the template') },
    });
  });

  it('take the checksum of a user’s own file instead of the lock’s, for releases that are not in the lock too', () => {
    const own = inputs({}, { name: 'openbao', version: '9.9.9', sha256: 'dd' });
    expect(own.engine).toMatchObject({ name: 'openbao', version: '9.9.9', artefacts: ['dd'] });
  });

  it('refuse a release that is not in the lock, and name the command that adds it', () => {
    expect(() => inputs({}, { ...ENGINE, version: '1.20.0' })).toThrow(
      expect.objectContaining({
        code: 'QRT-ENGINE-UNKNOWN',
        message: expect.stringContaining('quorate.lock.json has no checksums of vault@1.20.0'),
        fix: expect.stringContaining('quorate engine add vault@1.20.0'),
      }),
    );
  });
});

describe('the digest of an image', () => {
  const digest = (...args: Parameters<typeof inputs>) => imageDigestOf(inputs(...args));

  it('does not depend on the directory of the assets', () => {
    expect(digest()).toBe(digest());
    expect(digest()).toMatch(/^sha256:[0-9a-f]{64}$/);
  });

  it('does not change with the order of artefacts in the lock, nor with other releases in it', () => {
    expect(digest(lock(locked('1.21.1', 'bb', 'aa')))).toBe(digest());
  });

  it('does not change with assets that are no part of it', () => {
    expect(digest({ 'balancer.mjs': 'other' })).toBe(digest());
  });

  it('is that of the releases before there were plugins, as long as there are none', () => {
    const plugins = readImageInputs(assetsWith(), 'process', ENGINE, { base: null, provision: [], plugins: [] });
    expect(imageDigestOf(plugins)).toBe(BEFORE_PLUGINS);
    expect(digest()).toBe(BEFORE_PLUGINS);
  });

  it('knows the plugin of a seal by its name alone, as released, and others by all that names them', () => {
    const seal = { name: 'awskms', file: 'a', sha256: 'aa' };
    const ldap = { type: 'auth', name: 'ldap', version: 'v1.0.0', file: 'b', sha256: 'bb' } as const;
    const of = (...plugins: readonly ImagePlugin[]) =>
      readImageInputs(assetsWith(), 'process', ENGINE, { base: null, provision: [], plugins }).plugins;
    expect(of(seal)).toEqual({ awskms: 'aa' });
    expect(of({ ...seal, type: 'kms', version: null, command: null })).toEqual({ awskms: 'aa' });
    expect(of(ldap, { ...ldap, type: 'secret', command: 'x' })).toEqual({
      'auth ldap v1.0.0': 'bb',
      'secret ldap v1.0.0 as x': 'bb',
    });
  });

  it('changes with every single input', () => {
    const digests = [
      digest(),
      digest({ 'agent/agent.cjs': 'another agent' }),
      digest({ 'agent/part.cjs': 'the agent' }),
      digest({ 'templates/engine.hcl.hbs': 'another template' }),
      digest({ 'templates/more.hbs': 'the template' }),
      digest(lock(locked('1.21.1', 'aa'))),
      digest({}, { ...ENGINE, version: '1.19.0' }),
      digest({}, { ...ENGINE, sha256: 'ee' }),
      digest({}, { ...ENGINE, name: 'openbao', sha256: 'ee' }),
      ...[
        { base: null, provision: [] },
        { base: { file: 'a.tar', sha256: 'ff' }, provision: [] },
        { base: null, provision: [{ name: 'one', script: 'true' }] },
        { base: null, provision: [{ name: 'one', script: 'false' }] },
        { base: null, provision: [], plugins: [{ name: 'awskms', file: 'a', sha256: 'aa' } as const] },
        { base: null, provision: [], plugins: [{ name: 'awskms', file: 'a', sha256: 'bb' } as const] },
        { base: null, provision: [], plugins: [{ name: 'gcpckms', file: 'a', sha256: 'aa' } as const] },
      ].map((custom) => imageDigestOf(readImageInputs(assetsWith(), 'machine', ENGINE, custom))),
    ];
    expect(new Set(digests).size).toBe(digests.length);
  });
});
