import { expect, test } from 'vitest';
import { authorities, certificates } from '../../../../src/operations/health/checks/certificates.js';
import { link } from '../../../support/custody/chain.js';
import { foundBy } from '../../../support/health.js';
import { observationOf } from '../../cluster/status/observation.js';

const NOW = Date.parse('2030-01-01T00:00:00Z');
const SPEC = { environment: 'lab', names: ['vault.example.com'] };

const expiring = (observation: object) => foundBy(certificates, { observation, spec: SPEC, now: NOW });

/** The first node's certificate ends at this time; nothing is known of the others. */
function endingAt(not_after: string) {
  const { nodes } = observationOf();
  return {
    nodes: nodes.map((node, index) =>
      index === 0 && node.status
        ? { ...node, status: { ...node.status, certificate: { serial: '01', not_after, failure: null } } }
        : node,
    ),
  };
}

test('a certificate is a problem three weeks before its end, and after it', async () => {
  expect(await expiring(endingAt('2030-01-23T00:00:00Z'))).toEqual([]);
  for (const [end, word] of [
    ['2030-01-20T00:00:00Z', 'ends'],
    ['2029-12-31T00:00:00Z', 'ended'],
  ] as const) {
    expect(await expiring(endingAt(end))).toMatchObject([
      { code: 'QRT-CERTIFICATE-EXPIRES', message: expect.stringContaining(`${word} at ${end}`) },
    ]);
  }
});

test('a certificate of another authority is a problem in the last quarter of its lifetime, three weeks at most', async () => {
  const named = (not_before: string, not_after: string) => {
    const { nodes } = observationOf();
    const names_certificate = { serial: '01', not_before, not_after };
    const shown = nodes.map((node) => ({ ...node, status: node.status && { ...node.status, names_certificate } }));
    return expiring({ nodes: shown });
  };
  expect(await named('2029-12-30T00:00:00Z', '2030-01-05T00:00:00Z')).toEqual([]);
  expect(await named('2029-10-20T00:00:00Z', '2030-01-23T00:00:00Z')).toEqual([]);
  for (const begin of ['2029-12-27T00:00:00Z', '2029-01-01T00:00:00Z']) {
    expect(await named(begin, '2030-01-02T00:00:00Z')).toMatchObject([
      { code: 'QRT-CERTIFICATE-EXPIRES', message: expect.stringContaining('vault.example.com ends at 2030-01-02') },
    ]);
  }
});

test('a CA that ends within three weeks needs a rollover, also the external root', async () => {
  const [{ pem }, ending] = [await link('Own'), await link('Company', { days: [-400, 20] })];
  const signer = { authorities: async () => ({ server: [pem], client: [pem], anchors: [ending.pem] }) };
  expect(await foundBy(authorities, { environment: { name: 'lab', signer }, now: Date.now() })).toMatchObject([
    { message: expect.stringContaining("'CN=Company' ends"), fix: expect.stringContaining('certs rollover lab') },
  ]);
});
