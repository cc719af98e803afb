import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, test } from 'vitest';
import { bundle, FileSigner, isBoundTo, namesOfAll, WorkingStore } from '../../../src/custody/index.js';
import { type StolenIssuer, stolenIssuer } from '../../support/custody/stolen-issuer.js';
import { MemoryStore } from '../../support/state/memory-store.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const NODE = {
  machine_id: 'a-1a2b3c4d',
  address: '127.64.0.11',
  cluster_name: 'vault',
  balancer_address: 'vault.example.test',
};
const SIX = { ...NODE, machine_id: 'b-1a2b3c4d', address: 'fd00::12' };

describe('the CA for renewals, in the hands of an attacker with root on a node', () => {
  const signer = new FileSigner(new WorkingStore(new MemoryStore()), 'lab');
  let stolen: StolenIssuer;
  beforeAll(async () => {
    await signer.prepare();
    stolen = await stolenIssuer(signer, [NODE, SIX]);
  }, 60_000);

  /** Signs a certificate with the stolen CA and returns OpenSSL's verdict for this purpose. */
  async function judged(purpose: string, names: Parameters<StolenIssuer['forge']>[1]): Promise<string> {
    const dir = await temporaryDir();
    const file = async (name: string, text: string) => {
      await writeFile(join(dir, name), text);
      return join(dir, name);
    };
    const { certificate } = await stolen.forge('a-1a2b3c4d', names);
    const ca = await file('ca.pem', bundle((await signer.authorities()).server));
    const issuer = await file('issuer.pem', stolen.certificate);
    const leaf = await file('leaf.pem', certificate);
    const args = ['verify', '-x509_strict', '-CAfile', ca, '-untrusted', issuer, '-purpose', purpose, leaf];
    return await promisify(execFile)('openssl', args).then(
      () => 'OK',
      (error: { stderr: string }) => /error \d+ .*: (.*)/.exec(error.stderr)?.[1] ?? error.stderr,
    );
  }

  test.each(['sslserver', 'sslclient'])('signs for the names of the nodes only: %s', async (purpose) => {
    const good = ['a-1a2b3c4d', 'a-1a2b3c4d.vault.quorate.internal', 'vault.example.test', 'localhost'];
    expect(await judged(purpose, [...good.map((value) => ({ type: 'dns' as const, value })), ip('127.64.0.11')])).toBe(
      'OK',
    );
    expect(await judged(purpose, [ip('fd00::12')])).toBe('OK');
    for (const bad of [
      { type: 'dns' as const, value: 'payments.example.test' },
      { type: 'dns' as const, value: 'c-99999999' },
      ip('127.64.0.12'),
      ip('fd00::13'),
    ]) {
      expect(await judged(purpose, [bad]), bad.value).toBe('permitted subtree violation');
    }
  });

  test('is recognized by the names to which it is limited, in any order', async () => {
    expect(await isBoundTo(stolen.certificate, namesOfAll([SIX, NODE]))).toBe(true);
    expect(await isBoundTo(stolen.certificate, namesOfAll([NODE]))).toBe(false);
    expect(await isBoundTo((await signer.authorities()).server[0] ?? '', namesOfAll([NODE]))).toBe(false);
  });
});

function ip(value: string) {
  return { type: 'ip' as const, value };
}
