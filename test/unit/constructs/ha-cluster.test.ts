import { App, TerraformStack, Testing } from 'cdktf';
import { describe, expect, it } from 'vitest';
import {
  Certificate,
  Custody,
  Engine,
  HaCluster,
  type HaClusterProps,
  Platform,
  Seal,
  Snapshots,
} from '../../../src/constructs/index.js';
import { readImageInputs } from '../../../src/image/index.js';
import { imageDigestOf } from '../../../src/schema/index.js';
import { assetsWith, replaceAssets } from '../../support/image/assets.js';

const dir = replaceAssets();

type Block = Readonly<Record<string, unknown>>;

/** The resources of a stack with one cluster, by type. */
function synth(change: Partial<HaClusterProps> = {}, constructId = 'vault'): Record<string, Record<string, Block>> {
  dir.assets = assetsWith({ 'provider.mjs': 'the provider' });
  const stack = new TerraformStack(new App({ outdir: dir.assets }), 'lab');
  new HaCluster(stack, constructId, { engine: Engine.vault('1.21.1'), platform: Platform.local(), ...change });
  return JSON.parse(Testing.synth(stack)).resource;
}

const logicalIds = (resources: Record<string, Record<string, Block>>) =>
  Object.entries(resources).flatMap(([type, blocks]) => Object.keys(blocks).map((id) => `${type}.${id}`));
const cluster = (change: Partial<HaClusterProps> = {}) => synth(change)['quorate_cluster']?.['cluster'];

describe('a cluster’s resources', () => {
  it("have logical ids that do not depend on the construct's name, because they hold state", () => {
    expect(logicalIds(synth({}, 'vault'))).toEqual(logicalIds(synth({}, 'renamed')));
    expect(logicalIds(synth()).sort()).toEqual([
      'quorate_attachment.attachments',
      'quorate_cluster.cluster',
      'quorate_image.image',
      'quorate_load_balancer.balancer',
      'quorate_machine.machines',
      'quorate_member.members',
      'quorate_seal.seal',
    ]);
  });

  it('of each machine are created before the old ones are destroyed', () => {
    const resources = synth();
    const perMachine = ['quorate_machine', 'quorate_member', 'quorate_attachment'];
    for (const type of perMachine) {
      const [block] = Object.values(resources[type] ?? {});
      expect(block).toMatchObject({ lifecycle: { create_before_destroy: true } });
    }
  });

  it('include one machine per slot, spread over the zones', () => {
    const machines = synth({ nodes: 5, platform: Platform.local({ zones: 3 }) })['quorate_machine']?.['machines'];
    expect(machines).toMatchObject({
      for_each: { a: 'zone-1', b: 'zone-2', c: 'zone-3', d: 'zone-1', e: 'zone-2' },
      slot: '${each.key}',
      zone: '${each.value}',
      role: 'member',
    });
  });

  it('set up the cluster only after every machine is enrolled and attached', () => {
    const found = cluster();
    expect(found?.['depends_on']).toEqual(['quorate_attachment.attachments']);
    expect(found?.['members']).toBe(
      '${{ for slot, m in quorate_member.members : slot => { machine_id = m.machine_id, address = m.address, ' +
        'slot = m.slot, zone = m.zone, image = m.image, version = m.engine_version } }}',
    );
  });

  it('all use the image whose digest follows from the assets', () => {
    const resources = synth();
    const digest = imageDigestOf(
      readImageInputs(dir.assets, 'process', { name: 'vault', version: '1.21.1', sha256: null }),
    );
    expect(resources['quorate_image']?.['image']?.['digest']).toBe(digest);
    expect(resources['quorate_machine']?.['machines']?.['image']).toBe(digest);
    expect(resources['quorate_seal']?.['seal']?.['image']).toBe(digest);
  });

  it('belong to the environment named after the stack', () => {
    const blocks = Object.values(synth()).flatMap((byId) => Object.values(byId));
    expect(new Set(blocks.map(({ environment }) => environment))).toEqual(new Set(['lab']));
  });
});

