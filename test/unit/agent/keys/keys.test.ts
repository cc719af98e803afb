import 'reflect-metadata';
import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import {
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  X509Certificate as Parsed,
  Pkcs10CertificateRequest,
} from '@peculiar/x509';
import { describe, expect, it } from 'vitest';
import { certificateRequest, ensureKeys } from '../../../../src/agent/keys/keys.js';
import { home } from '../../../support/agent/directory.js';

const ID = 'a-1a2b3c4d';

function machine() {
  const dir = home();
  ensureKeys(dir, ID);
  return dir;
}

describe('a machine’s keys', () => {
  it('are readable by their owner alone', () => {
    const { root } = machine();
    const tls = join(root, 'tls');
    const modes = readdirSync(tls).map((name) => [name, (statSync(join(tls, name)).mode & 0o777).toString(8)]);
    expect(Object.fromEntries(modes)).toEqual({ 'node.key': '600', 'door.key': '600', 'door.crt': '600' });
  });

  it('are made once: a machine that boots again keeps them', () => {
    const dir = machine();
    const files = [dir.tls.key, dir.tls.doorKey, dir.tls.doorCertificate];
    const before = files.map((file) => readFileSync(file, 'utf8'));
    ensureKeys(dir, ID);
    expect(files.map((file) => readFileSync(file, 'utf8'))).toEqual(before);
  });

  it('get a new pair for the closed listener when a boot was interrupted between its two files', () => {
    const { tls, ...dir } = machine();
    rmSync(tls.doorCertificate);
    ensureKeys({ tls, ...dir }, ID);
    const key = createPrivateKey(readFileSync(tls.doorKey));
    expect(new X509Certificate(readFileSync(tls.doorCertificate)).checkPrivateKey(key)).toBe(true);
  });
});

describe('the certificate for the closed listener', () => {
  it('is self-signed, valid for clients only, and has another key than the machine’s certificate', () => {
    const { tls } = machine();
    const pem = readFileSync(tls.doorCertificate, 'utf8');
    const usage = new Parsed(pem).getExtension(ExtendedKeyUsageExtension);
    expect(usage?.usages).toEqual([ExtendedKeyUsage.clientAuth]);
    const door = new X509Certificate(pem);
    expect(door.verify(door.publicKey)).toBe(true);
    expect(door.checkPrivateKey(createPrivateKey(readFileSync(tls.doorKey)))).toBe(true);
    expect(door.checkPrivateKey(createPrivateKey(readFileSync(tls.key)))).toBe(false);
  });

  it('has a different key on every machine', () => {
    const [one, two] = [machine(), machine()];
    expect(readFileSync(one.tls.doorKey, 'utf8')).not.toBe(readFileSync(two.tls.doorKey, 'utf8'));
  });
});

describe('a certificate request', () => {
  it('is signed by the machine’s own key and names the machine', async () => {
    const dir = machine();
    const request = new Pkcs10CertificateRequest(certificateRequest(dir, ID));
    expect(await request.verify()).toBe(true);
    expect(request.subject).toBe(`CN=${ID}`);
    const own = createPrivateKey(readFileSync(dir.tls.key));
    const spki = createPublicKey(own).export({ type: 'spki', format: 'der' });
    expect(Buffer.from(request.publicKey.rawData).equals(spki)).toBe(true);
  });

  it('does not contain the private key', () => {
    const dir = machine();
    const { d } = createPrivateKey(readFileSync(dir.tls.key)).export({ format: 'jwk' });
    const der = Buffer.from(certificateRequest(dir, ID).replace(/-----[A-Z ]+-----|\s/g, ''), 'base64');
    expect(der.includes(Buffer.from(d ?? '', 'base64url'))).toBe(false);
  });
});
