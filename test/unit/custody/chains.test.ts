import 'reflect-metadata';
import { BasicConstraintsExtension, ExtendedKeyUsage, ExtendedKeyUsageExtension, Extension } from '@peculiar/x509';
import { expect, test } from 'vitest';
import { acceptableFor, chainOf } from '../../../src/custody/index.js';
import { lifetimeLeft } from '../../../src/schema/index.js';
import { type Link, type LinkOptions, link } from '../../support/custody/chain.js';

const NAME = 'vault.example.com';
const CA = new BasicConstraintsExtension(true, undefined, true);
/** Name constraints that permit only `other.test`. */
const OTHER_NAMES = new Extension('2.5.29.30', true, Buffer.from('3010a00e300c820a6f746865722e74657374', 'hex'));

async function chain(ofRoot: LinkOptions = {}, ofIssuer: LinkOptions = {}) {
  const root = await link('Root', ofRoot);
  const issuer = await link('Issuing', { by: root, ...ofIssuer });
  return [await link(NAME, { by: issuer, days: [0, 90] }), issuer, root] as const;
}

/** @param above the last one is the root that clients trust */
function accept(leaf: Link, ...above: readonly Link[]) {
  const all = [leaf, ...above].map(({ pem }) => pem);
  return acceptableFor([NAME], { key: leaf.key, certificates: all.join(''), roots: all.at(-1) ?? '' }, Date.now());
}

test.each<[string, LinkOptions, LinkOptions]>([
  ['an issuer that is no CA', {}, { extensions: [new BasicConstraintsExtension(false)] }],
  [
    'an issuer for clients only',
    {},
    { extensions: [CA, new ExtendedKeyUsageExtension([ExtendedKeyUsage.clientAuth])] },
  ],
  ['an issuer for other names', {}, { extensions: [CA, OTHER_NAMES] }],
  ['an issuer signed with SHA-1', {}, { hash: 'SHA-1' }],
  ['a root that allows no intermediate', { extensions: [new BasicConstraintsExtension(true, 0, true)] }, {}],
])('a chain with %s is rejected', async (_, root, issuer) => {
  await expect(accept(...(await chain(root, issuer)))).rejects.toThrow('a TLS client rejects');
});

test('clients may trust the root, the issuer, or a self-signed certificate', async () => {
  const [leaf, issuer, root] = await chain();
  for (const accepted of [await accept(leaf, issuer, root), await accept(leaf, issuer), await accept(await link(NAME))])
    expect(chainOf(accepted).limited_by).toBeUndefined();
});

test('the clock of the CA may be some seconds ahead', async () => {
  await expect(accept(...(await chain({}, { days: [30 / 86_400, 400] })))).resolves.toBeDefined();
});

test.each<[string, LinkOptions, LinkOptions]>([
  ['CN=Issuing', {}, { days: [-400, 9] }],
  ['CN=Root', { days: [-400, 9] }, {}],
])('a new certificate expires with %s', async (subject, root, issuer) => {
  const summary = chainOf(await accept(...(await chain(root, issuer))));
  expect(summary.limited_by?.subject).toBe(subject);
  expect(lifetimeLeft(summary, Date.now())).toBeCloseTo(0.1);
});

test('of several certificates of one issuer, the valid one that lasts longest is served', async () => {
  const [leaf, issuer, root] = await chain();
  const other = (from: number, to: number) => link('Issuing', { by: root, keys: issuer.keys, days: [from, to] });
  const { certificate } = await accept(
    leaf,
    await other(-9, -1),
    await other(-9, 5),
    await other(5, 900),
    issuer,
    root,
  );
  expect(certificate).toBe(leaf.pem + issuer.pem);
});