describe('a cluster', () => {
  it('is protected against deletion by default', () => {
    expect(cluster()?.['deletion_protection']).toBe(true);
    expect(cluster({ deletionProtection: false })?.['deletion_protection']).toBe(false);
  });

  it('has no seal server with Shamir', () => {
    const resources = synth({ seal: Seal.shamir() });
    expect(resources['quorate_seal']).toBeUndefined();
    expect(resources['quorate_cluster']?.['cluster']?.['seal']).toEqual({ type: 'shamir' });
  });

  it('keeps the transit seal server after a migration to Shamir, as long as the stack names the old seal', () => {
    const leaving = synth({ seal: Seal.shamir().after(Seal.transit()) });
    expect(Object.keys(leaving['quorate_seal'] ?? {})).toEqual(['seal']);
    expect(leaving['quorate_cluster']?.['cluster']).toMatchObject({
      seal: { type: 'shamir' },
      former_seal: { type: 'transit', address: '${quorate_seal.seal.address}' },
    });
    expect(cluster()).not.toHaveProperty('former_seal');
    expect(() => Seal.transit().after(Seal.shamir())).toThrow('Only Shamir comes after an auto-seal');
  });

  it('has a proxy only if the stack names one', () => {
    const url = 'http://proxy.example.net:3128';
    expect(cluster({ proxy: { url } })).toMatchObject({ proxy: { url, except: [] } });
    expect(cluster()).not.toHaveProperty('proxy');
  });

  it('can be a standby for the cluster of another environment, but refuses replication', () => {
    expect(cluster({ standbyOf: 'prod' })).toMatchObject({ standby_of: 'prod' });
    expect(() => cluster({ standbyOf: 'lab' })).toThrow('waits for another environment');
    expect(() => cluster({ replication: 'dr' } as never)).toThrow(/Enterprise.*quorate failover/);
  });

  it('gives its nodes the settings of a KMS key, and then needs no seal server', () => {
    const seal = Seal.awsKms({ keyId: 'alias/vault', region: 'eu-west-1', credentialsFile: '/etc/kms' });
    const resources = synth({ seal });
    expect(resources['quorate_seal']).toBeUndefined();
    expect(resources['quorate_cluster']?.['cluster']?.['seal']).toEqual({
      type: 'awskms',
      options: { kms_key_id: 'alias/vault', region: 'eu-west-1', credentials_file: '/etc/kms' },
    });
  });

  it('has three nodes and the custody of a lab by default', () => {
    const resources = synth();
    expect(Object.keys(resources['quorate_machine']?.['machines']?.['for_each'] ?? {})).toEqual(['a', 'b', 'c']);
    expect(resources['quorate_cluster']?.['cluster']?.['custody']).toMatchObject({ type: 'lab', shares: 5 });
  });

  it.each([0, 2, 4, 6, 8, 9, 2.5, -1])('refuses %d nodes at synthesis', (nodes) => {
    expect(() => synth({ nodes })).toThrow(`1 (development), 3, 5 or 7 nodes, received ${nodes}`);
  });
});

describe('copies of snapshots', () => {
  it('go to the bucket that the stack names, with its key and credentials', () => {
    const location = {
      bucket: 'acme-vault',
      region: 'eu-west-1',
      kmsKeyId: 'alias/acme',
      credentialsFile: '/etc/acme',
    };
    const snapshots = Snapshots.every('1h').copyTo(location);
    expect(cluster({ snapshots })?.['snapshots']).toMatchObject({
      every: 3600,
      storage: { bucket: 'acme-vault', kms_key_id: 'alias/acme', credentials_file: '/etc/acme', thinned_by: 'agent' },
    });
  });
});

