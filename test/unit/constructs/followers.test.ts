import { App, TerraformStack, Testing } from 'cdktf';
import { describe, expect, it } from 'vitest';
import { Custody, Engine, HaCluster, type HaClusterProps, Platform } from '../../../src/constructs/index.js';
import { assetsWith, locked, replaceAssets } from '../../support/image/assets.js';

const dir = replaceAssets();

const followers = { zones: ['dc-2'] };

function synth(change: Partial<HaClusterProps>) {
  const lock = JSON.stringify({ engines: [{ ...locked('2.7.2', 'aa'), name: 'openbao' }] });
  dir.assets = assetsWith({ 'provider.mjs': 'the provider', 'engines/lock.json': lock });
  const stack = new TerraformStack(new App({ outdir: dir.assets }), 'lab');
  new HaCluster(stack, 'vault', { engine: Engine.openbao('2.7.2'), platform: Platform.local(), ...change });
  return JSON.parse(Testing.synth(stack)).resource;
}

const zones = (change: Partial<HaClusterProps>) => synth(change).quorate_machine.machines.for_each;

describe('non-voters', () => {
  it('get slots of their own, and leave those of the voters as they are', () => {
    expect(zones({ followers })).toEqual({ ...zones({}), fa: 'dc-2' });
  });

  it('are spread over their zones, in which no voter is placed', () => {
    expect(zones({ followers: { zones: ['zone-3', 'dc-2'], count: 3 } })).toEqual({
      ...{ a: 'zone-1', b: 'zone-2', c: 'zone-1' },
      ...{ fa: 'zone-3', fb: 'dc-2', fc: 'zone-3' },
    });
  });

  it('can be all that is left of a stack', () => {
    expect(zones({ nodes: 0, followers })).toEqual({ fa: 'dc-2' });
    expect(() => zones({ nodes: 0 })).toThrow('received 0');
  });

  it('answer reads only if the stack says so', () => {
    expect(synth({ followers }).quorate_cluster.cluster).not.toHaveProperty('follower_reads');
    expect(synth({ followers: { ...followers, reads: true } }).quorate_cluster.cluster.follower_reads).toBe(true);
  });

  const aws = () => Platform.aws({ region: 'eu-west-1', operators: ['10.1.0.0/24'], breakGlassRole: 'glass' });
  it.each<[string, () => Partial<HaClusterProps>, RegExp]>([
    ['Vault', () => ({ engine: Engine.vault('1.21.4'), followers }), /no non-voters.*snapshots.*standbyOf/],
    ['AWS', () => ({ platform: aws(), custody: Custody.lab(), followers }), /cannot place followers.*standbyOf/],
    ['no zone', () => ({ followers: { zones: [] } }), /one or more zones/],
    ['every zone', () => ({ platform: Platform.local({ zones: 1 }), followers: { zones: ['zone-1'] } }), /leave one/],
    ['an even count', () => ({ followers: { ...followers, count: 2 } }), /1, 3, 5 or 7.*received 2/],
    ['more than the voters', () => ({ followers: { ...followers, count: 5 } }), /at most nodes \(3\)/],
    ['an adoption', () => ({ standbyOf: 'outside', followers }), /add them after it/],
  ])('are refused with %s', (_, change, message) => {
    expect(() => synth(change())).toThrow(message);
  });
});
