import { describe, expect, it } from 'vitest';
import { runtimeConfigurationOf } from '../../../../src/cluster/index.js';
import { credentialsIdOf, digestOf, runtimeConfiguration } from '../../../../src/schema/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';

describe('runtime configuration', () => {
  it('is what an agent accepts, with every member as a peer', () => {
    const configuration = runtimeConfigurationOf(spec(THREE));
    expect(runtimeConfiguration.parse(configuration)).toEqual(configuration);
    expect(configuration.peers.map(({ id }) => id)).toEqual(THREE);
  });

  it('has the peers in the same order on every node', () => {
    const shuffled = spec(THREE);
    const members = Object.fromEntries(Object.entries(shuffled.members).reverse());
    expect(digestOf(runtimeConfigurationOf({ ...shuffled, members }))).toBe(digestOf(runtimeConfigurationOf(shuffled)));
  });

  const seals = { address: null, key_name: null, mount_path: null, region: null, kms_key_id: null, options: {} };

  it('has only the options that the type of the seal needs', () => {
    const seal = (change: object) =>
      runtimeConfigurationOf(spec(THREE, { seal: { ...seals, ...change } as never })).seal;
    expect(seal({ type: 'shamir', address: 'ignored' })).toEqual({ type: 'shamir' });
    expect(seal({ type: 'awskms', region: 'eu-west-1', kms_key_id: 'arn:key' })).toEqual({
      type: 'awskms',
      region: 'eu-west-1',
      kms_key_id: 'arn:key',
    });
  });

  it('takes what only one type of seal has from its options', () => {
    const options = { project: 'p', region: 'r', key_ring: 'ring', crypto_key: 'key' };
    const { seal } = runtimeConfigurationOf(spec(THREE, { seal: { ...seals, type: 'gcpckms', options } }));
    expect(seal).toEqual({ type: 'gcpckms', ...options });
  });

  it('has the id of the credentials of a seal', () => {
    const options = { project: 'p', region: 'r', key_ring: 'ring', crypto_key: 'key' };
    const seal = (more: object) =>
      runtimeConfigurationOf(spec(THREE, { seal: { ...seals, type: 'gcpckms', options: { ...options, ...more } } }));
    const named = seal({ credentials_id: '1' });
    expect(digestOf(named)).not.toBe(digestOf(seal({ credentials_id: '2' })));
    expect([credentialsIdOf(named), credentialsIdOf(seal({}))]).toEqual(['1', undefined]);
    expect(credentialsIdOf({ seal: { type: 'shamir' }, former_seal: named.seal })).toBe('1');
  });

  it('has the leader answer every read where standbys of the engine would answer them, unless the stack keeps it so', () => {
    const of = (version: string, standby_reads: boolean | null) =>
      runtimeConfigurationOf(
        spec(THREE, {
          engine: { name: 'openbao', version },
          standby_reads,
        }),
      );
    expect(of('2.7.2', null).standby_reads).toBe(false);
    expect(of('2.7.2', false).standby_reads).toBe(false);
    expect(of('2.7.2', true).standby_reads).toBeUndefined();
    expect(of('2.4.4', null).standby_reads).toBeUndefined();
    expect(runtimeConfigurationOf(spec(THREE)).standby_reads).toBeUndefined();
  });

  it.each([
    ['transit', 'address'],
    ['awskms', 'region'],
  ] as const)('cannot be made of a %s seal without its %s', (type, name) => {
    expect(() => runtimeConfigurationOf(spec(THREE, { seal: { ...seals, type } }))).toThrow(`the seal lacks ${name}`);
  });
});