describe('the policy for accepting engines', () => {
  const image = (change: Partial<HaClusterProps>) => synth(change)['quorate_image']?.['image']?.['engine'];
  const pgp = Custody.pgp({ recipients: ['alice', 'bob', 'carol'], threshold: 2 });

  it('allows engines built from source only in a lab, which keeps its own key', () => {
    expect(image({})).toMatchObject({ policy: 'lab' });
    expect(image({ custody: pgp })).toMatchObject({ policy: 'vendor' });
  });

  it('accepts a file by its given checksum, with every custody', () => {
    const sha256 = 'ab'.repeat(32);
    const engine = Engine.file({ name: 'openbao', version: '2.5.5', path: 'engines/bao', sha256 });
    for (const custody of [pgp, Custody.lab()]) {
      expect(image({ engine, custody })).toEqual({
        name: 'openbao',
        version: '2.5.5',
        policy: 'file',
        file: 'engines/bao',
        sha256,
      });
    }
  });
});

it('a stack with a second cluster is refused, with the reason', () => {
  dir.assets = assetsWith({ 'provider.mjs': 'the provider' });
  const stack = new TerraformStack(new App({ outdir: dir.assets }), 'lab');
  const props = { engine: Engine.vault('1.21.1'), platform: Platform.local() };
  new HaCluster(stack, 'one', props);
  expect(() => new HaCluster(stack, 'two', props)).toThrow('lab has lab/one, and lab/two would be a second one');
});

describe('names and port of the stack’s own', () => {
  const names = ['vault.example.com', '10.1.2.3'];

  it('are in every certificate, in the cluster and at the load balancer', () => {
    const resources = synth({ names, port: 443 });
    expect(resources['quorate_member']?.['members']).toMatchObject({ names });
    expect(resources['quorate_cluster']?.['cluster']).toMatchObject({ names, port: 443 });
    expect(resources['quorate_load_balancer']?.['balancer']).toMatchObject({ port: 443 });
  });

  it('change nothing where they are left out, or say what is the default', () => {
    const { names: none, ...rest } = synth()['quorate_cluster']?.['cluster'] ?? {};
    expect([none, rest['port']]).toEqual([undefined, undefined]);
    expect(JSON.stringify(synth({ names: [], port: 8200 }))).toBe(JSON.stringify(synth()));
  });

  it('make the URL', () => {
    dir.assets = assetsWith({ 'provider.mjs': 'the provider' });
    const stack = new TerraformStack(new App({ outdir: dir.assets }), 'lab');
    const made = { engine: Engine.vault('1.21.1'), platform: Platform.local(), names, port: 443 };
    expect(new HaCluster(stack, 'vault', made).url).toBe('https://vault.example.com:443');
  });

  it.each(['https://vault.example.com', 'vault.example.com:8200', 'Vault.example.com', '*.example.com', '', '::1'])(
    'are refused when a name is %j',
    (name) => expect(() => synth({ names: ['vault.example.com', name] })).toThrow(`received '${name}'`),
  );

  it.each([0, 65_536, 443.5, Number.NaN])('are refused when the port is %s', (port) =>
    expect(() => synth({ port })).toThrow(`from 1 to 65535, received ${port}`),
  );
});

describe('a certificate of another authority', () => {
  const names = ['vault.example.com'];

  it('is obtained on the side of the operator, and served through the load balancer', () => {
    const resources = synth({ names, certificate: Certificate.fromCommand(['pki/sign.sh'], { roots: 'root.pem' }) });
    const { cluster: found } = resources['quorate_cluster'] ?? {};
    expect(found).toMatchObject({ names_certificate: { command: ['pki/sign.sh'], roots: 'root.pem' } });
    expect(resources['quorate_load_balancer']?.['balancer']).toMatchObject({ named: true });
  });

  it('needs names, a program, and both files', () => {
    expect(() => synth({ certificate: Certificate.fromFiles('a.pem', 'a.key') })).toThrow('A certificate needs names');
    expect(() => Certificate.fromCommand([])).toThrow('received an empty one');
    expect(() => Certificate.fromFiles('a.pem', '')).toThrow("received 'a.pem' and ''");
  });
});
