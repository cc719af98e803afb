import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { rootCertificates } from 'node:tls';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { acceptableFor, requestForNames } from '../../../src/custody/index.js';
import { type CorporateAuthority, corporateAuthority } from '../../support/custody/corporate-authority.js';

const NAMES = ['vault.example.com', '10.1.2.3'];
const SAN = 'subjectAltName=DNS:vault.example.com,IP:10.1.2.3';
const DAY_MS = 24 * 3600_000;

describe('a certificate of another authority for the stack’s own names', () => {
  let dir: string;
  let corporate: CorporateAuthority;
  let key: string;
  let request: string;
  const roots = () => readFileSync(corporate.roots, 'utf8');
  const judged = (certificates: string, change: { key?: string; roots?: string } = {}, now = Date.now()) =>
    acceptableFor(NAMES, { key, certificates, roots: roots(), ...change }, now);

  beforeAll(async () => {
    dir = mkdtempSync(path.join(tmpdir(), 'quorate-names-'));
    corporate = corporateAuthority(dir);
    ({ key, request } = await requestForNames(NAMES));
  });
  afterAll(() => rmSync(dir, { recursive: true, force: true }));

  test('is served with its issuers and without the root, whatever order they came in', async () => {
    const [leaf = '', issuing = ''] = corporate.issue(request, [SAN]).split(/(?<=-----END CERTIFICATE-----\n)/);
    const { certificate, anchor } = await judged(`Bag Attributes\n${issuing}${roots()}${leaf}`);
    expect(certificate).toBe(`${leaf}${issuing}`);
    expect(anchor).toBe(roots());
  });

  test('is asked for with all names and for servers alone', () => {
    writeFileSync(path.join(dir, 'names.csr'), request);
    const args = ['req', '-in', path.join(dir, 'names.csr'), '-noout', '-text', '-verify'];
    const asked = execFileSync('openssl', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
    for (const part of ['CN = vault.example.com', 'DNS:vault.example.com, IP Address:10.1.2.3', 'Web Server']) {
      expect(asked).toContain(part);
    }
  });

  test('may be for all names of a domain', async () => {
    const { certificate } = await judged(corporate.issue(request, ['subjectAltName=DNS:*.example.com,IP:10.1.2.3']));
    expect(new X509Certificate(certificate).subjectAltName).toContain('*.example.com');
  });

  test('is refused when clients would refuse it, with the reason and without the key', async () => {
    const good = corporate.issue(request, [SAN]);
    const other = await requestForNames(NAMES);
    const refusals: [() => unknown, string][] = [
      [() => judged(corporate.issue(request, ['subjectAltName=DNS:vault.example.com'])), 'is not for 10.1.2.3'],
      [() => judged(corporate.issue(request, [SAN, 'extendedKeyUsage=clientAuth'])), 'is not for servers'],
      [() => judged(good, { key: other.key }), 'no certificate matches the private key'],
      [() => judged('nothing'), 'there is no certificate in PEM'],
      [() => judged(good, { key: 'secret text' }), 'the private key cannot be read'],
      [() => judged(good, { roots: rootCertificates.join('\n') }), 'no chain leads from'],
      [() => judged(good.slice(0, good.indexOf('-----END') + 26)), 'no chain leads from'],
      [() => judged(good, {}, Date.now() + 91 * DAY_MS), 'which is not now'],
    ];
    for (const [judge, reason] of refusals) await expect(judge(), reason).rejects.toThrow(reason);
    expect(await judged(good, { key: 'secret text' }).catch(String)).not.toContain('secret text');
  });
});
