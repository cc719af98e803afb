import { expect, test } from 'vitest';
import { change } from '../../../support/review/plans.js';
import { codes, create, reviewReal, reviewSynthetic, update } from '../../../support/review/review.js';

const deployed = { environment: 'prod', members: { a: { image: 'old', zone: 'x' } } };
const cluster = (before: object, after: object, more = {}) =>
  update('quorate_cluster.cluster', { ...deployed, ...before }, { ...deployed, membership_plan: [], ...after }, more);

test.each(['create', 'repair', 'no-op', 'destroy'])('a %s has no edits', (name) => {
  expect(reviewReal(`lab-${name}`).quorum[0]?.stack_changes).toEqual([]);
});

test('an upgrade is one edit, and needs no approval', () => {
  expect(reviewReal('lab-upgrade')).toMatchObject({
    exit_code: 2,
    quorum: [{ stack_changes: [{ option: 'engine' }] }],
  });
});

test('a new release of Quorate is only a new image, although the old state lacks attributes', () => {
  const after = {
    members: { a: { image: 'new', zone: 'x' } },
    settings: { measure: true },
    policies: {},
    hosts: { a: { address: 'a' } },
  };
  expect(reviewSynthetic([cluster({}, after)]).quorum[0]?.stack_changes).toMatchObject([
    { option: 'image', findings: [] },
  ]);
});

test.each([
  ['an attribute without a row', { novel: true }, {}],
  ['a nested one', { engine_options: { novel: 1 } }, {}],
  ['an unknown value', {}, { port: true }],
  ['an unknown policy', { policies: {} }, { policies: { app: true } }],
  ['an unreadable policy', { policies: { app: 'path {' } }, {}],
  ['unreadable configuration', { engine_options: { configuration: 'a {' } }, {}],
])('%s is never green', (_, after, unknown) => {
  expect(codes(reviewSynthetic([cluster({}, after, { unknown })]))).toContain('QRV-VALUE-UNKNOWN');
});

test('a sensitive policy is judged, and not quoted', () => {
  const review = (afterSensitive: object) =>
    reviewSynthetic([
      cluster({}, { policies: { app: 'path "sys/auth/merger" { capabilities = ["update"] }' } }, { afterSensitive }),
    ]);
  expect(JSON.stringify(review({}).findings)).toContain('merger');
  expect(codes(review({ policies: true }))).toContain('QRV-IAM-WILDCARD');
  expect(JSON.stringify(review({ policies: true }))).not.toContain('merger');
});

test('an image that this workstation lacks hides no edit', () => {
  const image = { environment: 'prod', signers: ['a'] };
  const resource_drift = [change({ address: 'quorate_image.image', actions: ['delete'], before: image })];
  const changes = [cluster({}, {}), create('quorate_image.image', { ...image, signers: [] })];
  expect(codes(reviewSynthetic(changes, {}, { resource_drift }))).toContain('QRV-SETTING-WEAKER');
});

test('a new role changes no fingerprint', () => {
  const [one, other] = [1, 2].map((role) => {
    const counted = { auth_contents: { approle: { type: 'approle', counts: { role } } } };
    return reviewSynthetic(
      [cluster(counted, { ...counted, port: 1 })],
      {},
      { resource_drift: [change(cluster({}, counted))] },
    ).fingerprint;
  });
  expect(one).toBe(other);
});

test.each([
  [1, 1, 'the stack’s only share holder'],
  [3, 5, 'any 3 of the stack’s 5 share holders'],
])('a migration to the peer seal says who gets its key: %i of %i', (threshold, shares, who) => {
  const custody = { type: 'pgp', threshold, shares };
  const { findings } = reviewSynthetic([
    cluster({ custody, seal: { type: 'shamir' } }, { custody, seal: { type: 'peers' } }),
  ]);
  expect(findings.filter(({ code }) => code === 'QRV-KEY-POLICY')).toMatchObject([
    { title: `seal: shamir → peers: ${who} can then decrypt all data, whatever the threshold of the current shares` },
  ]);
});

test("the user's resource with a former name of the cluster's is no option of the cluster", () => {
  const [before, after] = [365, 30].map((days) => ({ rule: [{ expiration: [{ days }] }] }));
  const optionsWith = (name: string) =>
    reviewSynthetic([
      cluster({}, {}),
      update(`aws_s3_bucket_lifecycle_configuration.${name}`, before, after),
    ]).quorum[0]?.stack_changes?.map(({ option }) => option);
  expect([optionsWith('quorate_audit'), optionsWith('audit')]).toEqual([['platform.auditDays'], []]);
});
