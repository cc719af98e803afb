import { sign, X509Certificate } from 'node:crypto';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { evidenceCommand } from '../../../src/cli/evidence.js';
import { FileSigner, operatorIdentityFor, reviewerIdentityFor, WorkingStore } from '../../../src/custody/index.js';
import type { Environment } from '../../../src/environment/index.js';
import { evidenceSigner } from '../../../src/operations/evidence/sign.js';
import { operate } from '../../../src/operations/job/operate.js';
import { call } from '../../support/cli/called.js';
import { deployedProject } from '../../support/cli/project.js';
import { MemoryStore } from '../../support/state/memory-store.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const YEAR = new Date().getUTCFullYear();
const PAGE = `evidence-test-${YEAR}.html`;
const DATA = `evidence-test-${YEAR}.json`;

let dir: string;
let environment: Environment;
/** Written by the operator. */
let audit: string;

beforeEach(async () => {
  ({ dir, environment } = await deployedProject());
  await operate(environment, 'deploy', new AbortController().signal, async () => undefined);
  audit = join(dir, 'audit');
  const { exitCode, stderr } = await call(evidenceCommand, dir, ['test', '--year', `${YEAR}`, '--out', 'audit']);
  expect(exitCode, stderr).toBe(0);
});

const verify = (file: string, more: readonly string[] = [], cwd = dir) =>
  call(evidenceCommand, cwd, ['verify', file, ...more]);

/** A copy of the documents, changed and signed again by somebody else, with that one's certificates. */
async function signedAgain(by: { certificate: string; key: string }, authority: string): Promise<string> {
  const dir = await temporaryDir();
  cpSync(audit, dir, { recursive: true });
  for (const name of [PAGE, DATA]) {
    const text = readFileSync(join(dir, name), 'utf8').replaceAll('deploy-', 'nobody-');
    writeFileSync(join(dir, name), text);
    writeFileSync(join(dir, `${name}.sig`), sign('sha256', Buffer.from(text), by.key));
  }
  writeFileSync(join(dir, 'signer.pem'), by.certificate);
  writeFileSync(join(dir, 'authority.pem'), authority);
  return dir;
}

describe('evidence verify', () => {
  test.each([PAGE, DATA])('says who signed %s, when, and for which environment', async (name) => {
    const data = JSON.parse(readFileSync(join(audit, DATA), 'utf8'));
    const { exitCode, stdout, stderr } = await verify(join('audit', name));
    expect(exitCode, stderr).toBe(0);
    expect(stdout).toContain(`evidence of test for ${YEAR}, signed by its operator ${data.collector} on ${YEAR}-`);
    const reported = JSON.parse((await verify(join('audit', name), ['--json'])).stdout);
    expect(reported).toMatchObject({ environment: 'test', year: YEAR, role: 'operator', proven: true });
    expect(reported).toMatchObject({
      collector: data.collector,
      collected: expect.stringContaining(data.collected.slice(0, 16)),
    });
  });

  test.each([PAGE, DATA])('refuses %s if whoever may only plan has signed it', async (name) => {
    const observer = await reviewerIdentityFor(undefined, environment.signer);
    const { authority } = await evidenceSigner(environment);
    const { exitCode, stderr } = await verify(join(await signedAgain(observer, authority), name));
    expect(exitCode).toBe(1);
    expect(stderr).toMatch(/QRT-EVIDENCE-SIGNATURE.*the role observer; expected the role operator/);
  });

  test('refuses an operator of an authority that somebody made for the purpose', async () => {
    const working = new WorkingStore(new MemoryStore());
    const signer = new FileSigner(working, 'test');
    await signer.prepare();
    const [authority = ''] = (await signer.authorities()).client;
    const forged = join(await signedAgain(await operatorIdentityFor('operator', working, signer), authority), PAGE);
    expect(await verify(forged)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('did not certify its signer'),
    });
    // Where nothing tells the authorities of the environment, the result is no proof, and says so.
    const elsewhere = await temporaryDir();
    const unproven = await verify(forged, ['--json'], elsewhere);
    expect(unproven).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('--authority') });
    expect(JSON.parse(unproven.stdout)).toMatchObject({ proven: false });
    const { fingerprint } = await evidenceSigner(environment);
    expect((await verify(forged, ['--authority', fingerprint], elsewhere)).exitCode).toBe(1);
    const known = `sha256 Fingerprint=${fingerprint.toLowerCase()}`;
    expect((await verify(join(audit, PAGE), ['--authority', known], elsewhere)).exitCode).toBe(0);
  });

  test('refuses what was changed, dated back, is of another kind, or lacks its signature', async () => {
    const dir = await temporaryDir();
    cpSync(audit, dir, { recursive: true });
    writeFileSync(join(dir, PAGE), readFileSync(join(dir, PAGE), 'utf8').replace('deploy', 'Deploy'));
    expect((await verify(join(dir, PAGE))).stderr).toContain('it was changed after it was signed');
    const { authority, certificate, sign: signed } = await evidenceSigner(environment);
    const again = (text: string) => {
      writeFileSync(join(dir, DATA), text);
      writeFileSync(join(dir, `${DATA}.sig`), signed(text));
      writeFileSync(join(dir, 'signer.pem'), certificate);
      writeFileSync(join(dir, 'authority.pem'), authority);
      return verify(join(dir, DATA));
    };
    const data = readFileSync(join(audit, DATA), 'utf8');
    expect((await again(data.replace(/"collected": "\d{4}/, '"collected": "2001'))).stderr).toContain('was not valid');
    expect((await again('{}')).stderr).toContain('neither a page nor the data');
    expect((await again('{')).stderr).toContain('neither a page nor the data');
    expect(await verify('cdktf.json')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('cdktf.json.sig'),
    });
  });

  test.each(['evidence-test-2026.html', 'evidence-test-2026.json'])(
    'knows %s as release 0.1.0 wrote it',
    async (name) => {
      const released = join(import.meta.dirname, 'fixtures/evidence');
      const fingerprint = new X509Certificate(readFileSync(join(released, 'authority.pem'))).fingerprint256;
      const verified = await verify(join(released, name), ['--authority', fingerprint], await temporaryDir());
      expect(verified.exitCode, verified.stderr).toBe(0);
    },
  );
});
