import { describe, expect, it } from 'vitest';
import { imageOptions } from '../../../src/constructs/image.js';
import { Platform } from '../../../src/constructs/index.js';

const sha256 = 'a'.repeat(64);
const step = { name: 'a file', script: 'echo hello > /etc/hello' };

describe('the image of machines', () => {
  it('has no additions by default', () => {
    expect(imageOptions({}, 'process')).toEqual({ base: null, provision: [], plugins: [], signers: [] });
  });

  it('can have a base and provisioning steps of its own if machines boot from it', () => {
    expect(imageOptions({ base: { path: 'images/base.tar', sha256 }, provision: [step] }, 'machine')).toEqual({
      base: { file: 'images/base.tar', sha256 },
      provision: [step],
      plugins: [],
      signers: [],
    });
  });

  it('can have plugins for the seal, for processes too', () => {
    const path = 'plugins/openbao-plugin-kms-aws';
    const { plugins } = imageOptions({ plugins: [{ name: 'awskms', path, sha256 }] }, 'process');
    expect(plugins).toEqual([{ name: 'awskms', file: path, sha256 }]);
  });

  it('cannot be changed otherwise for processes', () => {
    expect(() => imageOptions({ provision: [step] }, 'process')).toThrow(
      "expected Platform.local({ machines: 'nspawn' })",
    );
  });

  it.each([
    [{ base: { path: 'x', sha256: 'short' } }, 'received "short"'],
    [{ plugins: [{ name: 'awskms', path: 'x', sha256: 'FILL-IN' }] }, 'received "FILL-IN". `sha256sum x` prints it'],
    [{ plugins: Array(2).fill({ name: 'awskms', path: 'x', sha256 }) }, 'A seal has one plugin'],
    [{ provision: [{ name: '', script: 'true' }] }, 'has a name and a script'],
    [{ signedBy: ['ssh-ed25519 AAAA'] }, 'received "ssh-ed25519 AAAA"'],
  ])('names the wrong value: %j', (props, message) => {
    expect(() => imageOptions(props, 'machine')).toThrow(message);
  });
});

describe('limits of resources', () => {
  it('apply to real machines only', () => {
    expect(() => Platform.local({ limits: { memory: 512, cpus: 1 } })).toThrow("expected machines: 'nspawn'");
    expect(() => Platform.local({ machines: 'nspawn', limits: { memory: 512, cpus: 0.5 } })).not.toThrow();
    expect(() => Platform.local({ machines: 'nspawn', limits: { memory: 100, cpus: 1 } })).toThrow(
      'received {"memory":100',
    );
  });
});
