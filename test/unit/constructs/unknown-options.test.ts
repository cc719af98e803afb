import { App, TerraformStack, Testing } from 'cdktf';
import { expect, test } from 'vitest';
import * as library from '../../../src/constructs/index.js';
import type { NamesOf } from '../../../src/constructs/options/names.js';
import { reviewPlan } from '../../../src/review/review.js';
import { assetsWith, replaceAssets } from '../../support/image/assets.js';

const { Audit, Custody, Engine, Entry, HaCluster, Platform, Snapshots } = library;
const dir = replaceAssets();

/** Hides excess properties from the compiler, as `tsx` does. */
const untyped = (props: object) => props as never;

function synth(props: object) {
  dir.assets = assetsWith({ 'provider.mjs': 'the provider' });
  const stack = new TerraformStack(new App({ outdir: dir.assets }), 'lab');
  const defaults = { engine: Engine.vault('1.21.1'), platform: Platform.local(), custody: Custody.lab() };
  const { node } = new HaCluster(stack, 'vault', { ...defaults, ...props });
  return { warnings: node.metadata.map(({ data }) => data), ...JSON.parse(Testing.synth(stack)) };
}

const bucket = { bucket: 'acme', region: 'eu-west-1' };
const snapshots = Snapshots.every('1h').keep(untyped({ daily: 7, weeky: 4 }));
const container = { address: '10.0.0.1', nodeAddresses: ['10.0.0.2', '10.0.0.3'] };
const entry = Entry.virtualIp('10.0.0.9', untyped({ router_id: 3 }));

test.each([
  ['HaCluster', 'deletionProtecton', 'deletionProtection', { deletionProtecton: true }],
  ['HaCluster', 'hook.timeout', 'timeoutSeconds', { hook: { command: ['true'], timeout: 3 } }],
  ['HaCluster', 'authMethods.ci.maxTTL', 'maxLeaseTtl', { authMethods: { ci: { type: 'jwt', maxTTL: '1h' } } }],
  ['HaCluster', '??nodes?', 'nodes', { '${nodes}': 3 }],
  ['Snapshots.keep', 'weeky', 'weekly', { snapshots: snapshots.copyTo(bucket) }],
  [
    'Audit.toBucket',
    'prefx',
    'prefix',
    { audit: Audit.toBucket(untyped({ ...bucket, prefx: '' })).whenFull('refuse') },
  ],
  ['Custody.lab', 'constructor', 'threshold', { custody: Custody.lab(untyped({ constructor: '2' })) }],
  [
    'Platform.hosts',
    '[0].username',
    'user',
    { nodes: 1, platform: Platform.hosts([untyped({ address: '10.0.0.1', username: 'a' })]) },
  ],
  ['Entry.virtualIp', 'router_id', 'routerId', { nodes: 1, platform: Platform.hosts([container], { entry }) }],
])('%s warns of %s, and suggests %s', (owner, option, nearest, props) => {
  const message = `${owner} has no option '${option}'; the nearest valid name is '${nearest}'`;
  const { warnings, variable } = synth(props);
  expect(warnings).toEqual([`${message}. The option is ignored`]);
  expect(variable).toEqual({ quorate_unknown_options: { default: [message] } });
});

test('an unknown option changes no resource, and no other stack gets its warning', () => {
  const valid = synth({ snapshots: Snapshots.every('1h').keep({ daily: 7 }) });
  expect(synth({ snapshots }).resource).toEqual(valid.resource);
  expect([valid.warnings, valid.variable]).toEqual([[], undefined]);
});

test('the review of the plan notes it, and needs no approval for it', () => {
  const value = synth({ snapshots }).variable.quorate_unknown_options.default;
  const plan = { format_version: '1.2', planned_values: {}, variables: { quorate_unknown_options: { value } } };
  expect(reviewPlan(plan)).toMatchObject({
    decision: 'nothing',
    findings: [{ code: 'QRV-OPTION-UNKNOWN', severity: 'note', title: value[0] }],
  });
});

test('an error also names the unknown options, which may have caused it', () => {
  expect(() => snapshots.keep(untyped({ last: 10 }))).toThrow(/keep none.*\nSnapshots.keep has no option 'last'/);
  expect(() => synth({ engine: Engine.vault('1.21.1', untyped({ loglevel: 'info' })) })).toThrow("is 'logLevel'");
});

test('the compiler rejects names that differ from the types', () => {
  type Names = NamesOf<{ list?: readonly ({ a?: string } | { b: number })[] }>;
  ({ list: { a: true, b: true } }) satisfies Names;
  // @ts-expect-error a name is missing
  ({ list: { a: true } }) satisfies Names;
  // @ts-expect-error a name does not exist
  ({ list: { a: true, b: true, c: true } }) satisfies Names;
  // @ts-expect-error the nested names are missing
  ({ list: true }) satisfies Names;
});

test('the factories of every export are tracked', () => {
  // A login rejects an unknown option, and a peer has no options.
  const { Login: _login, Peer: _peer, ...owners } = library;
  const factories = Object.values(owners).flatMap((owner) =>
    Object.values(Object.getOwnPropertyDescriptors(owner)).filter(({ value }) => typeof value === 'function'),
  );
  expect(factories.length).toBeGreaterThan(20);
  expect(new Set(factories.map(({ value }) => String(value))).size).toBe(1);
});
