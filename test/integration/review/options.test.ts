import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { Custody, Engine, Platform } from '../../../src/constructs/index.js';
import { fleetsOf } from '../../../src/review/fleet/index.js';
import { reviewPlan } from '../../../src/review/index.js';
import { CLOUD } from '../../../src/review/stack/cloud.js';
import { camelCase } from '../../../src/review/stack/compare.js';
import { editsOf } from '../../../src/review/stack/edits.js';
import { DERIVED, type Row } from '../../../src/review/stack/row.js';
import { TABLE } from '../../../src/review/stack/table.js';
import { assetsInto, replaceAssets } from '../../support/image/assets.js';
import { CLUSTER_EDITS } from '../../support/review/cluster-edits.js';
import { PLATFORM_EDITS } from '../../support/review/platform-edits.js';
import { planBetween, type Resources, resourcesOf } from '../../support/review/stack-plans.js';
import { assets, RECIPIENTS, removeAssets } from '../../support/stacks/synth.js';

const dir = Object.assign(replaceAssets(), {
  assets: assetsInto(assets(), {
    'provider.mjs': 'the provider',
    'engines/lock.json': readFileSync('engines/lock.json', 'utf8'),
  }),
});
afterAll(() => removeAssets(dir.assets));

const stacks = new Map<object, Resources>();

/** Many cases start from the same stack. */
function synthesized(props: object): Resources {
  const resources = stacks.get(props) ?? resourcesOf(dir.assets, props);
  stacks.set(props, resources);
  return resources;
}

const walked: { option: string; row: Row }[] = [];

/** The findings of an option that must be among the edits. */
function judged(option: string, before: Resources, after: Resources): string {
  const plan = planBetween(before, after);
  walked.push(...fleetsOf(plan).flatMap((fleet) => editsOf(plan, fleet)));
  const { quorum, findings } = reviewPlan(plan);
  const changes = quorum.flatMap(({ stack_changes = [] }) => stack_changes);
  expect(changes.map((one) => one.option)).toContain(option);
  const codes = [...new Set(changes.flatMap((one) => (one.option === option ? one.findings : [])))];
  expect(findings.map(({ code }) => code)).toEqual(expect.arrayContaining(codes));
  return codes.join(' ').replaceAll('QRV-', '');
}

test.each([...CLUSTER_EDITS, ...PLATFORM_EDITS])(
  '%s is judged in both directions (%#)',
  (option, one, other, forth, back) => {
    const [first, second] = [synthesized(one), synthesized(other)];
    expect([judged(option, first, second), judged(option, second, first)]).toEqual([forth, back]);
  },
);

test('another id of the construct breaks clients', () => {
  const first = resourcesOf(dir.assets, {});
  const second = resourcesOf(dir.assets, {}, 'secrets');
  expect([judged('name', first, second), judged('name', second, first)]).toEqual(['CLIENTS-BREAK', 'CLIENTS-BREAK']);
});

test('from one holder to two of three, the review names the new ones, and reports no loss of spare shares', () => {
  const holding = (count: number, threshold: number) =>
    resourcesOf(dir.assets, { custody: Custody.pgp({ recipients: RECIPIENTS.slice(0, count), threshold }) });
  const { findings, quorum } = reviewPlan(planBetween(holding(1, 1), holding(3, 2)));
  expect(quorum[0]?.stack_changes?.[0]).toMatchObject({ summary: 'custody.threshold: 1 of 1 → 2 of 3', findings: [] });
  expect(findings.filter(({ code }) => code === 'QRV-KEY-POLICY')).toMatchObject([
    {
      title: expect.stringMatching(/^share holders: .+> added, .+> added/),
      detail: expect.stringMatching(/[\da-f]{40} added/i),
    },
  ]);
});

const OUTBOUND = PLATFORM_EDITS.filter(([option]) => option === 'platform.outboundHttps');

test.each(OUTBOUND)('%s needs approval in a first deploy, too (%#)', (_, closed, open) => {
  const widened = (props: object) =>
    reviewPlan(planBetween({}, synthesized(props))).findings.filter(
      ({ code, address }) => code === 'QRV-NET-WIDENED' && address?.endsWith('outbound_https'),
    );
  expect([widened(closed).length, widened(open).length]).toEqual([0, 1]);
});

test('a cluster on Google Cloud is told when it gets its egress rule', () => {
  const current = synthesized(OUTBOUND.at(-1)?.[1] ?? {});
  const { 'google_compute_firewall.quorate_no_internet': _, ...released } = current;
  expect(judged('platform.egressRule', released, current)).toBe('CLIENTS-BREAK');
});

test('a newer base system, which comes from the lock file, needs no approval', () => {
  const before = synthesized({ platform: Platform.local({ machines: 'nspawn' }) });
  const after = JSON.parse(JSON.stringify(before).replace('"form":', '"updated":"2026-12-31","form":'));
  expect(judged('security updates of the base system', before, after)).toBe('');
});

test.each([
  ['Azure', -2, '"offer":"debian-13"'],
  ['Google Cloud', -1, 'family/debian-13"'],
])('image.debian chooses the stock image on %s', (_, at, image) => {
  const props = OUTBOUND.at(at)?.[1] ?? {};
  const has = (one: object) => JSON.stringify(synthesized(one)).includes(image);
  expect([has(props), has({ ...props, image: { debian: 13 } })]).toEqual([false, true]);
});

test('these edits reach every row of the table', () => {
  const missed = (row: Row, path: string, key = ''): string[] => {
    if (row === DERIVED) return [];
    // Options share rows, so the name counts as well.
    const isWalked = walked.some((one) => one.row === row && one.option.endsWith(row.name ?? camelCase(key)));
    if ('judge' in row) return isWalked ? [] : [path];
    return [
      ...(row.whole && !isWalked ? [path] : []),
      ...(row.each ? missed(row.each, `${path}.*`) : []),
      ...Object.entries(row.fields ?? {}).flatMap(([name, inner]) => missed(inner, `${path}.${name}`, name)),
    ];
  };
  expect(missed({ fields: { port: { judge: () => [] } } }, 'new')).toEqual(['new.port']);
  expect([
    ...missed(CLOUD, 'cloud'),
    ...Object.entries(TABLE).flatMap(([name, fields]) => missed({ fields }, name)),
  ]).toEqual([]);
});

test('writing a default, another order or another format is no edit', () => {
  const first = {
    names: ['a.example', 'b.example'],
    engine: Engine.openbao('2.7.2', { configuration: 'a = 1', proxyProtocol: { from: ['10.0.0.0/23'] } }),
  };
  const second = {
    names: ['b.example', 'a.example'],
    standbyReads: false,
    engine: Engine.openbao('2.7.2', {
      tlsMinVersion: 'tls12',
      configuration: { a: 1 },
      proxyProtocol: { from: ['10.0.1.0/24', '10.0.0.0/24'] },
    }),
  };
  const plan = planBetween(resourcesOf(dir.assets, first), resourcesOf(dir.assets, second));
  expect(reviewPlan(plan).quorum[0]?.stack_changes).toEqual([]);
});
